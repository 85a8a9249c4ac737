#pragma once

/// Headers of tar files, as far as snapshots need them: plain files in the ustar format
/// (POSIX.1-1988), with sizes beyond 8 GiB in the base-256 form that GNU tar and Go write. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace conclave::api {

inline constexpr std::size_t tar_block_bytes = 512;

struct TarEntry {
  std::string name;
  std::uint64_t size = 0;
  bool is_file = true;       ///< A plain file, not a directory, link or device.
  bool is_end = false;       ///< The zero block that ends an archive.
  bool is_extended = false;  ///< A pax or GNU header for the next entry; may be skipped.
};

std::string encode_tar_header(std::string_view name, std::uint64_t size, std::int64_t unix_seconds);
/// nullopt if it is not a header or its checksum is wrong.
std::optional<TarEntry> decode_tar_header(std::string_view block);
/// Zero bytes needed to fill the last block.
inline std::uint64_t tar_padding(std::uint64_t size) {
  return (tar_block_bytes - size % tar_block_bytes) % tar_block_bytes;
}

}  // namespace conclave::api
