#pragma once

/// A place in the order of all changes. Every server has the same changes in the same order, so
/// whoever knows how far he has come can go on at any of them.

#include <compare>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>

namespace conclave::api {

/// Everything up to here: all changes of the revision, or those of it up to a place.
struct StreamPosition {
  static constexpr std::uint32_t whole = std::numeric_limits<std::uint32_t>::max();

  std::uint64_t revision = 0;
  std::uint32_t place = whole;

  friend auto operator<=>(const StreamPosition&, const StreamPosition&) = default;
};

/// "42", or "42-3" if more of revision 42 follows after place 3.
std::string to_text(StreamPosition position);
std::optional<StreamPosition> parse_position(std::string_view text);

}  // namespace conclave::api
