#pragma once

/// What happens when a read meets damage in the state file, such as a row with a wrong checksum.
/// Nothing may be built on such a row, so the process ends, unless the thread only inspects rows.

#include <functional>
#include <string>
#include <string_view>

namespace conclave::daemon {

/// Runs on the thread that found the damage, before the process ends, and need not return.
using DamageHandler = std::function<void(const std::string& sentence)>;
/// For the whole process; nullptr = none. Any thread.
void set_damage_handler(DamageHandler handler);
[[noreturn]] void die_of_damage(const std::string& sentence);

/// While it lives, scans on its thread leave damaged rows out and report their keys, which may be
/// damaged too.
class SkipDamagedRows {
 public:
  explicit SkipDamagedRows(std::function<void(std::string_view key)> report);
  ~SkipDamagedRows();
  SkipDamagedRows(const SkipDamagedRows&) = delete;
  SkipDamagedRows& operator=(const SkipDamagedRows&) = delete;

  /// For scans. False if this thread does not skip damaged rows.
  static bool skips(std::string_view key);

 private:
  const std::function<void(std::string_view)> report_;
};

}  // namespace conclave::daemon
