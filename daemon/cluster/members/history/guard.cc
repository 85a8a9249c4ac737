#include "daemon/cluster/members/history/guard.h"

#include <algorithm>
#include <utility>

#include "base/core/epoch.h"
#include "base/core/host_port.h"
#include "base/run/blocking/detached_call.h"
#include "base/run/log.h"
#include "base/run/run_on.h"
#include "raft/core/configuration.h"

namespace conclave::daemon {
namespace {

constexpr Nanos waiting_look_period = std::chrono::seconds(3);
constexpr Nanos serving_look_period = std::chrono::seconds(10);
/// HistoryNote::is_forced ends after this long without a rival.
constexpr Nanos override_lifetime = std::chrono::minutes(1);

DetachedCall uptime_call() { return {"the file raft/uptime", std::chrono::seconds(2)}; }

bool has_server_at(const raft::Configuration& configuration, const std::string& address) {
  return std::ranges::count(configuration.servers, address, &raft::Server::address) > 0;
}

}  // namespace

HistoryGuard::HistoryGuard(MembershipParts& parts,
                           std::function<std::set<std::string>()> join_addresses)
    : parts_(parts), join_addresses_(std::move(join_addresses)) {
  if (!parts.callbacks.look_at) return;
  job_ = &parts.jobs.add({.name = "other_histories",
                          .period = serving_look_period,
                          .log_as = "server",
                          .end = [this] { save_uptime_at_stop(); },
                          .run = [this](JobRun) { return run(); }});
}

Result<void> HistoryGuard::start() {
  if (job_ == nullptr) return {};
  const bool is_forced = parts_.options.allows_split_brain;
  if (is_forced) {
    log_warn("server",
             "-allow-split-brain: this server serves even if its cluster runs elsewhere, so a lock "
             "can have two holders. Remove the flag after this start");
  }
  if (!parts_.card().is_initialised()) return {};
  uptime_ = saved_uptime_ = read_uptime(parts_.options.raft_directory);
  rival_seen_ = parts_.clock.boot_now();
  CONCLAVE_TRY_ASSIGN(const auto stored, read_history_note(parts_.options.raft_directory));
  if (!stored) return {};
  note_ = *stored;
  if (note_.abandoned.empty() && note_.began_at != Nanos{}) return {};
  if (is_forced) {
    // The history counts as new, so the one that it gave way to loses its lead.
    uptime_ = {};
    CONCLAVE_TRY(write_uptime(parts_.options.raft_directory, uptime_));
    return store({.former_servers = note_.former_servers, .began_at = parts_.clock.wall_now()});
  }
  stage_ = ClusterHistory::Stage::proposed;
  return note_.abandoned.empty() ? Result<void>() : abandon(note_.abandoned);
}

void HistoryGuard::tick() {
  const LeaderInfo leader = parts_.replica.leader();
  if (job_ == nullptr || (!leader.is_leader && leader.leader_address.empty())) return;
  if (!leader.is_leader) last_other_leader_ = leader.leader_address;
  if (serving_.note_leader(parts_.clock.boot_now(), parts_.clock.wall_now())) {
    lacks_uptime_ = true;
    job_->wake();
  }
  uptime_.add(serving_.span);
}

std::string HistoryGuard::obstacle() const {
  return holds_back() || !parts_.card().is_initialised() ? obstacle_ : "";
}

std::vector<std::string> HistoryGuard::servers_left_behind() const {
  if (stage_ != ClusterHistory::Stage::abandoned) return {};
  return note_.former_servers;
}

std::unexpected<Error> HistoryGuard::refusal() const {
  return fail(ErrorCode::unavailable,
              parts_.card().node.node + " serves nothing: " +
                  (obstacle_.empty() ? "it still looks for a living cluster" : obstacle_));
}

std::vector<ForeignServer> HistoryGuard::rivals() const {
  std::vector<ForeignServer> all = rivals_;
  for (const ForeignServer& one : refusing_) {
    if (!has_server_at(parts_.raft.configuration(), one.address)) all.push_back(one);
  }
  return all;
}

void HistoryGuard::note_refusals(const std::vector<Sighting>& sightings) {
  refusing_.clear();
  for (const Sighting& one : sightings) {
    if (one.kind != Sighting::Kind::refusal || one.is_transient ||
        std::ranges::count(note_.former_servers, one.where) == 0)
      continue;
    refusing_.push_back(
        {one.where,
         "a server from before the rebuild seems to run, and cannot be told to give way: " +
             describe({}, one),
         parts_.clock.wall_now()});
  }
}

ClusterHistory HistoryGuard::own_history() const {
  const NodeInfo& card = parts_.card();
  const LeaderInfo leader = parts_.replica.leader();
  const auto voters = std::ranges::count(parts_.raft.configuration().servers, raft::Suffrage::voter,
                                         &raft::Server::suffrage);
  return {.cluster_id = id_text(card.cluster_id),
          .epoch = card.recovery_epoch,
          .stage = stage_,
          .address = card.rpc_address,
          .voters = holds_back() ? 1 : static_cast<std::uint64_t>(voters),
          .has_leader = leader.is_leader || !leader.leader_address.empty(),
          .is_leader = leader.is_leader,
          .uptime = uptime_};
}

/// The command's override does not cover the same command on other servers.
bool HistoryGuard::is_overridden(const Sighting& one) const {
  return note_.is_forced &&
         recoveries_in(one.history.epoch) < recoveries_in(parts_.card().recovery_epoch);
}

HistoryReport HistoryGuard::answer_inquiry(const std::string& asker) {
  tick();
  const bool has_room = askers_.size() < ForeignServers::callers_max || askers_.contains(asker);
  const bool is_stranger = !asker.empty() && asker != parts_.card().rpc_address &&
                           !has_server_at(parts_.raft.configuration(), asker);
  if (job_ != nullptr && has_room && is_stranger && parts_.card().is_initialised() &&
      askers_.insert_or_assign(asker, parts_.clock.boot_now()).second) {
    job_->wake();
  }
  const ClusterHistory own = own_history();
  return {std::to_underlying(own.stage), own.voters, own.uptime};
}

/// A cluster that was never recovered skips its join list, because its successors call it.
std::vector<std::string> HistoryGuard::places() const {
  const NodeInfo& card = parts_.card();
  std::set<std::string> addresses;
  if (!card.is_initialised() || card.recovery_epoch > 0) addresses = join_addresses_();
  addresses.insert(note_.former_servers.begin(), note_.former_servers.end());
  for (const std::string& address : harmless_) addresses.erase(address);
  for (const ForeignServer& rival : rivals_) addresses.insert(rival.address);
  if (lacks_uptime_ || !rivals_.empty()) {
    for (const raft::Server& server : parts_.raft.configuration().servers)
      addresses.insert(server.address);
  }
  for (const auto& [address, at] : askers_) addresses.insert(address);
  addresses.erase(card.rpc_address);
  addresses.erase(join_host_port(card.node.address, card.serf_port));
  return {addresses.begin(), addresses.end()};
}

bool HistoryGuard::has_places_to_look() const {
  const MembershipOptions& options = parts_.options;
  return job_ != nullptr && !options.allows_split_brain &&
         (options.look_up || options.has_backups || !places().empty());
}

Task<std::vector<Sighting>> HistoryGuard::look() {
  const Nanos oldest = parts_.clock.boot_now() - ForeignServers::caller_lifetime;
  std::erase_if(askers_, [&](const auto& entry) { return entry.second < oldest; });
  std::vector<std::string> addresses = places();
  if (addresses.empty()) co_return std::vector<Sighting>();
  std::vector<Sighting> sightings = co_await parts_.callbacks.look_at(std::move(addresses));
  std::erase_if(sightings, [&](const Sighting& one) {
    return one.history.address == parts_.card().rpc_address;
  });
  co_return sightings;
}

/// A refusal counts while its address is asked and silent, and backups count for good once they
/// have grown. Otherwise a restart or a quiet minute of production would let this server begin.
void HistoryGuard::add_earlier_signs(std::vector<Sighting>& sightings) {
  std::erase_if(lasting_signs_, [&](const auto& entry) {
    return entry.second.kind == Sighting::Kind::refusal &&
           std::ranges::count(sightings, entry.first, &Sighting::where) == 0;
  });
  for (const Sighting& one : sightings) {
    if (one.is_transient) continue;
    const bool has_grown =
        one.kind == Sighting::Kind::backups &&
        backups_seen_.try_emplace(one.where, one.detail).first->second != one.detail;
    if (one.kind == Sighting::Kind::refusal || has_grown) {
      lasting_signs_[one.where] = one;
    } else if (one.kind != Sighting::Kind::silence && one.kind != Sighting::Kind::backups) {
      lasting_signs_.erase(one.where);
    }
  }
  for (auto [where, sign] : lasting_signs_) {
    sign.detail += " (seen earlier; restart this server if that cluster has ended)";
    sightings.push_back(std::move(sign));
  }
}

Task<Verdict> HistoryGuard::judge_beginning() {
  std::vector<Sighting> sightings = co_await look();
  std::erase_if(sightings, [&](const Sighting& one) { return is_overridden(one); });
  if (!note_.is_forced && judge_new_history(own_history(), sightings).may_serve()) {
    const std::vector<Sighting> backups = co_await parts_.callbacks.look_in_backups(note_);
    sightings.insert(sightings.end(), backups.begin(), backups.end());
  }
  add_earlier_signs(sightings);
  co_return judge_new_history(own_history(), sightings);
}

Task<Result<void>> HistoryGuard::check_bootstrap() {
  if (!has_places_to_look()) co_return Result<void>();
  const Verdict verdict = co_await judge_beginning();
  obstacle_ = verdict.reason;
  if (verdict.may_serve()) co_return Result<void>();
  co_return fail(ErrorCode::exists, "not bootstrapping a second cluster: " + verdict.reason);
}

Task<JobResult> HistoryGuard::run() {
  if (stage_ == ClusterHistory::Stage::abandoned) co_return when_woken;
  if (stage_ == ClusterHistory::Stage::proposed) co_return co_await try_to_begin();
  if (!parts_.card().is_initialised()) {
    // This tells `doctor` about a server that is refused, even if no bootstrap is due.
    std::ignore = co_await check_bootstrap();
    co_return waiting_look_period;
  }
  co_await save_uptime();
  const bool knew_rival = !rivals_.empty();
  const Verdict verdict = co_await look_for_rivals();
  if (parts_.jobs.is_stopped()) co_return JobResult();
  if (!rivals_.empty()) rival_seen_ = parts_.clock.boot_now();
  if (note_.is_forced && parts_.clock.boot_now() - rival_seen_ > override_lifetime)
    CONCLAVE_CO_TRY(store({.former_servers = note_.former_servers, .began_at = note_.began_at}));
  if (verdict.may_serve() || parts_.options.allows_split_brain) {
    if (rivals_.empty()) co_return JobResult();
    // Only the next look is sure to include this history's own servers.
    co_return knew_rival ? waiting_look_period : Nanos{};
  }
  const Result<void> stored = abandon(verdict.reason);
  // The process restarts, which ends the connections and watches of all protocols.
  parts_.callbacks.give_up(stored ? "this server gives way to another history of its cluster"
                                  : verdict.reason + ": " + stored.error().message);
  co_return when_woken;
}

Task<JobResult> HistoryGuard::try_to_begin() {
  if (parts_.options.look_up) {
    const FoundServers found = co_await parts_.options.look_up();
    for (const std::string& address : found.addresses) askers_[address] = parts_.clock.boot_now();
  }
  const std::size_t askers_before = askers_.size();
  const Verdict verdict = co_await judge_beginning();
  if (verdict.action == Verdict::Action::abandon) {
    CONCLAVE_CO_TRY(abandon(verdict.reason));
    co_return when_woken;
  }
  if (std::exchange(obstacle_, verdict.reason) != verdict.reason && !verdict.may_serve())
    log_warn("server", "this server waits, because its cluster may be alive: {}", obstacle_);
  if (!verdict.may_serve()) co_return waiting_look_period;
  // Another successor has started during the look, and may have been silent when it was asked.
  if (askers_.size() > askers_before) co_return Nanos{};
  CONCLAVE_CO_TRY(store({.former_servers = note_.former_servers,
                         .is_forced = note_.is_forced,
                         .began_at = parts_.clock.wall_now()}));
  stage_ = ClusterHistory::Stage::begun;
  co_return JobResult();
}

/// Other parts report a sick disk. The next run tries again.
Task<void> HistoryGuard::save_uptime() {
  if (uptime_ == saved_uptime_) co_return;
  const Uptime uptime = uptime_;
  is_saving_ = true;
  const Result<void> written =
      co_await run_detached<void>(&parts_.main, uptime_call(), uptime_writer());
  is_saving_ = false;
  if (written) saved_uptime_ = uptime;
}

void HistoryGuard::save_uptime_at_stop() {
  if (is_saving_ || uptime_ == saved_uptime_) return;
  std::ignore = call_detached<void>(uptime_call(), [] { return true; }, uptime_writer());
}

std::function<Result<void>()> HistoryGuard::uptime_writer() const {
  return std::bind_front(write_uptime, parts_.options.raft_directory, uptime_);
}

/// Returns whether a majority of the voters has answered. One of them has seen each leader.
bool HistoryGuard::merge_uptimes(const std::vector<Sighting>& sightings) {
  const ClusterHistory self = own_history();
  std::set<std::string> answered{self.address};
  for (const Sighting& one : sightings) {
    const ClusterHistory& other = one.history;
    if (one.kind != Sighting::Kind::server || other.cluster_id != self.cluster_id ||
        other.epoch != self.epoch || !has_server_at(parts_.raft.configuration(), other.address)) {
      continue;
    }
    answered.insert(other.address);
    if (other.stage != ClusterHistory::Stage::begun) continue;
    for (const UptimeSpan& span : other.uptime.spans) uptime_.add(span);
  }
  const auto voters =
      std::ranges::count_if(parts_.raft.configuration().servers, [&](const raft::Server& server) {
        return server.suffrage == raft::Suffrage::voter && answered.contains(server.address);
      });
  return std::cmp_greater(2 * voters, self.voters);
}

Task<Verdict> HistoryGuard::look_for_rivals() {
  const raft::Index configured_at = parts_.raft.configuration_index();
  std::vector<Sighting> sightings = co_await look();
  const raft::Configuration configuration = parts_.raft.configuration();
  // The answer of a server that has left meanwhile would look like a rival's.
  if (configured_at != parts_.raft.configuration_index()) co_return Verdict{};
  const bool knows_uptime = merge_uptimes(sightings);
  if (knows_uptime) lacks_uptime_ = false;
  tick();
  note_refusals(sightings);
  rivals_.clear();
  if (!raft::is_voter(configuration, {parts_.card().node.id})) co_return Verdict{};
  ClusterHistory self = own_history();
  const Nanos now = parts_.clock.wall_now();
  // Without a leader, it is judged as if it had just elected one.
  self.uptime.add({now, now});
  std::vector<Sighting> others;
  for (Sighting& one : sightings) {
    const bool is_member =
        one.history.epoch == self.epoch && (has_server_at(configuration, one.history.address) ||
                                            one.history.address == last_other_leader_);
    const bool is_stranger =
        one.kind == Sighting::Kind::other_datacenter ||
        (one.kind == Sighting::Kind::server && one.history.cluster_id != self.cluster_id);
    if (is_member || is_stranger || one.kind == Sighting::Kind::agent) harmless_.insert(one.where);
    if (is_member || !is_rival(self, one)) continue;
    rivals_.push_back({one.history.address, describe(self, one), now});
    if (knows_uptime && !is_overridden(one)) others.push_back(std::move(one));
  }
  co_return judge_running_history(self, others);
}

Task<Result<void>> HistoryGuard::check_confirmation() {
  if (parts_.main.is_here()) return check_confirmation_on_main();
  return run_on(parts_.main, check_confirmation_on_main());
}

Task<Result<void>> HistoryGuard::check_confirmation_on_main() {
  if (job_ == nullptr || parts_.card().recovery_epoch == 0) co_return Result<void>();
  co_await look_for_rivals();
  if (rivals_.empty()) co_return Result<void>();
  co_return fail(ErrorCode::conflict,
                 rivals_.front().reason +
                     ". Stop that cluster first. With -allow-split-brain, this one takes over its "
                     "backups and links, and a lock can have a holder in each");
}

Result<void> HistoryGuard::store(HistoryNote note) {
  CONCLAVE_TRY(write_history_note(parts_.options.raft_directory, note));
  note_ = std::move(note);
  return {};
}

Result<void> HistoryGuard::abandon(const std::string& reason) {
  stage_ = ClusterHistory::Stage::abandoned;
  obstacle_ = "it has given way, since " + reason;
  log_error("server", "this server serves nothing: {}. Run `conclave doctor`", obstacle_);
  if (reason == note_.abandoned) return {};
  std::vector<std::string> servers = note_.former_servers;
  for (const raft::Server& server : parts_.raft.configuration().servers) {
    if (std::ranges::count(servers, server.address) == 0) servers.push_back(server.address);
  }
  return store({.former_servers = std::move(servers), .abandoned = reason});
}

}  // namespace conclave::daemon
