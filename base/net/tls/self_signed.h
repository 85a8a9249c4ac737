#pragma once

/// A self-signed root certificate that signs nothing: its key is discarded at once. It exists
/// because clients of Consul's service mesh API expect a root certificate.

#include <cstdint>
#include <string>

#include "base/core/duration.h"
#include "base/core/result.h"

namespace conclave {

struct SelfSignedRoot {
  std::string pem;
  std::string fingerprint;  ///< SHA-1 of the certificate, "15:bf:3a:...".
  std::string key_id;       ///< Its subject key identifier, in the same form.
  std::uint64_t serial_number = 0;
  std::string not_before;  ///< RFC 3339, UTC.
  std::string not_after;
};

/// Valid for ten years from `unix_now`. `name` is the subject's common name, `uri` its alternative
/// name.
Result<SelfSignedRoot> make_self_signed_root(const std::string& name, const std::string& uri,
                                             Nanos unix_now);

/// The same facts of the first certificate in `pem`; `serial_number` is 0 if it is too large.
Result<SelfSignedRoot> describe_root(const std::string& pem);

}  // namespace conclave
