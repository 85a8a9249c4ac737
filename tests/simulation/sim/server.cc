#include "tests/simulation/sim/server.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/core/assert.h"
#include "tests/simulation/raft_cluster/describe.h"
#include "tests/simulation/sim/mutant.h"
#include "tests/simulation/sim/replica.h"

namespace conclave::sim {

using raft::Index;
using raft::Term;

namespace {

/// ReplicaOptions::share_commit_delay
constexpr SimTime share_commit_delay = 2 * milliseconds;

}  // namespace

SimServer::SimServer(std::size_t number, Outside& outside, const raft::Options& options,
                     const raft::Configuration& first)
    : number_(number),
      outside_(outside),
      options_(options),
      clock_rate_(outside.rng.between(980, 1020)) {
  disk_.id = raft::NodeId{std::string(1, static_cast<char>('a' + number))};
  address_ = disk_.id.value + ":8300";
  disk_.incarnation[0] = 1;
  if (first.servers.empty()) return;
  disk_.log.hard_state.current_term = Term{1};
  disk_.log.entries = {first_entry(first)};
  disk_.log.commit = Index{1};
}

SimServer::SimServer(std::size_t number, const SimServer& original)
    : number_(number),
      outside_(original.outside_),
      options_(original.options_),
      disk_(original.disk_),
      address_(fmt::format("copy-{}", number)),
      clock_rate_(original.clock_rate_) {
  disk_.is_copy = true;
  disk_.crash(outside_.rng);
}

SimServer::~SimServer() = default;

void SimServer::later(SimTime delay, Action what) {
  outside_.timeline.after(delay, [this, life = life_, what = std::move(what)]() mutable {
    run_or_wait(life, std::move(what));
  });
}

void SimServer::handle(Action what) {
  if (runs()) run_or_wait(life_, std::move(what));
}

void SimServer::say(std::string_view what) const {
  if (!outside_.trace) return;
  fmt::print("{:>9} {} ({}) {}", outside_.timeline.now(), id().value, number_, what);
  if (runs()) {
    const raft::Node& n = node();
    fmt::print(": role {} term {} log {}..{} {}", static_cast<int>(n.role()),
               n.current_term().value, n.first_index().value, n.last_index().value,
               describe(n.configuration()));
  }
  fmt::print("\n");
}

void SimServer::run_or_wait(std::uint64_t life, Action what) {
  if (life != life_) return;
  if (paused()) {
    outside_.timeline.at(paused_until_, [this, life, what = std::move(what)]() mutable {
      run_or_wait(life, std::move(what));
    });
    return;
  }
  const raft::Index configured = runs() ? node().configuration_index() : raft::Index{};
  const raft::Role role = runs() ? node().role() : raft::Role::follower;
  what();
  if (host_ == nullptr) return;
  if (node().configuration_index() != configured || node().role() != role) say("is");
  outside_.observer.look_at(number_, node(), disk_, pending_.has_value());
  if (has_lease()) {
    require(outside_.observer.last_led() <= node().current_term(),
            "20: a lease lasts while a successor leads");
  }
}

void SimServer::start() {
  CONCLAVE_ASSERT(!runs());
  if (outside_.timeline.now() < unreadable_until_) {
    if (!is(Mutant::gives_up_unasked) && !outside_.lives_without(*this)) {
      outside_.timeline.after(100 * milliseconds, [this] {
        if (!runs()) start();
      });
      return;
    }
    unreadable_until_ = 0;
    become_another();
  }
  if (disk_.damaged && !is(Mutant::truncates_damage)) become_another();
  outside_.observer.restarted(number_);
  raft::InitialState initial = disk_.recover();
  if (outside_.has_run_ids) initial.run_id = outside_.rng.next();
  raft::Node node(disk_.id, options_, std::move(initial), Rng(outside_.rng.next()));
  host_ = std::make_unique<raft::Host>(std::move(node), *this, *this, *this, this);
  replica_ = std::make_unique<SimReplica>(*this);
  host_->allow_claims(outside_.has_claims);
  host_->start();
  say("starts");
  outside_.observer.look_at(number_, this->node(), disk_, pending_.has_value());
  later(outside_.rng.below(options_.tick_ms * milliseconds), [this] { tick(); });
}

/// What was being written is on the disk or not: a batch is torn and cut off, or complete.
void SimServer::crash() {
  if (!runs()) return;
  ++outside_.coverage.crashes;
  outside_.observer.stopped(number_);
  say("crashes");
  if (pending_) {
    if (outside_.rng.chance(1, 2)) {
      disk_.persist(*pending_, outside_.observer);
    } else {
      ++outside_.coverage.torn_writes;
    }
  }
  disk_.crash(outside_.rng);
  ++life_;
  book_ = raft::AddressBook(servers_known_max);
  share_scheduled_ = false;
  replica_.reset();
  host_.reset();
  pending_.reset();
  doom_ = nullptr;
  made_.clear();
  paused_until_ = 0;
}

void SimServer::wipe() {
  crash();
  ++outside_.coverage.wipes;
  say("is wiped");
  become_another();
}

void SimServer::become_another() {
  const raft::NodeId id = disk_.id;
  raft::Incarnation incarnation = disk_.incarnation;
  ++incarnation[0];
  disk_ = SimDisk{};
  disk_.id = id;
  disk_.incarnation = incarnation;
}

void SimServer::damage() {
  crash();
  if (!disk_.damage(outside_.rng)) return;
  outside_.observer.damaged({disk_.id, disk_.incarnation});
  ++outside_.coverage.damages;
  say("is damaged");
}

void SimServer::forget(SimDisk earlier, bool is_noticed) {
  crash();
  earlier.crash(outside_.rng);
  earlier.boots = disk_.boots;
  earlier.forgot_through = std::max(disk_.forgot_through, disk_.last_index());
  earlier.is_in_doubt = earlier.is_in_doubt || is_noticed;
  disk_ = std::move(earlier);
  outside_.observer.forgot({disk_.id, disk_.incarnation});
  say("forgets");
}

void SimServer::cannot_read_until(SimTime time) {
  crash();
  unreadable_until_ = time;
  say("cannot read its data");
}

bool SimServer::applies_differently() const {
  return is(Mutant::apply_differs) && id().value == "b" && incarnation()[0] == 1;
}

void SimServer::crash_in_next_write(Action then) {
  if (runs()) doom_ = std::move(then);
}

void SimServer::pause(SimTime length) {
  ++outside_.coverage.pauses;
  paused_until_ = outside_.timeline.now() + length;
}

void SimServer::slow_disk(SimTime length) {
  ++outside_.coverage.slow_disks;
  slow_until_ = outside_.timeline.now() + length;
}

DiskFault SimServer::disk_fault() const {
  return outside_.timeline.now() < disk_fault_.until ? disk_fault_ : DiskFault{};
}

Nanos SimServer::boot_now() const {
  return Nanos{static_cast<std::int64_t>(outside_.timeline.now() * clock_rate_ + 1)};
}

Nanos SimServer::wall_now() const {
  return Nanos{static_cast<std::int64_t>(outside_.timeline.now() * 1000)} +
         std::chrono::seconds(1'700'000'000 + wall_offset_s_);
}

bool SimServer::has_lease() const { return replica_->has_lease(); }

void SimServer::tick() {
  raft::DiskSpace space = raft::DiskSpace::enough;
  if (const DiskFault fault = disk_fault(); fault.kind == DiskFault::Kind::fills) {
    space =
        outside_.timeline.now() < fault.full_from ? raft::DiskSpace::low : raft::DiskSpace::none;
  }
  host_->set_disk_space(space);
  const bool was_transferring = !node().transfer_target().value.empty();
  replica_->ticks();
  host_->tick();
  if (!was_transferring && !node().transfer_target().value.empty()) ++outside_.coverage.hand_overs;
  replica_->ticked();
  later(options_.tick_ms * milliseconds * 1000 / clock_rate_, [this] { tick(); });
}

void SimServer::receive(raft::Message message) {
  handle([this, message = std::move(message)]() mutable { host_->receive(std::move(message)); });
}

/// Not before the state it copies is the oldest that a crash could leave behind.
void SimServer::checkpoint() {
  if (!answers() || disk_.store.checkpoints()) return;
  if (disk_.store.applied().index <= disk_.store.durable().index) return;
  if (disk_.store.applied().index > node().durable_index()) return;  // As DiskWatch does.
  disk_.store.begin_checkpoint();
  const SimTime sickness = disk_fault().kind == DiskFault::Kind::none ? 0 : disk_delay();
  later(sickness + outside_.rng.below(50 * milliseconds), [this] {
    if (!disk_.store.checkpoints()) return;  // A snapshot was installed meanwhile.
    disk_.store.end_checkpoint();
    host_->checkpointed(disk_.store.durable().index);
  });
}

std::size_t SimServer::apply(std::span<const raft::Entry> entries) {
  if (entries.back().index > node().durable_index()) ++outside_.coverage.applies_ahead;
  replica_->apply(entries);
  return entries.size();
}

void SimServer::leadership_changed(raft::Role role, Term, const raft::NodeId&) {
  replica_->leadership_changed();
  if (role == raft::Role::leader) outside_.elected(*this);
}

/// As daemon/server/consensus.cc does it for the links.
void SimServer::configuration_changed(const raft::Configuration& configuration) {
  std::vector<raft::PeerAddress> members;
  for (const auto* servers : {&configuration.servers, &configuration.outgoing}) {
    for (const raft::Server& server : *servers) {
      members.push_back({server.id, server.address, server.incarnation});
    }
  }
  book_.set_members(members);
}

void SimServer::ready_for_proposal() { replica_->ready_for_proposal(); }

void SimServer::commit_unshared() {
  if (std::exchange(share_scheduled_, true)) return;
  later(share_commit_delay, [this] {
    share_scheduled_ = false;
    host_->share_commit();
  });
}

}  // namespace conclave::sim
