#pragma once

/// A parsed JSON document as a tree of values. Members keep the order of the text, duplicates
/// included.

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "base/core/result.h"

namespace conclave::api {

class JsonValue {
 public:
  using Array = std::vector<JsonValue>;
  using Member = std::pair<std::string, JsonValue>;
  using Object = std::vector<Member>;

  // None is inline: a recursive variant would add hundreds of functions to every source.
  JsonValue();
  explicit JsonValue(bool value);
  explicit JsonValue(std::int64_t value);
  explicit JsonValue(std::uint64_t value);
  explicit JsonValue(double value);
  explicit JsonValue(std::string value);
  explicit JsonValue(Array value);
  explicit JsonValue(Object value);
  JsonValue(const JsonValue& other);
  JsonValue(JsonValue&& other) noexcept;
  JsonValue& operator=(const JsonValue& other);
  JsonValue& operator=(JsonValue&& other) noexcept;
  ~JsonValue();

  bool is_null() const { return std::holds_alternative<std::monostate>(value_); }
  const bool* if_bool() const { return std::get_if<bool>(&value_); }
  const std::string* if_string() const { return std::get_if<std::string>(&value_); }
  const Array* if_array() const { return std::get_if<Array>(&value_); }
  const Object* if_object() const { return std::get_if<Object>(&value_); }
  Object* if_object() { return std::get_if<Object>(&value_); }
  bool is_number() const { return value_.index() >= 2 && value_.index() <= 4; }

  /// The exact number if it is an integer in range; large ones would lose digits as a double.
  bool to_i64(std::int64_t& out) const;
  bool to_u64(std::uint64_t& out) const;
  /// Any number.
  bool to_double(double& out) const;

  /// The last member whose name equals `name` ignoring case; nullptr if there is none or this is
  /// not an object.
  const JsonValue* find(std::string_view name) const;
  /// The same where case matters: in JWTs, key sets and other standards.
  const JsonValue* find_exact(std::string_view name) const;

  /// "null", "bool", "number", "string", "array" or "object", as in Go's error texts.
  std::string_view kind() const;

  /// Appends the value as compact JSON.
  void append_to(std::string& out) const;

 private:
  std::variant<std::monostate, bool, std::int64_t, std::uint64_t, double, std::string, Array,
               Object>
      value_;
};

struct JsonLimits {
  std::size_t depth_max = 32;
  std::size_t bytes_max = 64 << 20;
};

/// Parses the JSON document that `text` begins with (RFC 8259). Like Go's decoder it ignores what
/// follows the document. Errors are bad_request in Go's wording: "EOF" for an empty text,
/// "unexpected EOF" for a truncated one, "invalid character 'x' at offset n" otherwise.
Result<JsonValue> parse_json(std::string_view text, const JsonLimits& limits = {});

}  // namespace conclave::api
