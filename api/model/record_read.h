#pragma once

/// Reading records, strictly: exactly what an encoder writes is accepted. Included by record_impl.h
/// only.

#include <algorithm>
#include <cstddef>

#include "api/model/record_fields.h"
#include "api/model/record_write.h"

namespace conclave::api::record {

/// Takes values off the front; every read returns whether it succeeded.
class Cursor {
 public:
  explicit Cursor(std::string_view bytes) : at_(bytes.data()), end_(at_ + bytes.size()) {}

  bool at_end() const { return at_ == end_; }

  /// Takes nothing if another one comes next, or none.
  template <std::uint32_t number, Wire wire>
  bool tag() {
    constexpr std::uint32_t wanted = number << 3 | static_cast<std::uint32_t>(wire);
    constexpr std::ptrdiff_t size = varint_size(wanted);
    static_assert(size <= 2);
    if (end_ - at_ < size) return false;
    if constexpr (size == 1) {
      if (byte(0) != wanted) return false;
    } else {
      if (byte(0) != (wanted % 0x80 | 0x80) || byte(1) != wanted / 0x80) return false;
    }
    at_ += size;
    return true;
  }
  bool varint(std::uint64_t& value) {
    if (at_ == end_ || byte(0) >= 0x80) return long_varint(value);
    value = byte(0);
    ++at_;
    return true;
  }
  bool fixed64(double& value) {
    if (end_ - at_ < 8) return false;
    std::memcpy(&value, at_, 8);
    at_ += 8;
    return true;
  }
  bool sized(std::string_view& bytes) {
    std::uint64_t size = 0;
    if (!varint(size) || size > static_cast<std::uint64_t>(end_ - at_)) return false;
    bytes = std::string_view(at_, static_cast<std::size_t>(size));
    at_ += size;
    return true;
  }

 private:
  std::uint32_t byte(std::ptrdiff_t place) const { return static_cast<std::uint8_t>(at_[place]); }
  bool long_varint(std::uint64_t& value) {
    std::uint64_t sum = 0;
    for (std::ptrdiff_t place = 0; place < std::min<std::ptrdiff_t>(end_ - at_, 10); ++place) {
      const std::uint32_t group = byte(place);
      sum |= std::uint64_t{group & 0x7f} << 7 * place;
      if (group >= 0x80) continue;
      value = sum;
      at_ += place + 1;
      // A last group of 0 has a shorter spelling, and the tenth has room for one bit.
      return group != 0 && (place < 9 || group == 1);
    }
    return false;
  }

  const char* at_;
  const char* end_;
};

/// Sets a member to the value it has when its field is absent. Members may have other defaults
/// (Weights).
template <class M>
void set_absent(M& member) {
  if constexpr (Described<M>) {
    for_each_stored<M>(member, []<std::uint32_t>(auto& inner) { set_absent(inner); });
  } else {
    member = M{};
  }
}

template <class... A>
bool read_variant(std::string_view bytes, std::variant<A...>& value) {
  Cursor cursor(bytes);
  std::uint64_t tag = 0;
  std::string_view body;
  if (!cursor.varint(tag) || (tag & 7) != static_cast<std::uint64_t>(Wire::sized) ||
      !cursor.sized(body) || !cursor.at_end()) {
    return false;
  }
  auto one = [&]<class T>(std::type_identity<T>) {
    return tag >> 3 == Unboxed<T>::record_tag &&
           read_struct(body, unboxed(value.template emplace<T>()));
  };
  return (one(std::type_identity<A>{}) || ...);
}

template <class T>
bool read_element(Cursor& cursor, T& value) {
  if constexpr (Number<T>) {
    std::uint64_t number = 0;
    return cursor.varint(number) && from_number(number, value);
  } else if constexpr (std::same_as<T, double>) {
    return cursor.fixed64(value);
  } else {
    std::string_view bytes;
    if (!cursor.sized(bytes)) return false;
    if constexpr (std::same_as<T, Bytes>) {
      value.data = bytes;
      return true;
    } else if constexpr (Text<T>) {
      value = bytes;
      return true;
    } else if constexpr (is_variant<T>) {
      return read_variant(bytes, value);
    } else {
      return read_struct(bytes, value);
    }
  }
}

template <std::uint32_t number, class M>
bool read_member(Cursor& cursor, M& member);

template <class V>
bool read_entry(std::string_view bytes, std::string& key, V& value) {
  Cursor cursor(bytes);
  return read_member<1>(cursor, key) && read_member<2>(cursor, value) && cursor.at_end();
}

/// Reads one occurrence of a field whose tag has been read.
template <class M>
bool read_field(Cursor& cursor, M& member) {
  if constexpr (is_optional<M>) {
    return read_element(cursor, member.emplace());
  } else if constexpr (is_vector<M>) {
    return read_element(cursor, member.emplace_back());
  } else if constexpr (is_map<M>) {
    std::string_view bytes;
    std::string key;
    typename M::mapped_type value;
    if (!cursor.sized(bytes) || !read_entry(bytes, key, value)) return false;
    if (!member.empty() && !(member.rbegin()->first < key)) return false;
    member.emplace_hint(member.end(), std::move(key), std::move(value));
    return true;
  } else {
    return read_element(cursor, member) && !is_absent(member);
  }
}

/// Reads all occurrences of the field if it comes next. If not, it is absent.
template <std::uint32_t number, class M>
bool read_member(Cursor& cursor, M& member) {
  if constexpr (is_vector<M> || is_map<M>) {
    member.clear();
    while (cursor.tag<number, field_wire<M>()>()) {
      if (!read_field(cursor, member)) return false;
    }
    return true;
  } else {
    if (cursor.tag<number, field_wire<M>()>()) return read_field(cursor, member);
    set_absent(member);
    return !is_variant<M>;
  }
}

/// One pass over the table and the bytes together: what is unknown or out of order is left over.
template <class T>
bool read_struct(std::string_view bytes, T& value) {
  static_assert(numbers_ascend<T>());
  Cursor cursor(bytes);
  bool is_read = true;
  for_each_stored<T>(value, [&]<std::uint32_t number>(auto& member) {
    is_read = is_read && read_member<number>(cursor, member);
  });
  return is_read && cursor.at_end();
}

}  // namespace conclave::api::record
