#pragma once

/// The body of PUT /v1/snapshot on its way in: taken apart on the snapshot thread while it arrives,
/// the state written to a file. It may be ours or Consul's own (daemon/core/consul_snapshot).

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "api/formats/archive/archive_reader.h"
#include "api/http/message.h"
#include "api/model/restore_plan.h"
#include "base/run/condition.h"
#include "base/run/loop.h"
#include "daemon/core/replica/snapshot_service.h"
#include "daemon/core/request/authorization/restored_access.h"

namespace conclave::daemon {

class SnapshotUpload final : public api::BodySink,
                             public std::enable_shared_from_this<SnapshotUpload> {
 public:
  struct Arrived {
    std::string path;  ///< The caller's, to be restored or removed; "" after a dry run.
    api::RestorePlan plan;
    api::ArchiveMeta meta;
    std::string target_id;  ///< The ID of this cluster.
    bool is_target_empty = false;
    std::uint64_t feature_level = 0;
    RestoreRules rules;
    std::string grace_note;    ///< For the plan, if the restore follows `rules`.
    bool needs_rules = false;  ///< Without them, it would delete keyspaces that it cannot hold.
    std::string id;            ///< SHA-256 of the state, as it was computed here.
    std::uint64_t size = 0;
    /// Of a Consul's snapshot: what of it nothing here uses, how many records of each type.
    std::map<std::string, std::uint64_t> unused;
  };

  /// `loop`: the connection's.
  SnapshotUpload(Loop& loop, SnapshotService& service);
  ~SnapshotUpload() override;

  void take(std::string_view bytes) override;
  bool is_full() const override { return waiting_.size() >= waiting_bytes_max; }
  Task<void> drain() override;
  /// After the last bytes: the file to restore into `target`, or what is wrong with the snapshot.
  /// `grace`: the operator's choice for the grace periods of locks.
  Task<Result<Arrived>> finish(RestoreTarget target, std::optional<Nanos> grace, bool is_dry_run);

 private:
  static constexpr std::size_t waiting_bytes_max = 256 << 10;
  struct Work;
  void hand_over();
  /// Makes a snapshot of ours of one of Consul's.
  Task<Result<void>> convert();
  /// Runs `job` on the snapshot thread.
  Task<Result<void>> on_worker(std::function<Result<void>(Work&)> job);

  Loop& loop_;
  SnapshotService& service_;
  std::shared_ptr<Work> work_;  ///< The snapshot thread's while busy_.
  std::string waiting_;
  bool busy_ = false;
  Condition idle_;
};

}  // namespace conclave::daemon
