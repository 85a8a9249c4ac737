#include "daemon/core/state/state_machine.h"

#include <utility>

#include "daemon/core/state/commands.h"
#include "daemon/core/state/etcd/changes.h"
#include "daemon/core/state/removal.h"
#include "daemon/core/state/step.h"
#include "daemon/core/tables/key.h"
#include "daemon/core/tables/row.h"

namespace conclave::daemon {

Outcome apply(const ContinueJob& command, const ApplyTime& time, Rows& rows, ChangeSet& changes) {
  if (command.job != 0 && command.job == etcd::read_summary(rows).pending_job) {
    return etcd::continue_pending(time, rows, changes);
  }
  Step step(rows, time);
  const std::string key = job_key(command.job);
  auto job = read_row<JobRow>(step.rows(), key);
  Outcome outcome{.done = true};
  if (!job) return step.finish(std::move(outcome), changes);

  step.pending() = std::move(job->removals);
  run_removals(step);
  job->removals = step.take_unfinished();
  if (job->removals.empty()) {
    step.erase(key);
  } else {
    // Under its own id, which the client's proposer knows.
    step.put_record(key, *job);
    outcome.job = job->id;
  }
  return step.finish(std::move(outcome), changes);
}

std::vector<std::uint64_t> open_jobs(const ReadRows& rows) {
  std::vector<std::uint64_t> ids;
  visit_rows<JobRow>(rows, table_key(Table::jobs), [&](const JobRow& job) {
    ids.push_back(job.id);
    return true;
  });
  if (const std::uint64_t job = etcd::read_summary(rows).pending_job; job != 0) ids.push_back(job);
  return ids;
}

}  // namespace conclave::daemon
