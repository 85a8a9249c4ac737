#pragma once

/// A simulated server: the real Host, Node and state machine, with a simulated disk, network and
/// clock. A crash loses unsynced writes, the disk may be slow, the clock drifts, and the process
/// may pause.

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/core/duration.h"
#include "base/core/rng.h"
#include "raft/host/host.h"
#include "raft/net/address_book.h"
#include "tests/simulation/sim/coverage.h"
#include "tests/simulation/sim/disk.h"
#include "tests/simulation/sim/network.h"
#include "tests/simulation/sim/observer.h"
#include "tests/simulation/sim/timeline.h"
#include "tests/simulation/sim/truth.h"

namespace conclave::sim {

constexpr std::size_t servers_known_max = 64;

class SimReplica;
class SimServer;

struct DiskFault {
  enum class Kind : std::uint8_t { none, hangs, crawls, fills };
  Kind kind = Kind::none;
  SimTime until = 0;
  SimTime crawl = 0;      ///< Each access takes between half of this and all of it.
  SimTime full_from = 0;  ///< Space is low before that time.
};

/// What a server needs of the world.
struct Outside {
  Timeline& timeline;
  Rng& rng;
  Network& network;
  Observer& observer;
  Truth& truth;
  Coverage& coverage;
  const bool trace;
  std::function<SimServer&(std::size_t)> server;
  /// Who is reached as that server at the first of its addresses where it is; nullopt = nobody.
  std::function<std::optional<std::size_t>(const raft::AddressBook&, const raft::NodeId&)> locate;
  /// Somebody was just elected.
  std::function<void(SimServer&)> elected;
  /// Has the cluster a leader whom a majority confirms without that server?
  std::function<bool(const SimServer&)> lives_without;
  /// Do a quorum's disks hold what is acknowledged?
  std::function<bool(const raft::Configuration&, raft::Index, raft::Term)> quorum_holds;
  /// The server has applied an entry.
  std::function<void(const SimServer&)> applied = {};
  /// False: servers neither measure their disks nor report on them, like those of release 0.3.0.
  bool knows_sick_disks = false;
  bool has_disk_hiccups = true;
  bool has_claims = true;    ///< False: as below feature level 10.
  bool has_run_ids = false;  ///< Drawing them would change the runs of known seeds.
};

class SimServer final : public raft::LogPort,
                        public raft::StateMachinePort,
                        public raft::PeersPort,
                        public raft::SnapshotPort {
 public:
  /// With the first configuration: a member from the beginning. Without servers: one that knows
  /// nothing yet.
  SimServer(std::size_t number, Outside& outside, const raft::Options& options,
            const raft::Configuration& first);
  /// A second server on a copy of another's data directory.
  SimServer(std::size_t number, const SimServer& original);
  ~SimServer() override;

  /// With a damaged log: as one whose disk was wiped. With data that it cannot read: the same, but
  /// only if its cluster lives without it (daemon/server/rejoin.h); else it tries again.
  void start();
  void crash();
  /// Crashes; it comes back with an empty disk and another incarnation.
  void wipe();
  /// Crashes; a record in the middle of its log is damaged, if there is one.
  void damage();
  /// Crashes; its disk is `earlier` again. `is_noticed`: the start finds an invalid last batch.
  void forget(SimDisk earlier, bool is_noticed);
  /// From the next start on.
  void move_to(std::string address) { address_ = std::move(address); }
  /// Crashes, and finds its data unreadable until then, though nothing is lost.
  void cannot_read_until(SimTime time);
  /// Crashes while the next write is under way, then calls `then`.
  void crash_in_next_write(Action then);
  void pause(SimTime length);
  void slow_disk(SimTime length);
  /// From now on, in place of the previous one. It outlasts crashes.
  void set_disk_fault(const DiskFault& fault) { disk_fault_ = fault; }
  /// The fault that lasts now; an empty one if there is none.
  DiskFault disk_fault() const;
  void jump_wall_clock(std::int64_t seconds_forth) { wall_offset_s_ += seconds_forth; }

  bool runs() const { return host_ != nullptr; }
  /// Whether this is the faulty server of Mutant::apply_differs, and has not been healed yet.
  bool applies_differently() const;
  bool paused() const { return paused_until_ > outside_.timeline.now(); }
  /// Runs, and is able to do something now.
  bool answers() const { return runs() && !paused(); }
  /// Rises with each crash.
  std::uint64_t life() const { return life_; }
  raft::Host& host() { return *host_; }
  const raft::Node& node() const { return host_->node(); }
  SimReplica& replica() { return *replica_; }
  std::size_t number() const { return number_; }
  const raft::NodeId& id() const { return disk_.id; }
  const raft::Incarnation& incarnation() const { return disk_.incarnation; }
  SimDisk& disk() { return disk_; }
  const SimDisk& disk() const { return disk_; }
  const raft::Options& options() const { return options_; }
  Outside& outside() const { return outside_; }
  const std::string& address() const { return address_; }
  /// Where this server takes the others to be.
  raft::AddressBook& book() { return book_; }
  const raft::AddressBook& book() const { return book_; }

  /// Boot clock and wall clock of this server.
  Nanos boot_now() const;
  Nanos wall_now() const;
  /// True while a lease lasts, by this server's clock.
  bool has_lease() const;
  /// Runs it unless the server has crashed meanwhile; later if the process stands still.
  void later(SimTime delay, Action what);
  /// A message from outside, dealt with as soon as the process runs; nothing if it does not.
  void handle(Action what);
  void receive(raft::Message message);
  /// Begins a checkpoint of what is applied.
  void checkpoint();

  // LogPort
  void write(const raft::HardState* hard_state, std::span<const raft::Entry> entries,
             raft::Index commit, std::function<void()> durable) override;
  void reset(const raft::LogBase& base, const raft::HardState* hard_state,
             std::span<const raft::Entry> entries, raft::Index commit,
             std::function<void()> durable) override;
  void set_doubt(bool is_in_doubt) override { disk_.is_in_doubt = is_in_doubt; }
  void set_split(raft::Index) override {}  // The observer fails the run at a split.
  void release(raft::Index through) override;
  void read(const raft::EntryRange& range, std::uint64_t bytes_max,
            std::function<void(Result<std::vector<raft::Entry>>)> done) override;
  // StateMachinePort
  std::size_t apply(std::span<const raft::Entry> entries) override;
  void leadership_changed(raft::Role role, raft::Term term, const raft::NodeId& leader) override;
  void configuration_changed(const raft::Configuration& configuration) override;
  void lease_dropped() override {}  // Each read asks the node for its lease.
  void ready_for_proposal() override;
  void commit_unshared() override;
  // PeersPort
  void send(std::vector<raft::Message> messages) override;
  // SnapshotPort
  void make(std::function<void(Result<raft::SnapshotMeta>)> made) override;
  void read(const std::string& id, std::uint64_t offset, std::uint64_t bytes_max,
            std::function<void(Result<std::string>)> done) override;
  void release(const std::string& id) override;
  void store(const raft::SnapshotChunk& chunk, std::function<void(Result<void>)> stored) override;
  void install(const raft::SnapshotMeta& snapshot, std::function<void()> installed) override;

 private:
  void run_or_wait(std::uint64_t life, Action what);
  /// When runs are traced.
  void say(std::string_view what) const;
  void tick();
  void start_write(SimDisk::Write write, std::function<void()> durable);
  void become_another();
  SimTime disk_delay();

  const std::size_t number_;
  Outside& outside_;
  const raft::Options options_;
  SimDisk disk_;
  std::string address_;
  std::uint64_t clock_rate_;  ///< Of this server's clock, per thousand.
  std::int64_t wall_offset_s_ = 0;
  SimTime slow_until_ = 0;
  DiskFault disk_fault_;
  SimTime unreadable_until_ = 0;

  // Lost by a crash.
  std::uint64_t life_ = 0;
  raft::AddressBook book_{servers_known_max};
  std::unique_ptr<raft::Host> host_;
  std::unique_ptr<SimReplica> replica_;
  bool share_scheduled_ = false;
  std::optional<SimDisk::Write> pending_;
  Action doom_;  ///< After the crash in the next write; null = none is meant.
  SimTime paused_until_ = 0;
  std::map<std::string, std::string> made_;
};

}  // namespace conclave::sim
