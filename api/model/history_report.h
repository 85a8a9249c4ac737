#pragma once

/// The past of keys, and how much of it is kept, as /v1/history and /v1/operator/history show it.

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "api/model/field.h"
#include "api/model/history.h"
#include "api/model/kv.h"
#include "base/core/duration.h"

namespace conclave::api {

/// What one change made of a key.
struct KeyVersion {
  std::uint64_t revision = 0;
  std::string operation;  ///< "put" or "delete".
  std::string time;       ///< RFC 3339; "" for a version whose change is not kept any more.
  std::string by;  ///< AccessorID of a token, or an address; "" = a server, or it is not known.
  std::uint64_t flags = 0;
  Bytes value;
  std::string session;
  bool without_value = false;  ///< It had one, which is not kept.

  static constexpr auto fields() {
    return FieldTable{field(0, "Revision", &KeyVersion::revision),
                      field(0, "Operation", &KeyVersion::operation),
                      field(0, "Time", &KeyVersion::time, Show::omit_empty),
                      field(0, "By", &KeyVersion::by, Show::omit_empty),
                      field(0, "Flags", &KeyVersion::flags),
                      field(0, "Value", &KeyVersion::value),
                      field(0, "Session", &KeyVersion::session, Show::omit_empty),
                      field(0, "WithoutValue", &KeyVersion::without_value, Show::omit_empty)};
  }
};

/// A key that is not the same at two revisions.
struct KeyDifference {
  std::string key;
  std::optional<KvEntry> from;  ///< nullopt: it did not exist.
  std::optional<KvEntry> to;

  /// A session holds the key at one of the two times. An undo leaves it: it must not change who
  /// holds a lock or what a holder has published, nor bring back what ended with a session.
  bool is_of_session() const {
    return (from && !from->session.empty()) || (to && !to->session.empty());
  }

  static constexpr auto fields() {
    return FieldTable{field(0, "Key", &KeyDifference::key), field(0, "From", &KeyDifference::from),
                      field(0, "To", &KeyDifference::to)};
  }
};

/// PrefixHistory with its duration as Go text.
struct PrefixSettings {
  std::string prefix;
  std::uint64_t bytes = 0;
  std::string age;

  static constexpr auto fields() {
    using P = PrefixSettings;
    return FieldTable{field(0, "Prefix", &P::prefix), field(0, "Bytes", &P::bytes),
                      field(0, "Age", &P::age)};
  }
};

/// The same for HistoryConfig.
struct HistorySettings {
  std::uint64_t bytes = 0;
  std::string age;
  std::vector<std::string> without_values;
  std::vector<PrefixSettings> prefixes;
  std::uint64_t create_index = 0;
  std::uint64_t modify_index = 0;

  static constexpr auto fields() {
    using H = HistorySettings;
    return FieldTable{field(0, "Bytes", &H::bytes),
                      field(0, "Age", &H::age),
                      field(0, "WithoutValues", &H::without_values),
                      field(0, "Prefixes", &H::prefixes, Show::omit_empty),
                      field(0, "CreateIndex", &H::create_index),
                      field(0, "ModifyIndex", &H::modify_index)};
  }
};

inline HistorySettings settings_of(const HistoryConfig& config) {
  std::vector<PrefixSettings> prefixes;
  prefixes.reserve(config.prefixes.size());
  for (const PrefixHistory& one : config.prefixes) {
    prefixes.push_back({one.prefix, one.bytes, format_duration(one.age)});
  }
  return {.bytes = config.bytes,
          .age = format_duration(config.age),
          .without_values = config.without_values,
          .prefixes = std::move(prefixes),
          .create_index = config.create_index,
          .modify_index = config.modify_index};
}

}  // namespace conclave::api
