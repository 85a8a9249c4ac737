#pragma once

/// The forms in which clients may ask for a body: compressed, for bodies large enough to be worth
/// it, and indented. Streams are given their form piece by piece; as their length is no longer
/// known then, they are sent in chunks.

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "api/http/message.h"

namespace conclave::api {

inline constexpr std::size_t gzip_bytes_min = 1400;
/// Larger bodies in memory are sent uncompressed: compressing one would block the loop for
/// milliseconds.
inline constexpr std::size_t gzip_bytes_max = 256 * 1024;

/// Accept-Encoding names gzip, without q=0.
bool accepts_gzip(std::string_view accept_encoding);

/// If zlib has no memory, there is no output at all, not even an end.
std::unique_ptr<BodyStream> gzip_stream(std::unique_ptr<BodyStream> body);

/// A JSON body, indented (api/codec/indent.h).
std::unique_ptr<BodyStream> indent_stream(std::unique_ptr<BodyStream> body);

}  // namespace conclave::api
