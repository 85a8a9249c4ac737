#pragma once

/// Reads the keys of envelopes from PEM, which may be indented or have any kind of line end.
/// Internal to api/cloud/object_store.

#include <string>
#include <string_view>

#include "base/core/openssl_ptr.h"
#include "base/core/result.h"

namespace conclave::api {

/// Exactly one public key or certificate.
Result<KeyPtr> read_recipient_key(std::string_view pem);
/// Exactly one private key without a passphrase.
Result<KeyPtr> read_decryption_key(std::string_view pem);

/// OpenSSL's reason for the last failure. Clears the thread's errors.
std::string take_openssl_reason();

}  // namespace conclave::api
