#include "api/grpc/json.h"

namespace conclave::api::proto_json {

void append_name(std::string& out, std::string_view name, bool& has_members) {
  out.append(std::exchange(has_members, true) ? ",\"" : "\"").append(name).append("\":");
}

bool is_same_name(std::string_view given, std::string_view name) {
  if (given == name) return true;
  for (std::size_t cut = name.find('_'); cut != name.npos; cut = name.find('_')) {
    if (given.size() <= cut || !given.starts_with(name.substr(0, cut))) return false;
    if (!equal_ignoring_case(given.substr(cut, 1), name.substr(cut + 1, 1))) return false;
    given.remove_prefix(cut + 1);
    name.remove_prefix(cut + 2);
  }
  return given == name;
}

std::optional<std::string> decode_any_base64(std::string text) {
  std::ranges::replace(text, '-', '+');
  std::ranges::replace(text, '_', '/');
  if (!text.ends_with('=')) text.append((4 - text.size() % 4) % 4, '=');
  return decode_base64(text);
}

bool read_number(const JsonValue& json, std::int64_t& number) {
  if (json.if_string() == nullptr) return json.to_i64(number);
  const auto parsed = parse_i64(*json.if_string());
  number = parsed.value_or(0);
  return parsed.has_value();
}

bool read_number(const JsonValue& json, std::uint64_t& number) {
  if (json.if_string() == nullptr) return json.to_u64(number);
  const auto parsed = parse_u64(*json.if_string());
  number = parsed.value_or(0);
  return parsed.has_value();
}

std::size_t object_length(std::string_view text) {
  std::size_t depth = 0;
  bool is_in_string = false;
  for (std::size_t at = 0; at < text.size() && text.starts_with('{'); ++at) {
    if (text[at] == '"') is_in_string = !is_in_string;
    if (is_in_string) {
      if (text[at] == '\\') ++at;
    } else if (text[at] == '{') {
      ++depth;
    } else if (text[at] == '}' && --depth == 0) {
      return at + 1;
    }
  }
  return text.size();
}

}  // namespace conclave::api::proto_json
