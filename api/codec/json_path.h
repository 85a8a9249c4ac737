#pragma once

/// Picks values from the JSON documents of other programs, of which only a few members matter.

#include <initializer_list>
#include <span>
#include <string>
#include <string_view>

#include "api/codec/json_value.h"

namespace conclave::api {

using MemberNames = std::initializer_list<std::string_view>;

/// nullptr if a member on the way is missing. Case matters.
inline const JsonValue* value_at(const JsonValue& root, MemberNames path) {
  const JsonValue* at = &root;
  for (const std::string_view name : path) at = at == nullptr ? nullptr : at->find_exact(name);
  return at;
}

/// A string, or a number in decimal; "" for anything else.
inline std::string text_at(const JsonValue& root, MemberNames path) {
  const JsonValue* value = value_at(root, path);
  if (value == nullptr) return {};
  if (std::int64_t number = 0; value->to_i64(number)) return std::to_string(number);
  return value->if_string() == nullptr ? "" : *value->if_string();
}

/// Empty for anything but an array.
inline std::span<const JsonValue> items_at(const JsonValue& root, MemberNames path) {
  const JsonValue* value = value_at(root, path);
  if (value == nullptr || value->if_array() == nullptr) return {};
  return *value->if_array();
}

}  // namespace conclave::api
