#pragma once

/// History retention settings: one replicated value for the whole cluster. In JSON, the age is a Go
/// duration string.

#include <cstdint>
#include <string>
#include <vector>

#include "api/model/field.h"
#include "base/core/duration.h"

namespace conclave::api {

/// Prefix retention: the history of keys below a prefix has its own limits, and is kept when the
/// global history is compacted.
struct PrefixHistory {
  std::string prefix;
  std::uint64_t bytes = 32 << 20;  ///< `bytes` and `age` work as in HistoryConfig.
  Nanos age{};

  friend bool operator==(const PrefixHistory&, const PrefixHistory&) = default;
  static constexpr auto fields() {
    using P = PrefixHistory;
    return FieldTable{field(1, "Prefix", &P::prefix), field(2, "Bytes", &P::bytes),
                      field(3, "Age", &P::age)};
  }
};

struct HistoryConfig {
  static constexpr std::uint64_t prefixes_max = 16;
  static constexpr std::uint64_t prefix_bytes_max = 256;
  static constexpr std::uint64_t bytes_min = 1 << 20;
  static constexpr std::uint64_t bytes_max = std::uint64_t{16} << 30;

  /// The oldest changes are compacted once the history exceeds this size.
  std::uint64_t bytes = 32 << 20;
  /// Changes older than this are compacted; zero = no age limit.
  Nanos age{};
  /// Key prefixes whose history records the author and time of each change, but no values.
  std::vector<std::string> without_values;
  std::uint64_t create_index = 0;  ///< Both indexes are set when the command is applied.
  std::uint64_t modify_index = 0;
  std::vector<PrefixHistory> prefixes;  ///< The prefixes must not overlap.

  friend bool operator==(const HistoryConfig&, const HistoryConfig&) = default;
  static constexpr auto fields() {
    using H = HistoryConfig;
    return FieldTable{field(1, "Bytes", &H::bytes),
                      field(2, "Age", &H::age),
                      field(3, "WithoutValues", &H::without_values),
                      field(4, "CreateIndex", &H::create_index),
                      field(5, "ModifyIndex", &H::modify_index),
                      field(6, "Prefixes", &H::prefixes)};
  }
};

}  // namespace conclave::api
