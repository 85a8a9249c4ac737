#include "daemon/request/key_range.h"

#include <algorithm>

namespace conclave::daemon {

std::string_view KeyRange::prefix() const {
  const auto [in_begin, in_end] = std::ranges::mismatch(begin, end);
  const std::string_view common(begin.begin(), in_begin);
  // ["a/", "a0") is everything below "a/".
  const bool ends_at_successor =
      in_begin != begin.end() && end.size() == common.size() + 1 &&
      static_cast<unsigned char>(*in_end) == static_cast<unsigned char>(*in_begin) + 1;
  return std::string_view(begin).substr(0, common.size() + (ends_at_successor ? 1 : 0));
}

}  // namespace conclave::daemon
