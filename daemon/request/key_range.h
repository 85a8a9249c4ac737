#pragma once

/// A range of keys, in bytewise order.

#include <string>
#include <string_view>

namespace conclave::daemon {

/// [begin, end)
struct KeyRange {
  std::string begin;
  std::string end;  ///< "" = no upper bound.

  bool contains(std::string_view key) const { return key >= begin && (end.empty() || key < end); }
  /// The longest prefix common to all keys in the range.
  std::string_view prefix() const;
};

}  // namespace conclave::daemon
