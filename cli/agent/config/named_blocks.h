#pragma once

/// Helpers for labelled blocks, such as `sink "a" { ... } sink "b" { ... }`.

#include <utility>

#include "api/codec/json_value.h"

namespace conclave::cli {

/// Merges HCL's list of labelled blocks into one object with a field per label, which is the form
/// that JSON uses. Any other value is returned unchanged.
inline api::JsonValue joined_blocks(const api::JsonValue& given) {
  const auto* blocks = given.if_array();
  if (blocks == nullptr) return given;
  api::JsonValue::Object all;
  for (const api::JsonValue& block : *blocks) {
    const auto* members = block.if_object();
    if (members == nullptr) return given;
    all.insert(all.end(), members->begin(), members->end());
  }
  return api::JsonValue(std::move(all));
}

}  // namespace conclave::cli
