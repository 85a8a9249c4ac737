#pragma once

/// Fits parsed HCL to the types of a struct. The parser returns `check { ... }` as a list of one,
/// since there may be more (api/formats/hcl/parser.h): `fitted` takes such objects out for structs
/// and maps, and puts single ones into a list for vectors. It also converts what templates write:
/// 8080.0 and "8080" to an integer, "true" to a boolean.

#include <cstdint>
#include <type_traits>

#include "api/codec/json_value.h"
#include "api/codec/reader.h"
#include "api/model/field.h"
#include "base/core/text.h"

namespace conclave::api::hcl {

template <class T>
JsonValue fitted(const JsonValue& json);

namespace detail {

/// The only element of a list, if it is an object; otherwise the value itself.
inline const JsonValue& only_object(const JsonValue& json) {
  const auto* array = json.if_array();
  const bool one = array != nullptr && array->size() == 1 && array->front().if_object() != nullptr;
  return one ? array->front() : json;
}

inline JsonValue whole_number(const JsonValue& json) {
  constexpr double exact_max = 9e15;
  std::int64_t whole = 0;
  double number = 0;
  if (const std::string* text = json.if_string()) {
    const auto written = parse_i64(trim_spaces(*text));
    return written ? JsonValue(*written) : json;
  }
  if (json.to_i64(whole) || !json.to_double(number)) return json;
  if (!(number > -exact_max && number < exact_max)) return json;
  whole = static_cast<std::int64_t>(number);
  return static_cast<double>(whole) == number ? JsonValue(whole) : json;
}

inline JsonValue any_number(const JsonValue& json) {
  const std::string* text = json.if_string();
  const auto written = text == nullptr ? Result<JsonValue>(json) : parse_json("[" + *text + "]");
  const auto* list = written ? written->if_array() : nullptr;
  const bool is_number =
      text != nullptr && list != nullptr && list->size() == 1 && list->front().is_number();
  return is_number ? list->front() : json;
}

inline JsonValue truth_value(const JsonValue& json) {
  const std::string* text = json.if_string();
  if (text == nullptr) return json;
  const std::string_view word = trim_spaces(*text);
  return word == "true" || word == "false" ? JsonValue(word == "true") : json;
}

template <Described T>
JsonValue fitted_member(const JsonValue::Member& member) {
  JsonValue value = member.second;
  for_each_field<T>([&](const auto& field) {
    const bool named = equal_ignoring_case(field.name, member.first) ||
                       (!field.alias.empty() && equal_ignoring_case(field.alias, member.first));
    using Value = std::remove_cvref_t<decltype(std::declval<T&>().*field.member)>;
    if (named) value = fitted<Value>(member.second);
  });
  return value;
}

}  // namespace detail

/// Unknown members and values of the wrong type stay unchanged: reading them later gives the error.
template <class T>
JsonValue fitted(const JsonValue& json) {
  if constexpr (std::same_as<T, double>) {
    return detail::any_number(json);
  } else if constexpr (api::detail::is_optional<T>) {
    return fitted<typename T::value_type>(json);
  } else if constexpr (api::detail::is_vector<T>) {
    JsonValue::Array list;
    if (json.if_object() != nullptr) {
      list.push_back(fitted<typename T::value_type>(json));
    } else if (const auto* array = json.if_array()) {
      for (const JsonValue& element : *array) {
        list.push_back(fitted<typename T::value_type>(element));
      }
    } else {
      return json;
    }
    return JsonValue(std::move(list));
  } else if constexpr (Described<T> || api::detail::is_string_map<T>) {
    const auto* object = detail::only_object(json).if_object();
    if (object == nullptr) return json;
    JsonValue::Object members;
    for (const JsonValue::Member& member : *object) {
      if constexpr (Described<T>) {
        members.emplace_back(member.first, detail::fitted_member<T>(member));
      } else {
        members.emplace_back(member.first, fitted<typename T::mapped_type>(member.second));
      }
    }
    return JsonValue(std::move(members));
  } else if constexpr (std::is_same_v<T, bool>) {
    return detail::truth_value(json);
  } else if constexpr (std::is_integral_v<T>) {
    return detail::whole_number(json);
  } else {
    return json;
  }
}

}  // namespace conclave::api::hcl
