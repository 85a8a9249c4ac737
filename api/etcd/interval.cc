#include "api/etcd/interval.h"

#include <algorithm>

namespace conclave::api::etcd {

std::string_view Interval::common_prefix() const {
  if (is_single()) return key;
  if (is_endless()) return {};
  if (end == prefix_end(key)) return key;
  return {key.begin(), std::ranges::mismatch(key, end).in1};
}

std::string prefix_end(std::string_view prefix) {
  std::string end(prefix.substr(0, prefix.find_last_not_of('\xff') + 1));
  if (end.empty()) return std::string(zero_byte);
  end.back() = static_cast<char>(static_cast<unsigned char>(end.back()) + 1);
  return end;
}

}  // namespace conclave::api::etcd
