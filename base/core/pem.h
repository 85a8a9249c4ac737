#pragma once

/// Helpers shared by all code that reads PEM.

#include <cstdint>
#include <string_view>

namespace conclave {

/// Passphrase callback for OpenSSL's PEM functions. Without one, they prompt on the terminal or
/// standard input and block the thread.
inline int refuse_pass_phrase(char*, int, int, void*) { return -1; }

enum class PemKind : std::uint8_t { certificate, private_key };

/// Describes why `content` is not PEM of the wanted kind, as a phrase to follow the file name: "is
/// empty". Returns "" if nothing is obviously wrong.
std::string_view pem_problem(std::string_view content, PemKind wanted);

}  // namespace conclave
