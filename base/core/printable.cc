#include "base/core/printable.h"

#include <algorithm>
#include <array>
#include <cstdint>

namespace conclave {
namespace {

constexpr std::string_view hex = "0123456789abcdef";

/// The first code point of `text` if it must be escaped, otherwise 0. These are U+0080 to U+009F,
/// which terminals read as escape sequences, and the bidirectional controls U+202A to U+202E and
/// U+2066 to U+2069.
std::uint32_t hidden_mark(std::string_view text) {
  const auto byte = [&](std::size_t i) {
    return i < text.size() ? static_cast<std::uint8_t>(text[i]) : 0u;
  };
  if (byte(0) == 0xc2 && byte(1) >= 0x80 && byte(1) <= 0x9f) return byte(1);
  if (byte(0) != 0xe2) return 0;
  if (byte(1) == 0x80 && byte(2) >= 0xaa && byte(2) <= 0xae) return 0x2000 + (byte(2) & 0x3f);
  if (byte(1) == 0x81 && byte(2) >= 0xa6 && byte(2) <= 0xa9) return 0x2040 + (byte(2) & 0x3f);
  return 0;
}

struct Escape {
  char byte;
  char letter;
};
/// The single-letter escapes that Go uses.
constexpr std::array<Escape, 7> short_escapes = {
    {{'\a', 'a'}, {'\b', 'b'}, {'\f', 'f'}, {'\n', 'n'}, {'\r', 'r'}, {'\t', 't'}, {'\v', 'v'}}};

void append_control(std::string& out, char c) {
  const auto* const escape = std::ranges::find(short_escapes, c, &Escape::byte);
  if (escape != short_escapes.end()) {
    out += {'\\', escape->letter};
    return;
  }
  const auto byte = static_cast<std::uint8_t>(c);
  out += {'\\', 'x', hex[byte >> 4], hex[byte & 15]};
}

}  // namespace

std::string printable(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  for (std::size_t at = 0; at < text.size(); ++at) {
    const auto byte = static_cast<std::uint8_t>(text[at]);
    if (byte < 0x20 || byte == 0x7f) {
      append_control(out, text[at]);
    } else if (const std::uint32_t mark = hidden_mark(text.substr(at)); mark != 0) {
      out += {'\\', 'u', hex[mark >> 12], hex[mark >> 8 & 15], hex[mark >> 4 & 15], hex[mark & 15]};
      at += mark < 0x100 ? 1 : 2;
    } else {
      out.push_back(text[at]);
    }
  }
  return out;
}

std::string in_quotes(std::string_view text) {
  std::string escaped = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') escaped += '\\';
    escaped += c;
  }
  return printable(escaped) + '"';
}

}  // namespace conclave
