#pragma once

/// What all readers of PEM share.

#include <cstdint>
#include <string_view>

namespace conclave {

/// The callback for OpenSSL's PEM functions. Without one they ask for a pass phrase at the terminal
/// or on standard input, and the thread waits for it.
inline int refuse_pass_phrase(char*, int, int, void*) { return -1; }

enum class PemKind : std::uint8_t { certificate, private_key };

/// Why `content` cannot be read as that kind, as the end of a sentence about its file: "is empty".
/// "" if nothing obvious is wrong with it.
std::string_view pem_problem(std::string_view content, PemKind wanted);

}  // namespace conclave
