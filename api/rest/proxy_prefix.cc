#include "api/rest/proxy_prefix.h"

#include <algorithm>

#include "base/core/text.h"

namespace conclave::api {

std::string proxy_prefix(const Request& request) {
  std::string_view prefix = request.header("x-forwarded-prefix");
  if (prefix.ends_with('/')) prefix.remove_suffix(1);
  const bool is_plain = std::ranges::all_of(prefix, [](char c) {
    return is_letter(c) || is_digit(c) || std::string_view("/-_.~").contains(c);
  });
  const bool is_path = prefix.starts_with('/') && !prefix.ends_with('/') && !prefix.contains("//");
  return is_plain && is_path ? std::string(prefix) : "";
}

}  // namespace conclave::api
