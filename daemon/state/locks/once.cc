#include "daemon/state/locks/once.h"

#include <algorithm>
#include <string>
#include <utility>

#include "daemon/state/commands.h"
#include "daemon/state/locks/lock.h"
#include "daemon/state/removal.h"
#include "daemon/tables/key.h"
#include "daemon/tables/once.h"

namespace conclave::daemon {
namespace {

/// Wakes the watchers of the job's lock, because reads of a job use the lock table's index.
void touch_job(Step& step, const std::string& name) {
  step.meta().locks_index = step.revision();
  step.touch(TopicKind::locks);
  step.touch(TopicKind::lock, name);
}

bool has_room_for_job(const ReadRows& rows) {
  std::size_t count = 0;
  rows.scan_prefix(table_key(Table::once_jobs),
                   [&](std::string_view, std::string_view) { return ++count < once_jobs_max; });
  return count < once_jobs_max;
}

/// The state of the run that blocks this one; "" if none does.
std::string_view run_in_the_way(const ReadRows& rows, const OnceRow& job, const BeginRun& command) {
  const RunRow& last = job.runs.back();
  if (last.period_ms < command.period_ms) return {};
  const std::string_view state = state_of(rows, job, last);
  const bool has_failed = state == api::run_states::failed || state == api::run_states::lost;
  const bool is_same_period = last.period_ms < command.period_ms + command.per_ms;
  return command.retries && has_failed && is_same_period ? "" : state;
}

Outcome begin_run(Step& step, const BeginRun& command) {
  if (command.per_ms < once_per_ms_min) return {.error = "A period must be at least 1 second"};
  auto job = find_once_job(step.rows(), command.job);
  if (job) {
    const std::string_view state = run_in_the_way(step.rows(), *job, command);
    if (!state.empty()) return {.created = std::string(state)};
  } else if (has_room_for_job(step.rows())) {
    job = OnceRow{.name = command.job, .due_ms = command.period_ms};
  } else {
    return {.error = "There are " + std::to_string(once_jobs_max) +
                     " jobs already: remove unused ones with `conclave once -forget NAME`"};
  }
  Outcome taken =
      take_lock(step, {.locks = {command.job}, .ttl_ms = command.ttl_ms, .label = command.host});
  if (!taken.done) {
    taken.created = api::run_states::busy;
    return taken;
  }
  job->per_ms = command.per_ms;
  if (job->runs.size() == once_runs_max) job->runs.erase(job->runs.begin());
  job->runs.push_back({.fence = taken.fence,
                       .period_ms = command.period_ms,
                       .host = command.host,
                       .began = step.wall_time()});
  step.put_record(once_key(job->name), *job);
  return taken;
}

/// Idempotent: the first report is recorded, and a repeated one also succeeds.
bool end_run(Step& step, const EndRun& command) {
  release_lock(step, {.lock = command.job, .fence = command.fence, .all = true});
  auto job = find_once_job(step.rows(), command.job);
  if (!job) return false;
  const auto run = std::ranges::find(job->runs, command.fence, &RunRow::fence);
  if (run == job->runs.end()) return false;
  if (run->exit_code) return true;
  run->exit_code = command.exit_code;
  run->ended = step.wall_time();
  if (command.exit_code == 0) job->due_ms = std::max(job->due_ms, run->period_ms + job->per_ms);
  step.put_record(once_key(job->name), *job);
  touch_job(step, job->name);
  return true;
}

}  // namespace

Outcome apply(const BeginRun& command, const ApplyTime& time, Rows& rows, ChangeSet& changes) {
  Step step(rows, time);
  return step.finish(begin_run(step, command), changes);
}

Outcome apply(const EndRun& command, const ApplyTime& time, Rows& rows, ChangeSet& changes) {
  Step step(rows, time);
  Outcome outcome{.done = end_run(step, command)};
  run_removals(step);
  return step.finish(std::move(outcome), changes);
}

Outcome apply(const ForgetRuns& command, const ApplyTime& time, Rows& rows, ChangeSet& changes) {
  Step step(rows, time);
  const bool is_there = step.rows().get(once_key(command.job)).has_value();
  if (is_there) {
    step.erase(once_key(command.job));
    touch_job(step, command.job);
  }
  return step.finish({.done = is_there}, changes);
}

}  // namespace conclave::daemon
