#pragma once

/// JSON of stored records without making structs of them: nothing is allocated but the text.

#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "api/codec/json_string.h"
#include "api/codec/writer.h"
#include "api/model/field.h"
#include "api/model/record.h"
#include "base/core/assert.h"

namespace conclave::api {

/// Appends what write_json(out, *decode_record<T>(bytes)) would. Requires: that can be decoded, and
/// JSON shows every member of T.
template <Described T>
void write_stored_json(std::string& out, std::string_view bytes);

/// A member's text in a record of T, "" if it is absent: stored_text<&Node::node>(bytes).
template <auto member>
std::string_view stored_text(std::string_view bytes);

/// The same for a member that is a std::uint64_t.
template <auto member>
std::uint64_t stored_unsigned(std::string_view bytes);

/// Calls visit(std::string_view) for each element of a member that is a list of texts.
template <auto member, class Visit>
void visit_stored_texts(std::string_view bytes, Visit visit);

namespace detail {

/// The fields of a record in their order.
class StoredFields {
 public:
  explicit StoredFields(std::string_view bytes) : cursor_(bytes) { next(); }

  /// Of the field at hand; 0 = there are no more.
  std::uint64_t number() const { return tag_ >> 3; }
  /// The value must have been taken.
  void next() {
    tag_ = 0;
    if (!cursor_.at_end()) check(cursor_.varint(tag_));
  }
  std::string_view take_bytes() {
    std::string_view bytes;
    check(cursor_.sized(bytes));
    return bytes;
  }
  template <class M>
  M take_number() {
    M value{};
    if constexpr (std::same_as<M, double>) {
      check(cursor_.fixed64(value));
    } else {
      std::uint64_t number = 0;
      check(cursor_.varint(number) && record::from_number(number, value));
    }
    return value;
  }
  void skip() {
    switch (static_cast<record::Wire>(tag_ & 7)) {
      case record::Wire::varint:
        take_number<std::uint64_t>();
        break;
      case record::Wire::fixed64:
        take_number<double>();
        break;
      case record::Wire::sized:
        take_bytes();
        break;
    }
    next();
  }
  /// False: there is no such field.
  bool skip_to(std::uint64_t wanted) {
    while (number() != 0 && number() < wanted) skip();
    return number() == wanted;
  }

 private:
  static void check(bool is_read) {
    CONCLAVE_ASSERT_WHY(is_read, "a record of the state cannot be decoded");
  }

  record::Cursor cursor_;
  std::uint64_t tag_ = 0;
};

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

/// Also if the field at hand is another one: then this one is absent.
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

template <class T, class M>
T owner_of(M T::*);

/// Of the field with that member.
template <auto member>
consteval std::uint32_t stored_number() {
  std::uint32_t number = 0;
  for_each_field<decltype(owner_of(member))>([&](const auto& entry) {
    if constexpr (std::same_as<std::remove_cvref_t<decltype(entry.member)>,
                               std::remove_cvref_t<decltype(member)>>) {
      if (entry.member == member) number = entry.number;
    }
  });
  return number;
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

template <auto member>
std::string_view stored_text(std::string_view bytes) {
  std::string_view found;
  visit_stored_texts<member>(bytes, [&](std::string_view text) { found = text; });
  return found;
}

template <auto member>
std::uint64_t stored_unsigned(std::string_view bytes) {
  detail::StoredFields fields(bytes);
  return fields.skip_to(detail::stored_number<member>()) ? fields.take_number<std::uint64_t>() : 0;
}

template <auto member, class Visit>
void visit_stored_texts(std::string_view bytes, Visit visit) {
  constexpr std::uint32_t wanted = detail::stored_number<member>();
  static_assert(wanted != 0);
  detail::StoredFields fields(bytes);
  for (; fields.skip_to(wanted); fields.next()) visit(fields.take_bytes());
}

}  // namespace conclave::api
