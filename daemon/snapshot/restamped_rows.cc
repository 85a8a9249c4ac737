#include "daemon/snapshot/restamped_rows.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <iterator>

#include "base/run/file.h"
#include "daemon/snapshot/snapshot_files.h"
#include "daemon/snapshot/snapshot_reader.h"
#include "daemon/tables/etcd/keyspace.h"

namespace conclave::daemon {

Result<bool> RestampedRows::next() {
  if (!has_waiting_ && !ended_) CONCLAVE_TRY(advance());
  if (!has_locks_ && (ended_ || waiting_.key > time_key())) add_locks();
  if (basis_.etcd_revision != 0 && !has_etcd_summary_ &&
      (ended_ || waiting_.key >= etcd::summary_key())) {
    add_etcd_summary();
  }
  if (next_present_ < basis_.present.size()) {
    const auto& [key, row] = basis_.present[next_present_];
    if (ended_ || key <= waiting_.key) {
      if (!ended_ && key == waiting_.key) has_waiting_ = false;
      current_ = {key, row};
      next_present_ += 1;
      return true;
    }
  }
  if (ended_) return false;
  current_ = waiting_;
  has_waiting_ = false;
  return true;
}

/// Their deadlines need the restored state's time. All their keys are still to come.
void RestampedRows::add_locks() {
  has_locks_ = true;
  std::ranges::move(revoked_locks(basis_, stamping_.cluster_time_ms(), stamping_.revision()),
                    std::back_inserter(basis_.present));
  std::ranges::sort(basis_.present);
}

void RestampedRows::add_etcd_summary() {
  has_etcd_summary_ = true;
  if (!ended_ && waiting_.key == etcd::summary_key()) return;
  std::pair row(etcd::summary_key(), empty_etcd_summary(basis_, stamping_.revision()));
  const auto place = std::ranges::upper_bound(basis_.present, row);
  basis_.present.insert(place, std::move(row));
}

Result<void> RestampedRows::advance() {
  while (!has_waiting_) {
    CONCLAVE_TRY_ASSIGN(const bool more, snapshot_->next());
    if (!more) {
      ended_ = true;
      if (stamping_.saw_meta()) return {};
      return fail(ErrorCode::corrupt, "the snapshot contains no state");
    }
    CONCLAVE_TRY_ASSIGN(const auto stamped, stamping_.row(snapshot_->key(), snapshot_->row()));
    if (!stamped) continue;
    waiting_ = {snapshot_->key(), *stamped};
    has_waiting_ = true;
  }
  return {};
}

Result<SnapshotHeader> check_restorable(const std::string& path, std::string_view id) {
  CONCLAVE_TRY_ASSIGN(SnapshotReader opened, SnapshotReader::open(path));
  auto reader = std::make_unique<SnapshotReader>(std::move(opened));
  SnapshotReader& file = *reader;
  RestampedRows rows(std::move(reader), {});
  for (;;) {
    CONCLAVE_TRY_ASSIGN(const bool more, rows.next());
    if (!more) break;
  }
  if (file.id() == id) return file.header();
  return fail(ErrorCode::corrupt,
              "the snapshot " + path + " does not match the expected SHA-256 " + std::string(id));
}

Result<void> take_up_restorable(const std::string& directory, const std::string& path,
                                const std::string& id) {
  CONCLAVE_TRY(check_restorable(path, id));
  {
    CONCLAVE_TRY_ASSIGN(const Descriptor file, open_file(path, O_WRONLY));
    if (::fsync(file.get()) != 0) return fail_errno("sync", path, errno);
  }
  return keep_snapshot(directory, path, id);
}

}  // namespace conclave::daemon
