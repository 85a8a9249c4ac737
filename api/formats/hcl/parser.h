#pragma once

/// Parses HCL 1, the language of Consul's configuration files and access rules, into the same tree
/// of values as JSON. The result is that of HashiCorp's `hcl.Decode`:
///
///   a = 1            {"a":1}            a = [1, 2]              {"a":[1,2]}
///   a { b = 1 }      {"a":[{"b":1}]}    a { b = 1 } a { b = 2 } {"a":[{"b":1},{"b":2}]}
///   a "x" { b = 1 }  {"a":[{"x":[{"b":1}]}]}
///
/// An object outside a list becomes a list of one, because it may be repeated;
/// api/formats/hcl/shape.h undoes that by the field tables. The last of several scalars counts;
/// lists and blocks with the same name are joined; a name cannot be both.

#include <cstddef>
#include <string_view>

#include "api/codec/json_value.h"
#include "base/core/result.h"

namespace conclave::api::hcl {

struct HclLimits {
  std::size_t depth_max = 32;  ///< Nested lists, objects and labels.
  std::size_t bytes_max = 16 << 20;
};

/// Errors are bad_request (too_large for the size) and begin with line and column: "3:14: ...".
Result<JsonValue> parse_hcl(std::string_view text, const HclLimits& limits = {});

}  // namespace conclave::api::hcl
