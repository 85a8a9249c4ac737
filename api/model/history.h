#pragma once

/// How much of the past is kept, one replicated value for the whole cluster. In JSON, the age is Go
/// text.

#include <cstdint>
#include <string>
#include <vector>

#include "api/model/field.h"
#include "base/core/duration.h"

namespace conclave::api {

/// Changes of the keys below a prefix stay when the others go, within limits of their own.
struct PrefixHistory {
  std::string prefix;
  std::uint64_t bytes = 32 << 20;  ///< Like the next as in HistoryConfig.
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

  /// The oldest changes go once all of them together have more.
  std::uint64_t bytes = 32 << 20;
  /// Changes go at this age; zero = at any.
  Nanos age{};
  /// Of keys that begin with one of these it is kept who changed them and when, but no value.
  std::vector<std::string> without_values;
  std::uint64_t create_index = 0;  ///< Set by apply, like the next.
  std::uint64_t modify_index = 0;
  std::vector<PrefixHistory> prefixes;  ///< None begins with another.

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
