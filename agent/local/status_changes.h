#pragma once

/// Reports status changes of checks in the log and in the counter conclave.checks.changes, labelled
/// by check name. Agent loop.

#include <map>
#include <string>

#include "agent/rules/flapping.h"
#include "agent/rules/status.h"
#include "base/run/metrics.h"

namespace conclave::agent {

class StatusChanges {
 public:
  /// Maximum number of check names that get their own counter, assigned as checks first change
  /// status. All further checks share the counter labelled "other".
  static constexpr std::size_t names_max = 100;

  /// `metrics` may be nullptr, which disables counting.
  explicit StatusChanges(Metrics* metrics);

  void note(const std::string& check_id, const std::string& name, CheckStatus status, Nanos now);
  void forget(const std::string& check_id) { flapping_.forget(check_id); }

 private:
  void count(const std::string& name);

  Metrics* const metrics_;
  std::map<std::string, Counter*> counters_;
  Counter* others_ = nullptr;
  Flapping flapping_;
};

}  // namespace conclave::agent
