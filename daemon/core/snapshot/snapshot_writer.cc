#include "daemon/core/snapshot/snapshot_writer.h"

#include <utility>

#include "base/core/assert.h"
#include "daemon/core/snapshot/backup_rows.h"
#include "daemon/core/state/state_machine.h"
#include "daemon/core/store/damage.h"

namespace conclave::daemon {

Result<std::unique_ptr<SnapshotWriter>> SnapshotWriter::begin(std::string path,
                                                              GenerationStore::Frozen state,
                                                              std::string configuration) {
  const StateSums sums = state.sums();
  SnapshotHeader header{.applied = state.applied,
                        .feature_level = feature_level(state.snapshot.rows()),
                        .revision = stored_revision(state.snapshot.rows()),
                        .rows = sums.rows,
                        .state_hash = sums.state_hash,
                        .configuration = std::move(configuration)};
  CONCLAVE_TRY_ASSIGN(auto output, SnapshotOutput::begin(std::move(path), std::move(header)));
  return std::unique_ptr<SnapshotWriter>(new SnapshotWriter(std::move(output), std::move(state)));
}

Result<std::unique_ptr<SnapshotWriter>> SnapshotWriter::begin_backup(std::string path,
                                                                     GenerationStore::Frozen state,
                                                                     std::string configuration) {
  count_as_backup(state);
  CONCLAVE_TRY_ASSIGN(auto writer,
                      begin(std::move(path), std::move(state), std::move(configuration)));
  writer->is_backup_ = true;
  return writer;
}

Result<bool> SnapshotWriter::step() {
  CONCLAVE_ASSERT_WHY(id().empty(), "step() called on a finished snapshot");
  bool more = false;
  std::string changed;
  bool is_damaged = false;
  const SkipDamagedRows skipping([&](std::string_view) { is_damaged = true; });
  state_->snapshot.rows().scan(last_key_, [&](std::string_view key, std::string_view row) {
    if (key == last_key_) return true;
    const auto kept = is_backup_ ? backup_row(key, row, changed) : row;
    more = kept && !output_->add(key, *kept);
    last_key_.assign(key);
    return !more;
  });
  if (is_damaged) return fail_damaged_state();
  if (more) {
    CONCLAVE_TRY(output_->write_piece());
    return false;
  }
  state_.reset();
  CONCLAVE_TRY(output_->finish());
  return true;
}

}  // namespace conclave::daemon
