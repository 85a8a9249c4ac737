#pragma once

/// An ordered list of field table entries of different types. It replaces std::tuple, whose
/// constructors would take a third of this program's compile time.

#include <cstddef>
#include <utility>

namespace conclave::api {

namespace detail {

template <std::size_t index, class Entry>
struct Place {
  Entry entry;
};

template <class Indices, class... Entries>
struct Places;
template <std::size_t... index, class... Entries>
struct Places<std::index_sequence<index...>, Entries...> : Place<index, Entries>... {
  constexpr explicit Places(const Entries&... entries) : Place<index, Entries>{entries}... {}

  template <class Visit>
  constexpr void for_each(Visit&& visit) const {
    (visit(static_cast<const Place<index, Entries>&>(*this).entry), ...);
  }
};

template <std::size_t index, class Entry>
constexpr const Entry& entry_at(const Place<index, Entry>& place) {
  return place.entry;
}

}  // namespace detail

template <class... Entries>
struct FieldTable : detail::Places<std::index_sequence_for<Entries...>, Entries...> {
  static constexpr std::size_t size = sizeof...(Entries);

  constexpr explicit FieldTable(const Entries&... entries)
      : detail::Places<std::index_sequence_for<Entries...>, Entries...>(entries...) {}

  template <std::size_t index>
  constexpr const auto& at() const {
    return detail::entry_at<index>(*this);
  }
};

}  // namespace conclave::api
