#pragma once

/// What clients do with snapshots: save the state, put another in its place. And the server's half
/// of a restore command.

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "base/core/result.h"
#include "base/run/loop.h"
#include "base/run/seal.h"
#include "daemon/core/replica/replica.h"
#include "daemon/core/replica/restorer.h"
#include "daemon/core/replica/snapshot_transfer.h"
#include "daemon/core/snapshot/snapshots.h"
#include "daemon/core/store/store.h"

namespace conclave::daemon {

class SnapshotService final : public Restorer {
 public:
  /// All references outlive this object. `configuration`: the servers there are; `self`: this one.
  SnapshotService(Loop& main, Snapshots& snapshots, Store& store, Replica& replica,
                  std::function<raft::Configuration()> configuration, raft::NodeId self);

  SnapshotTransfer& transfer() { return transfer_; }
  /// What the secrets of tokens are sealed with. Before start().
  void set_seal(std::shared_ptr<Seal> seal) { seal_ = std::move(seal); }
  /// Which cluster this is: its ID and its recovery epoch. Before start().
  using Identity = std::pair<std::string, std::uint64_t>;
  void set_identity(std::function<Identity()> identity) { identity_ = std::move(identity); }
  /// Whether there is access control. Any loop.
  void set_access_control(bool is_on) { has_access_control_ = is_on; }
  /// nullptr without access control. Any loop.
  std::shared_ptr<Seal> seal() const { return has_access_control_ ? seal_ : nullptr; }

  struct Saved {
    std::string id;           ///< SHA-256 of the file; of a state for Consul another name.
    std::uint64_t index = 0;  ///< Of the last entry in it.
    std::uint64_t term = 0;
    std::uint64_t size = 0;
    std::string path;
    std::shared_ptr<void> hold;  ///< The file stays as long as this.
    Identity cluster = {};
  };
  /// A backup (daemon/core/snapshot/backup_rows.h) of what is applied here when it is called.
  /// Any loop. ErrorCode::too_many while
  /// saves_max of them are being made or sent.
  Task<Result<Saved>> save();
  /// The same as Consul writes it; `index` is the largest in it.
  Task<Result<Saved>> save_for_consul();

  struct Present {
    GenerationStore::Frozen state;
    std::string cluster_id;
  };
  /// What a restore would replace, to be read on the snapshot thread. Any loop.
  Task<std::shared_ptr<const Present>> present();

  /// Where to write an upload, and the thread to do it on; for restore(). Any loop.
  std::string new_path() { return snapshots_.new_path(); }
  const std::string& directory() const { return snapshots_.directory(); }
  Result<void> check_room(std::uint64_t bytes) const { return FileRoom{directory()}.check(bytes); }
  void on_worker(std::function<void()> work) { snapshots_.on_worker(std::move(work)); }
  /// Restores the snapshot in the file at `path`, which becomes this object's: looks at all of it,
  /// stores it on a majority, and proposes the command. Returns when it is carried out. Any loop.
  Task<Result<Outcome>> restore(std::string path, Restore what);

  // Restorer
  void restore(const Restore& what, AppliedPosition position, std::uint64_t cluster_time_ms,
               std::function<void()> done) override;

 private:
  Task<Result<Saved>> save_on_main();
  Task<Result<Saved>> save_for_consul_on_main();
  Task<std::shared_ptr<const Present>> present_on_main();
  Result<Saved> begin_save();
  Task<Result<Outcome>> restore_on_main(std::string path, Restore what);
  Task<void> fetch_and_build(Restore what, AppliedPosition position, std::uint64_t cluster_time_ms,
                             std::function<void()> done);

  static constexpr unsigned saves_max = 8;

  Loop& main_;
  Snapshots& snapshots_;
  Store& store_;
  Replica& replica_;
  const std::function<raft::Configuration()> configuration_;
  SnapshotTransfer transfer_;
  std::shared_ptr<Seal> seal_;
  std::function<Identity()> identity_ = [] { return Identity(); };
  std::atomic<bool> has_access_control_ = false;
  unsigned saves_ = 0;
  bool restoring_ = false;  ///< An upload of a client.
};

}  // namespace conclave::daemon
