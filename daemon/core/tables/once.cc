#include "daemon/core/tables/once.h"

#include "daemon/core/tables/key.h"
#include "daemon/core/tables/locks.h"
#include "daemon/core/tables/row.h"

namespace conclave::daemon {

std::string once_key(std::string_view job) {
  std::string key = table_key(Table::once_jobs);
  append_tail(key, job, tail_bytes_max);
  return key;
}

std::optional<OnceRow> find_once_job(const ReadRows& rows, std::string_view job) {
  return read_row<OnceRow>(rows, once_key(job));
}

void visit_once_jobs(const ReadRows& rows, FunctionRef<bool(const OnceRow&)> visit) {
  visit_rows<OnceRow>(rows, table_key(Table::once_jobs), visit);
}

JobOwners count_job_owners(const ReadRows& rows) {
  JobOwners owners;
  visit_once_jobs(rows, [&](const OnceRow& job) {
    ++owners.share.used;
    if (++owners.jobs[job.client] > owners.share.largest) {
      ++owners.share.largest;
      owners.largest = job.client;
    }
    return true;
  });
  return owners;
}

std::string_view state_of(const ReadRows& rows, const OnceRow& job, const RunRow& run) {
  using namespace api::run_states;
  if (run.exit_code) return *run.exit_code == 0 ? succeeded : failed;
  return find_holder(rows, job.name, run.fence) ? running : lost;
}

}  // namespace conclave::daemon
