#include "api/codec/reader.h"

#include <utility>

#include "base/core/text.h"
#include "base/core/units.h"

namespace conclave::api::detail {

namespace {

std::string text_of(const JsonPath& path) {
  const std::string above = path.above == nullptr ? std::string() : text_of(*path.above);
  return above.empty() ? std::string(path.name) : fmt::format("{}.{}", above, path.name);
}

}  // namespace

std::unexpected<Error> wrong_kind(const JsonValue& json, const JsonPath& path,
                                  std::string_view type) {
  std::string what(json.kind());
  if (json.is_number()) {
    std::string number;
    json.append_to(number);
    // 8080.0 is refused because of its decimal point, so the error shows it.
    std::int64_t whole = 0;
    std::uint64_t large = 0;
    const bool has_point = !json.to_i64(whole) && !json.to_u64(large);
    if (has_point && number.find_first_of(".eE") == number.npos) number += ".0";
    what += ' ' + number;
  }
  const std::string where = text_of(path);
  if (where.empty()) {
    return fail(ErrorCode::bad_request,
                fmt::format("json: cannot unmarshal {} into value of type {}", what, type));
  }
  return fail(ErrorCode::bad_request,
              fmt::format("json: cannot unmarshal {} into field {} of type {}", what, where, type));
}

std::unexpected<Error> too_many(std::size_t elements, const JsonPath& path) {
  const std::string where = text_of(path);
  return fail(ErrorCode::too_large, fmt::format("json: too many elements ({}){}{}", elements,
                                                where.empty() ? "" : " for field ", where));
}

Result<void> refuse_unknown(const JsonValue::Member& member) {
  const auto& [name, value] = member;
  const std::string text = fmt::format("json: unknown field \"{}\"", name);
  const bool is_namespace = equal_ignoring_case(name, "Namespace");
  if (!is_namespace && !equal_ignoring_case(name, "Partition")) {
    return fail(ErrorCode::bad_request, text);
  }
  const std::string* const given = value.if_string();
  if (value.is_null() || (given != nullptr && (given->empty() || *given == "default"))) return {};
  return fail(ErrorCode::bad_request, text + (is_namespace ? " - Namespaces" : " - Partitions") +
                                          " are a Consul Enterprise feature");
}

namespace {

/// Reads a size with a unit, such as "2GB", if the field's name ends in "Bytes" or "Size".
template <class Integer>
bool read_size(const JsonValue& json, Integer& out, const JsonPath& path) {
  const std::string* text = json.if_string();
  const std::string name = to_lower_ascii(path.name);
  if (text == nullptr || !(name.ends_with("bytes") || name.ends_with("size"))) return false;
  const auto bytes = parse_size(*text);
  if (!bytes || !std::in_range<Integer>(*bytes)) return false;
  out = static_cast<Integer>(*bytes);
  return true;
}

}  // namespace

Result<void> read_scalar(const JsonValue& json, bool& out, const JsonPath& path) {
  const bool* value = json.if_bool();
  if (value == nullptr) return wrong_kind(json, path, "bool");
  out = *value;
  return {};
}

Result<void> read_scalar(const JsonValue& json, std::int64_t& out, const JsonPath& path) {
  if (!json.to_i64(out) && !read_size(json, out, path)) return wrong_kind(json, path, "int64");
  return {};
}

Result<void> read_scalar(const JsonValue& json, std::uint64_t& out, const JsonPath& path) {
  if (!json.to_u64(out) && !read_size(json, out, path)) return wrong_kind(json, path, "uint64");
  return {};
}

Result<void> read_scalar(const JsonValue& json, double& out, const JsonPath& path) {
  if (!json.to_double(out)) return wrong_kind(json, path, "float64");
  return {};
}

Result<void> read_scalar(const JsonValue& json, std::string& out, const JsonPath& path) {
  const std::string* value = json.if_string();
  if (value == nullptr) return wrong_kind(json, path, "string");
  out = *value;
  return {};
}

Result<void> read_scalar(const JsonValue& json, Bytes& out, const JsonPath& path) {
  const std::string* value = json.if_string();
  if (value == nullptr) return wrong_kind(json, path, "[]uint8");
  auto bytes = decode_base64(*value);
  if (!bytes.has_value()) {
    return fail(ErrorCode::bad_request,
                fmt::format("illegal base64 data in field {}", text_of(path)));
  }
  out.data = std::move(*bytes);
  return {};
}

Result<void> read_scalar(const JsonValue& json, Nanos& out, const JsonPath& path) {
  if (const std::string* text = json.if_string()) {
    CONCLAVE_TRY_ASSIGN(out, parse_duration(*text));
    return {};
  }
  std::int64_t count = 0;
  double real = 0;
  if (json.to_i64(count)) {
    out = Nanos(count);
  } else if (json.to_double(real) && real > -9.2e18 && real < 9.2e18) {
    out = Nanos(static_cast<std::int64_t>(real));
  } else {
    return wrong_kind(json, path, "time.Duration");
  }
  return {};
}

}  // namespace conclave::api::detail
