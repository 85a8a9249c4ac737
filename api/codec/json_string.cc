#include "api/codec/json_string.h"

#include <array>
#include <cstdint>

#include "base/core/utf8.h"

namespace conclave::api {

namespace {

/// True for ASCII characters that Go does not escape.
constexpr std::array<bool, 128> make_plain() {
  std::array<bool, 128> plain{};
  for (std::size_t c = 0x20; c < 0x80; ++c) plain[c] = true;
  for (const char c : std::string_view("\"\\<>&")) plain[static_cast<unsigned char>(c)] = false;
  return plain;
}
constexpr std::array<bool, 128> is_plain = make_plain();

bool plain(char c) {
  const auto byte = static_cast<unsigned char>(c);
  return byte < 0x80 && is_plain[byte];
}

void append_escaped(std::string& out, char c) {
  switch (c) {
    case '"':
      out.append("\\\"");
      return;
    case '\\':
      out.append("\\\\");
      return;
    case '\n':
      out.append("\\n");
      return;
    case '\r':
      out.append("\\r");
      return;
    case '\t':
      out.append("\\t");
      return;
    case '\b':
      out.append("\\b");
      return;
    case '\f':
      out.append("\\f");
      return;
    default:
      break;
  }
  constexpr std::string_view digits = "0123456789abcdef";
  const auto byte = static_cast<unsigned char>(c);
  out.append("\\u00");
  out.push_back(digits[byte >> 4]);
  out.push_back(digits[byte & 15]);
}

}  // namespace

void append_json_string(std::string& out, std::string_view text) {
  out.push_back('"');
  std::size_t at = 0;
  while (at < text.size()) {
    std::size_t end = at;
    while (end < text.size() && plain(text[end])) ++end;
    out.append(text.substr(at, end - at));
    at = end;
    if (at == text.size()) break;
    if (static_cast<unsigned char>(text[at]) < 0x80) {
      append_escaped(out, text[at++]);
      continue;
    }
    const std::string_view rest = text.substr(at);
    const std::size_t size = utf8_length(rest);
    if (size == 0) {
      out.append("\\ufffd");
      ++at;
    } else {
      // U+2028 and U+2029 end a line in JavaScript, so Go escapes them.
      if (rest.starts_with("\xe2\x80\xa8")) {
        out.append("\\u2028");
      } else if (rest.starts_with("\xe2\x80\xa9")) {
        out.append("\\u2029");
      } else {
        out.append(rest.substr(0, size));
      }
      at += size;
    }
  }
  out.push_back('"');
}

}  // namespace conclave::api
