#include "base/core/format_head.h"

#include "base/core/assert.h"

namespace conclave {
namespace {

constexpr std::size_t magic_bytes = 8;

}  // namespace

void append_format_head(std::string& out, std::string_view magic, std::uint32_t version,
                        std::uint32_t crc) {
  CONCLAVE_ASSERT(magic.size() == magic_bytes);
  out += magic;
  append_u32_le(out, version);
  append_u32_le(out, crc);
}

Result<std::uint32_t> take_format_head(ByteReader& reader, std::string_view magic,
                                       std::uint32_t known_version) {
  const bool named = reader.take(magic_bytes) == magic;
  const std::uint32_t version = reader.u32_le();
  const std::uint32_t crc = reader.u32_le();
  if (!named || !reader.ok() || version == 0) {
    return fail(ErrorCode::corrupt, "its header is invalid");
  }
  if (version > known_version)
    return fail_later_version("it has format " + std::to_string(version));
  return crc;
}

std::unexpected<Error> fail_later_version(std::string_view what) {
  return fail(ErrorCode::failed, std::string(what) +
                                     ", which this version does not support: it was written by a "
                                     "newer version. Use that version; nothing was changed");
}

}  // namespace conclave
