#pragma once

/// Writes stored records as JSON without decoding them into structs; only the output is allocated.

#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "api/codec/json_string.h"
#include "api/codec/writer.h"
#include "api/model/field.h"
#include "api/model/record.h"
#include "api/model/stored_fields.h"  // IWYU pragma: export
#include "base/core/assert.h"

namespace conclave::api {

/// Equivalent to write_json(out, *decode_record<T>(bytes)). Requires: `bytes` can be decoded, and
/// no field of T is hidden from JSON.
template <Described T>
void write_stored_json(std::string& out, std::string_view bytes);

namespace detail {

template <class M>
void write_stored_element(std::string& out, StoredFields& fields) {
  if constexpr (record::Number<M> || std::same_as<M, double>) {
    write_json(out, fields.take_number<M>());
  } else if constexpr (std::same_as<M, Bytes>) {
    append_json_bytes(out, fields.take_bytes());
  } else if constexpr (record::Text<M>) {
    append_json_string(out, fields.take_bytes());
  } else {
    write_stored_json<M>(out, fields.take_bytes());
  }
  fields.next();
}

/// Writes field `number`, or its default value if the record lacks it.
template <class M>
void write_stored_value(std::string& out, StoredFields& fields, std::uint64_t number) {
  const auto write_all = [&](auto write_one) {
    for (bool first = true; fields.number() == number; first = false) {
      if (!first) out.push_back(',');
      write_one();
    }
  };
  if constexpr (record::is_vector<M>) {
    out.push_back('[');
    write_all([&] { write_stored_element<typename M::value_type>(out, fields); });
    out.push_back(']');
  } else if constexpr (record::is_map<M>) {
    out.push_back('{');
    write_all([&] {
      StoredFields entry(fields.take_bytes());
      write_stored_value<std::string>(out, entry, 1);
      out.push_back(':');
      write_stored_value<typename M::mapped_type>(out, entry, 2);
      fields.next();
    });
    out.push_back('}');
  } else if (fields.number() == number) {
    if constexpr (record::is_optional<M>) {
      write_stored_element<typename M::value_type>(out, fields);
    } else {
      write_stored_element<M>(out, fields);
    }
  } else if constexpr (Described<M>) {
    write_stored_json<M>(out, {});
  } else {
    write_json(out, M{});
  }
}

}  // namespace detail

template <Described T>
void write_stored_json(std::string& out, std::string_view bytes) {
  static_assert(record::numbers_ascend<T>());
  detail::StoredFields fields(bytes);
  char before = '{';
  const auto begin = [&](std::string_view name) {
    out.push_back(std::exchange(before, ','));
    out.push_back('"');
    out.append(name);
    out.append("\":");
  };
  T::fields().for_each([&](const auto& entry) {
    if constexpr (requires { entry.json; }) {
      begin(entry.name);
      out.append(entry.json);
    } else {
      using M = std::remove_cvref_t<decltype(std::declval<T&>().*(entry.member))>;
      CONCLAVE_ASSERT(entry.show != Show::never && entry.number != 0);
      const bool is_empty = !Described<M> && fields.number() != entry.number;
      if (is_empty && entry.show == Show::omit_empty) return;
      begin(entry.name);
      if (is_empty && entry.show == Show::null_if_empty) {
        out.append("null");
      } else {
        detail::write_stored_value<M>(out, fields, entry.number);
      }
    }
  });
  CONCLAVE_ASSERT_WHY(fields.number() == 0, "a record of the state has an unknown field");
  out.append(before == '{' ? "{}" : "}");
}

}  // namespace conclave::api
