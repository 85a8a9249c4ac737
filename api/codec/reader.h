#pragma once

/// Reads JSON into structs by their field tables, with Go's rules: keys ignore case and may be
/// aliases, null means absent, the last duplicate wins, integers are exact, unknown keys are
/// ignored or (strict) refused. Durations are Go text or nanoseconds.
///
/// A struct lists names that Consul accepts but we do not store beside its field table:
///   static constexpr std::array<std::string_view, 1> ignored = {"Connect"};

#include <fmt/format.h>

#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>

#include "api/codec/json_value.h"
#include "api/codec/writer.h"
#include "api/model/field.h"
#include "api/model/shared_structs.h"
#include "base/core/duration.h"
#include "base/core/result.h"
#include "base/core/text.h"

namespace conclave::api {

struct ReadRules {
  bool strict = false;  ///< Unknown keys are errors.
  /// What the elements of an array may take in memory, as they are before they are read: "{}" can
  /// become an object of two kilobytes.
  std::size_t array_bytes_max = std::numeric_limits<std::size_t>::max();
};

/// For requests. A mistyped member must not widen a request: without its ServiceID a deregistration
/// removes the whole node. In answers and files unknown members are ignored.
inline constexpr ReadRules request_rules{.strict = true, .array_bytes_max = 16 << 20};

/// Where a value stands in a text. Only an error spells it out: "Service.Port".
struct JsonPath {
  std::string_view name = {};
  const JsonPath* above = nullptr;  ///< nullptr: the name is all of it.
};

/// Overlays `json` on `out`: members that are absent or null keep their value. Errors are
/// bad_request with texts such as `json: cannot unmarshal string into field Service.Port of type
/// int64`.
template <class T>
Result<void> read_json(const JsonValue& json, T& out, const ReadRules& rules = {},
                       const JsonPath& path = {});

namespace detail {

Result<void> read_scalar(const JsonValue& json, bool& out, const JsonPath& path);
Result<void> read_scalar(const JsonValue& json, std::int64_t& out, const JsonPath& path);
Result<void> read_scalar(const JsonValue& json, std::uint64_t& out, const JsonPath& path);
Result<void> read_scalar(const JsonValue& json, double& out, const JsonPath& path);
Result<void> read_scalar(const JsonValue& json, std::string& out, const JsonPath& path);
Result<void> read_scalar(const JsonValue& json, Bytes& out, const JsonPath& path);
Result<void> read_scalar(const JsonValue& json, Nanos& out, const JsonPath& path);
std::unexpected<Error> wrong_kind(const JsonValue& json, const JsonPath& path,
                                  std::string_view type);
std::unexpected<Error> too_many(std::size_t elements, const JsonPath& path);

/// Reads `member` if the table has a field with that name (or, with `by_alias`, that alias).
template <Described T>
Result<bool> read_member(const JsonValue::Member& member, T& out, const ReadRules& rules,
                         const JsonPath& path, bool by_alias) {
  bool known = false;
  Result<void> result;
  for_each_field<T>([&](const auto& field) {
    if (known || field.show == Show::never) return;
    const std::string_view name = by_alias ? field.alias : field.name;
    if (name.empty() || !equal_ignoring_case(name, member.first)) return;
    known = true;
    result = read_json(member.second, out.*field.member, rules, JsonPath{field.name, &path});
  });
  if (!result.has_value()) return std::unexpected(std::move(result).error());
  return known;
}

/// The error of strict reading. Naming the default namespace or partition is allowed.
Result<void> refuse_unknown(const JsonValue::Member& member);

/// True for names that T ignores, and for Constants, because clients send back objects as they read
/// them.
template <Described T>
bool is_ignored(std::string_view key) {
  bool found = false;
  auto one = [&](const auto& entry) {
    if constexpr (requires { entry.json; }) found = found || equal_ignoring_case(entry.name, key);
  };
  T::fields().for_each(one);
  if constexpr (requires { T::ignored; }) {
    for (const std::string_view name : T::ignored) found = found || equal_ignoring_case(name, key);
  }
  return found;
}

template <Described T>
Result<void> read_object(const JsonValue& json, T& out, const ReadRules& rules,
                         const JsonPath& path) {
  const auto* object = json.if_object();
  if (object == nullptr) return wrong_kind(json, path, "object");
  // Aliases first, so that Consul's main spelling wins if both are given.
  for (const bool by_alias : {true, false}) {
    for (const auto& member : *object) {
      CONCLAVE_TRY_ASSIGN(const bool known, read_member(member, out, rules, path, by_alias));
      if (known || !rules.strict || by_alias || is_ignored<T>(member.first)) continue;
      bool is_alias = false;
      for_each_field<T>([&](const auto& field) {
        is_alias =
            is_alias || (!field.alias.empty() && equal_ignoring_case(field.alias, member.first));
      });
      if (!is_alias) CONCLAVE_TRY(refuse_unknown(member));
    }
  }
  return {};
}

}  // namespace detail

template <class T>
Result<void> read_json(const JsonValue& json, T& out, const ReadRules& rules,
                       const JsonPath& path) {
  if constexpr (std::same_as<T, JsonValue>) {
    out = json;
    return {};
  } else if (json.is_null()) {
    return {};
  } else if constexpr (detail::is_optional<T>) {
    typename T::value_type value{};
    CONCLAVE_TRY(read_json(json, value, rules, path));
    out = std::move(value);
    return {};
  } else if constexpr (detail::is_vector<T>) {
    const auto* array = json.if_array();
    if (array == nullptr) return detail::wrong_kind(json, path, "array");
    if (array->size() > rules.array_bytes_max / sizeof(typename T::value_type)) {
      return detail::too_many(array->size(), path);
    }
    out.clear();
    out.reserve(array->size());
    for (const JsonValue& element : *array) {
      CONCLAVE_TRY(read_json(element, out.emplace_back(), rules, path));
    }
    return {};
  } else if constexpr (detail::is_string_map<T>) {
    const auto* object = json.if_object();
    if (object == nullptr) return detail::wrong_kind(json, path, "map");
    out.clear();
    for (const auto& [key, element] : *object) {
      CONCLAVE_TRY(read_json(element, out[key] = {}, rules, path));
    }
    return {};
  } else if constexpr (Described<T>) {
    return detail::read_object(json, out, rules, path);
  } else {
    return detail::read_scalar(json, out, path);
  }
}

#define CONCLAVE_DEFINE_JSON_READER(T) \
  template Result<void> read_json(const JsonValue&, T&, const ReadRules&, const JsonPath&);
#define CONCLAVE_DECLARE_JSON_READER(T) extern CONCLAVE_DEFINE_JSON_READER(T)
CONCLAVE_FOR_JSON_STRUCTS(CONCLAVE_DECLARE_JSON_READER)

/// Parses `body` and reads it into a T. Errors begin with `Request decode failed: `, as in Consul's
/// 400 answers.
template <class T>
Result<T> decode_body(std::string_view body, const ReadRules& rules = {}) {
  T out{};
  Result<JsonValue> json = parse_json(body);
  if (!json.has_value()) {
    return fail(json.error().code, "Request decode failed: " + json.error().message);
  }
  if (auto read = read_json(*json, out, rules); !read.has_value()) {
    return fail(read.error().code, "Request decode failed: " + read.error().message);
  }
  return out;
}

}  // namespace conclave::api
