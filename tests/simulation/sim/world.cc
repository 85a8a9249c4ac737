#include "tests/simulation/sim/world.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/assert.h"
#include "tests/simulation/raft_cluster/describe.h"
#include "tests/simulation/sim/etcd_clients.h"
#include "tests/simulation/sim/mutant.h"
#include "tests/simulation/sim/zookeeper/client.h"

namespace conclave::sim {
namespace {

constexpr std::size_t spares = 2;
constexpr std::size_t servers_max = 5 + spares + copies_max;
/// Thirty times what a run takes.
constexpr std::uint64_t events_max = 1'000'000;

/// Small limits, so that all of them are reached.
raft::Options sim_options(Rng& rng, bool knows_sick_disks) {
  raft::Options options;
  options.disk_window_ticks = 50;
  if (knows_sick_disks) options.election_timeout_ticks_max = 15;  // As in raft_options().
  if (!knows_sick_disks) options.late_write_ticks = options.stuck_ticks = UINT32_MAX;
  options.tick_ms = rng.chance(1, 4) ? 50 : 100;
  options.append_bytes_max = 600;
  options.inflight_messages_max = 4;
  options.inflight_bytes_max = 1500;
  options.uncommitted_bytes_max = 8 << 10;
  options.apply_bytes_max = 800;
  options.snapshot_chunk_bytes = 8 << 10;
  options.trailing_entries = rng.below(10);
  options.retained_bytes_max = 8 << 10;
  options.applied_bytes_max = options.trailing_entries % 2 == 0 ? 0 : 1 << 10;
  options.transfer_bytes_max = 16 << 10;
  options.promote_lag_entries_max = 10;
  return options;
}

}  // namespace

World::World(std::uint64_t seed, bool trace, bool knows_sick_disks)
    : trace_(trace),
      rng_(seed),
      observer_(servers_max),
      truth_(timeline_),
      network_(timeline_, rng_),
      outside_{timeline_, rng_, network_, observer_, truth_, coverage_, trace, {}, {}, {}, {}, {}},
      options_(sim_options(rng_, knows_sick_disks)),
      public_{timeline_, rng_, truth_, observer_, coverage_, servers_} {
  outside_.knows_sick_disks = knows_sick_disks;
  network_.deliver = [this](const Process& from, std::size_t to, raft::Message message) {
    deliver(from, to, std::move(message));
  };
  outside_.server = [this](std::size_t number) -> SimServer& {
    const std::size_t first = servers_.size();
    return number < first ? *servers_[number] : *copies_.at(number - first);
  };
  outside_.locate = [this](const raft::AddressBook& book, const raft::NodeId& id) {
    return locate(book, id);
  };
  outside_.elected = [this](SimServer& server) { elected(server); };
  outside_.applied = [this](const SimServer& server) { note_applied(server); };
  outside_.lives_without = [this](const SimServer& server) { return lives_without(server); };
  outside_.quorum_holds = [this](const raft::Configuration& configuration, raft::Index index,
                                 raft::Term term) {
    return quorum_holds(configuration, index, term);
  };
  const std::size_t members = rng_.chance(1, 2) ? 3 : 5;
  raft::Configuration first;
  for (std::size_t i = 0; i < members; ++i) {
    const std::string name(1, static_cast<char>('a' + i));
    first.servers.push_back({raft::NodeId{name}, {1}, name + ":8300", raft::Suffrage::voter});
  }
  for (std::size_t i = 0; i < members + spares; ++i) {
    servers_.push_back(std::make_unique<SimServer>(i, outside_, options_,
                                                   i < members ? first : raft::Configuration{}));
  }
  for (int i = 0; i < 8; ++i) {
    clients_.push_back(std::make_unique<KvClient>(public_, fmt::format("kv{}", i)));
  }
  for (int i = 0; i < 3; ++i) {
    clients_.push_back(std::make_unique<LockClient>(public_, fmt::format("lock{}", i)));
  }
  for (int i = 0; i < 2; ++i) {
    clients_.push_back(std::make_unique<WatchClient>(public_, fmt::format("watch{}", i)));
  }
  auto stream = std::make_unique<StreamClient>(public_, "stream");
  stream_ = stream.get();
  clients_.push_back(std::move(stream));
}

World::~World() = default;

void World::begin() {
  for (const auto& server : servers_) server->start();
  timeline_.after(100 * milliseconds, [this] {
    for (const auto& client : clients_) client->act();
  });
  timeline_.after(seconds, [this] { operate(); });
  timeline_.after(seconds, [this] { checkpoints(); });
}

void World::run(const RunLength& length) {
  for (int i = 0; length.with_queues && i < 4; ++i) {
    clients_.push_back(std::make_unique<QueueClient>(public_, fmt::format("queue{}", i)));
    clients_.push_back(std::make_unique<TaskClient>(public_, fmt::format("task{}", i)));
  }
  for (int i = 0; length.with_queues && i < 2; ++i) {
    clients_.push_back(std::make_unique<NumberClient>(public_, fmt::format("number{}", i)));
  }
  for (int i = 0; length.with_etcd && i < 2; ++i) {
    clients_.push_back(std::make_unique<EtcdKeysClient>(public_, fmt::format("etcd{}", i)));
    clients_.push_back(std::make_unique<EtcdLeaseClient>(public_, fmt::format("lease{}", i)));
    clients_.push_back(std::make_unique<EtcdWatchClient>(public_, fmt::format("events{}", i)));
  }
  if (length.with_large_delete)
    clients_.push_back(std::make_unique<EtcdBulkClient>(public_, "bulk"));
  for (int i = 0; length.with_zookeeper && i < 4; ++i) {
    clients_.push_back(std::make_unique<ZooKeeperClient>(public_, fmt::format("zk{}", i)));
  }
  begin();
  timeline_.after(2 * seconds, [this] { schedule_faults(); });
  if (length.shared_cause_at != 0) {
    timeline_.after(length.shared_cause_at, [this] { share_a_cause(); });
  }
  timeline_.run_until(length.fault_time);
  heal();
  timeline_.after(5 * seconds, [this] { close(); });
  converge(length.fault_time + length.quiet_time);
  trace_hash_ = mix(trace_hash_, servers_.front()->disk().store.hash());
}

void World::deliver(const Process& from, std::size_t to, raft::Message message) {
  if (trace_) fmt::print("{:>9} {}\n", timeline_.now(), describe(message));
  trace_hash_ =
      mix(mix(mix(trace_hash_, timeline_.now()), from.number * 16 + to), message.body.index());
  require(timeline_.happened() < events_max, "25: messages breed messages");
  SimServer& receiver = outside_.server(to);
  if (!receiver.runs()) return;
  SimServer& sender = outside_.server(from.number);
  if (gate_.lets_in(from, receiver)) {
    // A copy that reaches its original ends by itself (daemon/cluster/members/cluster_join.cc).
    // Those of run() go on talking all the same, but nobody looks for them.
    const bool is_copy = from.number >= servers_.size();
    if (!is_copy || moves_) receiver.book().prove(sender.id(), from.incarnation, from.address);
    return receiver.receive(std::move(message));
  }
  ++coverage_.copies_refused;
  if (from.number >= servers_.size() || from.boots != sender.disk().boots) return;
  // The copy was heard first. If it was restarted often enough, it counts as the later one.
  require(!copies_.empty(), "17: a server is kept out that is what it says");
  sender.crash();
  start_later(sender, seconds);
}

SimServer* World::at(const std::string& address) {
  for (const auto* group : {&servers_, &copies_}) {
    for (const auto& server : *group) {
      if (server->address() == address) return server.get();
    }
  }
  return nullptr;
}

/// Links try one address after the other. One that is down may have started when a message comes.
std::optional<std::size_t> World::locate(const raft::AddressBook& book, const raft::NodeId& id) {
  std::optional<std::size_t> down;
  std::vector<std::string> addresses = book.addresses_of(id);
  if (is(Mutant::dials_the_record) && book.is_member(id)) addresses = {book.recorded(id, {})};
  for (const std::string& address : addresses) {
    const SimServer* there = at(address);
    if (there == nullptr || there->id() != id) continue;
    if (there->runs()) return there->number();
    if (!down) down = there->number();
  }
  return down;
}

/// The leader of the highest term, as far as known.
SimServer* World::leader() {
  SimServer* found = nullptr;
  for (const auto& server : servers_) {
    if (!server->runs() || server->node().role() != raft::Role::leader) continue;
    if (found == nullptr || server->node().current_term() > found->node().current_term()) {
      found = server.get();
    }
  }
  return found;
}

/// Some are in a hurry: they read, or change the members, before the new leader has committed
/// anything.
void World::elected(SimServer& server) {
  server.later(0, [this, &server] {
    const raft::Index before = observer_.max_commit();
    server.host().request_read([before](Result<raft::Index> index) {
      require(!index || *index >= before, "19: a read index before what was committed");
    });
    if (!quiet_ && rng_.chance(1, 4)) change_several(server);
  });
}

void World::checkpoints() {
  for (const auto& server : servers_) {
    if (rng_.chance(1, 2)) server->checkpoint();
  }
  timeline_.after(rng_.below(2 * seconds), [this] { checkpoints(); });
}

/// What a disk held before it was wiped is not known here: it may have acknowledged the entry.
bool World::quorum_holds(const raft::Configuration& configuration, raft::Index index,
                         raft::Term term) const {
  return has_quorum(configuration, [&](const raft::NodeId& id) {
    const SimServer& server = *servers_[Network::number_of(id)];
    const bool lost =
        server.disk().damaged || find_member(configuration, id, server.incarnation()) == nullptr;
    return lost || index <= server.disk().forgot_through || server.disk().holds(index, term);
  });
}

bool World::has_enough(const raft::Configuration& configuration, const SimServer* without) const {
  return has_quorum(configuration, [&](const raft::NodeId& id) {
    const SimServer& server = *servers_[Network::number_of(id)];
    // Once a verification has begun, a server that differs may discard its state at any time.
    if (without != nullptr && server.applies_differently() && !digests_.empty()) return false;
    return &server != without && !server.disk().damaged &&
           find_member(configuration, id, server.incarnation()) != nullptr;
  });
}

std::uint64_t World::truncations() const {
  std::uint64_t sum = 0;
  for (const auto& server : servers_) sum += server->disk().truncations;
  return sum;
}

}  // namespace conclave::sim
