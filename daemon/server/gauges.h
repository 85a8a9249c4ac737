#pragma once

/// Server metrics that no other component reports: autopilot health, peers, members, and data size.
/// They use the names that Consul dashboards expect; see docs/reference/metrics.md. Main thread.

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/jobs/runner.h"
#include "base/run/clock.h"
#include "base/run/loop.h"
#include "base/run/metrics.h"
#include "cli/agent/config/agent_config.h"
#include "cli/agent/process/server/activity_gauges.h"
#include "daemon/members/operations.h"
#include "daemon/members/raft_control.h"
#include "daemon/read/state_counts.h"
#include "daemon/replica/replica.h"
#include "daemon/store/step_thread.h"
#include "daemon/store/store.h"

namespace conclave::cli {

class ServerGauges {
 public:
  /// The components being measured. All must outlive the gauges.
  struct Subjects {
    daemon::GenerationStore& store;
    daemon::Replica& replica;
    daemon::RaftControl& raft;
    daemon::ClusterOperations& cluster;
  };
  ServerGauges(JobRunner& jobs, Subjects subjects, const AgentConfig& config);

 private:
  Task<JobResult> update(JobRun run);
  Task<void> update_cluster();
  void update_last_contact();
  /// Counts the state's objects on a separate thread, if anything was applied since the last count.
  /// Counting is throttled to 1% of the time.
  void begin_count();
  void show(const daemon::StateCounts& counts);
  void show_missed_periods();

  Loop& main_;
  const Clock& clock_;
  Metrics& metrics_;
  const Subjects subjects_;
  Gauge& healthy_;
  Gauge& failure_tolerance_;
  Gauge& peers_;
  Histogram& last_contact_;
  Gauge& state_bytes_;
  Gauge& feature_level_;
  const std::unique_ptr<daemon::Reader> reader_ = subjects_.store.make_reader();
  std::map<std::string, Gauge*, std::less<>> counts_;  ///< By the last part of the metric name.
  std::map<std::string, Gauge*, std::less<>> checks_;  ///< By status.
  std::vector<daemon::OnceRow> once_jobs_;             ///< As of the last count.
  std::map<std::string, Gauge*, std::less<>> missed_;  ///< By job; 0 for a deleted job.
  ActivityGauges activity_{metrics_, clock_};          ///< Used on `thread_`.
  bool counting_ = false;
  Nanos next_count_{};
  std::uint64_t counted_index_ = 0;
  daemon::StepThread thread_{"counts", {}};
};

}  // namespace conclave::cli
