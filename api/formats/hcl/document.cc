#include "api/formats/hcl/document.h"

#include <fmt/format.h>

#include <charconv>
#include <string>

#include "api/codec/encoding.h"
#include "api/codec/json_file.h"
#include "api/formats/hcl/parser.h"
#include "api/formats/hcl/position.h"

namespace conclave::api::hcl {
namespace {

/// The JSON reader reports bytes, but people need lines.
Error with_position(const Error& error, std::string_view text) {
  constexpr std::string_view marker = " at offset ";
  std::string message = error.message;
  std::size_t offset = text.size();
  if (const auto at = message.rfind(marker); at != std::string::npos) {
    const char* const digits = message.data() + at + marker.size();
    std::from_chars(digits, message.data() + message.size(), offset);
    message.resize(at);
  } else if (message == "EOF") {
    message = "the document is empty";
  }
  const Position at = position_of(text, offset);
  return {error.code, fmt::format("{}:{}: not valid JSON: {}", at.line, at.column, message)};
}

bool looks_like_json(std::string_view text) {
  const auto first = text.find_first_not_of(" \t\r\n");
  return first != std::string_view::npos && text[first] == '{';
}

}  // namespace

Result<JsonValue> parse_document(std::string_view text, Format format) {
  text = without_byte_order_mark(text);
  if (const auto fault = encoding_fault(text)) {
    return fail_at(position_of(text, fault->offset), fault->message);
  }
  if (format == Format::hcl && !looks_like_json(text)) {
    // A comment would swallow all that follows.
    const std::size_t lone_cr = text.contains('\n') ? text.npos : text.find('\r');
    if (lone_cr == text.npos || lone_cr + 1 == text.size()) return parse_hcl(text);
    return fail_at(position_of(text, lone_cr), "lines end with CR alone: save it with LF or CRLF");
  }
  auto document = parse_json_file(text);
  if (!document) return std::unexpected(with_position(document.error(), text));
  return document;
}

}  // namespace conclave::api::hcl
