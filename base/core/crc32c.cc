#include "base/core/crc32c.h"

#include <array>
#include <cstddef>
#include <cstring>

#if defined(__x86_64__)
#include <nmmintrin.h>
#endif

namespace conclave {
namespace {

using Table = std::array<std::uint32_t, 256>;

/// tables[k][b]: the effect of byte b followed by k zero bytes ("slicing by eight").
constexpr std::array<Table, 8> tables = [] {
  constexpr std::uint32_t reversed_polynomial = 0x82f63b78;
  std::array<Table, 8> made{};
  for (std::uint32_t byte = 0; byte < 256; ++byte) {
    std::uint32_t crc = byte;
    for (int bit = 0; bit < 8; ++bit) {
      crc = (crc >> 1) ^ ((crc & 1) != 0 ? reversed_polynomial : 0);
    }
    made[0][byte] = crc;
  }
  for (std::size_t k = 1; k < made.size(); ++k) {
    for (std::size_t byte = 0; byte < 256; ++byte) {
      const std::uint32_t before = made[k - 1][byte];
      made[k][byte] = (before >> 8) ^ made[0][before & 0xff];
    }
  }
  return made;
}();

std::uint32_t update_by_table(std::string_view bytes, std::uint32_t crc) {
  const char* at = bytes.data();
  std::size_t left = bytes.size();
  for (; left >= 8; left -= 8, at += 8) {
    std::uint64_t word = 0;
    std::memcpy(&word, at, 8);
    word ^= crc;
    crc = 0;
    for (std::size_t i = 0; i < 8; ++i) crc ^= tables[7 - i][word >> (8 * i) & 0xff];
  }
  for (; left > 0; --left, ++at) {
    crc = (crc >> 8) ^ tables[0][(crc ^ static_cast<std::uint8_t>(*at)) & 0xff];
  }
  return crc;
}

#if defined(__x86_64__)
/// The instruction takes three cycles, but a new one can start in every cycle. So three adjacent
/// lanes of this length are summed side by side, and then joined.
constexpr std::size_t lane_bytes = 256;

/// skip_tables[k][b]: the effect of a lane of zero bytes on a CRC that has only b, as its byte k.
constexpr std::array<Table, 4> skip_tables = [] {
  std::array<Table, 4> made{};
  for (std::size_t bit = 0; bit < 32; ++bit) {
    std::uint32_t crc = std::uint32_t{1} << bit;
    for (std::size_t i = 0; i < lane_bytes; ++i) crc = (crc >> 8) ^ tables[0][crc & 0xff];
    for (std::size_t byte = 0; byte < 256; ++byte) {
      if ((byte >> bit % 8 & 1) != 0) made[bit / 8][byte] ^= crc;
    }
  }
  return made;
}();

std::uint64_t skip_lane(std::uint64_t crc) {
  return skip_tables[0][crc & 0xff] ^ skip_tables[1][crc >> 8 & 0xff] ^
         skip_tables[2][crc >> 16 & 0xff] ^ skip_tables[3][crc >> 24 & 0xff];
}

__attribute__((target("sse4.2"))) std::uint64_t add_word(std::uint64_t crc, const char* at) {
  std::uint64_t word = 0;
  std::memcpy(&word, at, 8);
  return _mm_crc32_u64(crc, word);
}

__attribute__((target("sse4.2"))) std::uint32_t update_by_instruction(std::string_view bytes,
                                                                      std::uint32_t crc) {
  const char* at = bytes.data();
  std::size_t left = bytes.size();
  std::uint64_t wide = crc;
  for (; left >= 3 * lane_bytes; left -= 3 * lane_bytes, at += 3 * lane_bytes) {
    std::uint64_t second = 0;
    std::uint64_t third = 0;
    for (std::size_t i = 0; i < lane_bytes; i += 8) {
      wide = add_word(wide, at + i);
      second = add_word(second, at + lane_bytes + i);
      third = add_word(third, at + 2 * lane_bytes + i);
    }
    wide = skip_lane(skip_lane(wide) ^ second) ^ third;
  }
  for (; left >= 8; left -= 8, at += 8) wide = add_word(wide, at);
  crc = static_cast<std::uint32_t>(wide);
  for (; left > 0; --left, ++at) crc = _mm_crc32_u8(crc, static_cast<std::uint8_t>(*at));
  return crc;
}
#endif

using Update = std::uint32_t (*)(std::string_view, std::uint32_t);

Update choose_update() {
#if defined(__x86_64__)
  __builtin_cpu_init();
  if (__builtin_cpu_supports("sse4.2")) return update_by_instruction;
#endif
  return update_by_table;
}

}  // namespace

std::uint32_t crc32c(std::string_view bytes, std::uint32_t crc) {
  static const Update update = choose_update();
  return ~update(bytes, ~crc);
}

std::uint32_t crc32c_by_table(std::string_view bytes, std::uint32_t crc) {
  return ~update_by_table(bytes, ~crc);
}

}  // namespace conclave
