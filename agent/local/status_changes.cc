#include "agent/local/status_changes.h"

#include "base/core/printable.h"
#include "base/run/log.h"

namespace conclave::agent {

namespace {

Counter& counter_of(Metrics& metrics, const std::string& name) {
  return metrics.counter("conclave.checks.changes", "Status changes of this agent's checks",
                         {{"check", printable(name)}});
}

}  // namespace

StatusChanges::StatusChanges(Metrics* metrics) : metrics_(metrics) {
  if (metrics_ != nullptr) others_ = &counter_of(*metrics_, "other");
}

void StatusChanges::count(const std::string& name) {
  if (metrics_ == nullptr) return;
  auto counter = counters_.find(name);
  if (counter == counters_.end() && counters_.size() < names_max) {
    counter = counters_.emplace(name, &counter_of(*metrics_, name)).first;
  }
  (counter == counters_.end() ? others_ : counter->second)->add();
}

void StatusChanges::note(const std::string& check_id, const std::string& name, CheckStatus status,
                         Nanos now) {
  count(name);
  const Flapping::Verdict verdict = flapping_.note(check_id, now);
  if (verdict.line == Flapping::Line::count) {
    log_warn("agent", "Check is flapping: check={} status={} changes={} within={}", check_id,
             status_text(status), verdict.changes, format_duration(Flapping::span));
  } else if (verdict.line == Flapping::Line::change && status != CheckStatus::passing) {
    log_warn("agent", "Check is now {}: check={}", status_text(status), check_id);
  }
}

}  // namespace conclave::agent
