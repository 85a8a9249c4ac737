#pragma once

/// What happens when a read meets damage in the state file, such as a row with a wrong checksum.
/// Nothing may be built on such a row, so the process ends, unless the thread only inspects rows.

#include <functional>
#include <string>
#include <string_view>

#include "base/core/result.h"

namespace conclave::daemon {

/// Runs on the thread that found the damage, before the process ends, and need not return.
using DamageHandler = std::function<void(const std::string& sentence)>;
/// For the whole process; nullptr = none. Any thread.
void set_damage_handler(DamageHandler handler);
/// While it is set, the handler is not called. For when other servers may be damaged too.
void keep_damaged_data(bool keep);
[[noreturn]] void die_of_damage(const std::string& sentence);

/// While it lives, scans on its thread leave damaged rows out and report their keys, which may be
/// damaged too. For background work, which must not end the server. The innermost one counts.
class SkipDamagedRows {
 public:
  explicit SkipDamagedRows(std::function<void(std::string_view key)> report);
  ~SkipDamagedRows();
  SkipDamagedRows(const SkipDamagedRows&) = delete;
  SkipDamagedRows& operator=(const SkipDamagedRows&) = delete;

  /// For scans. False if this thread does not skip damaged rows.
  static bool skips(std::string_view key);
  /// Whether any thread of this process has skipped a row.
  static bool has_skipped();

 private:
  const SkipDamagedRows* const outer_;
  const std::function<void(std::string_view)> report_;
};

/// The error of work that has skipped a row and needs all.
inline std::unexpected<Error> fail_damaged_state() {
  return fail(ErrorCode::failed,
              "this server's state has a damaged row: see `conclave operator verify`");
}

}  // namespace conclave::daemon
