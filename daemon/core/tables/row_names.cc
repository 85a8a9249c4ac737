#include "daemon/core/tables/row_names.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>

#include "daemon/core/tables/registry.h"

namespace conclave::daemon {

std::string table_name_of(std::string_view key) {
  const TableInfo* info = key.empty() ? nullptr : table_of(key);
  return std::string(info == nullptr ? "unknown" : info->name);
}

bool may_hold_secret(std::string_view key) {
  const TableInfo* info = key.empty() ? nullptr : table_of(key);
  return info == nullptr || info->key == KeySecrecy::secret;
}

std::string shown_key(std::string_view key) {
  std::string shown;
  for (const char c : key.substr(std::min<std::size_t>(key.size(), 1))) {
    const bool is_plain = c >= ' ' && c <= '~' && c != '\\' && c != '"';
    shown += is_plain ? std::string(1, c) : fmt::format("\\x{:02x}", static_cast<std::uint8_t>(c));
  }
  return shown;
}

}  // namespace conclave::daemon
