#include "daemon/cluster/members/cluster_join.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

#include "api/model/record.h"
#include "base/core/assert.h"
#include "base/core/host_port.h"
#include "base/net/join_batch.h"
#include "base/run/file.h"
#include "base/run/log.h"
#include "base/run/run_together.h"
#include "base/run/sleep.h"
#include "daemon/cluster/members/join_rules.h"
#include "daemon/core/replica/replica.h"
#include "daemon/core/tables/members.h"
#include "raft/core/configuration.h"

namespace conclave::daemon {
namespace {

constexpr Nanos seek_period = std::chrono::seconds(1);
constexpr Nanos announce_period = std::chrono::seconds(1);
/// After this long without a leader, a member contacts the other servers: its address may have
/// changed, or it may have been removed.
constexpr Nanos lonely_after = std::chrono::seconds(5);
constexpr Nanos report_period = std::chrono::minutes(1);
constexpr Nanos listing_max = std::chrono::seconds(10);
constexpr Nanos listing_period = std::chrono::milliseconds(50);
constexpr int hops_max = 3;

std::string joined(const std::vector<std::string>& texts) {
  return fmt::format("{}", fmt::join(texts, "; "));
}

/// A server that was silent for this long no longer counts as found.
constexpr Nanos silent_after = std::chrono::seconds(10);

/// How long a server that may be a copy searches for its original; longer than a restart takes.
constexpr Nanos search_time = std::chrono::seconds(3);
constexpr Nanos search_period = std::chrono::milliseconds(500);
constexpr std::size_t copy_reason_bytes_max = 4096;

/// Maximum number of failures to report, so that a long join list is not repeated in full.
constexpr std::size_t failures_shown_max = 8;

std::string found_text(const Search& search) {
  if (search.wanted < 2 && search.found.empty()) return "no other server found";
  if (search.wanted < 2) return fmt::format("found {}", fmt::join(search.found, ", "));
  std::vector<std::string> names = search.found;
  names.insert(names.begin(), search.self);
  return fmt::format("{} of {} servers found ({})", names.size(),
                     std::max(names.size(), search.wanted), fmt::join(names, ", "));
}

}  // namespace

// The search time begins here, so that it includes the probe of the old address by HostGuard, which
// runs before start() and takes seconds if nothing answers.
ClusterJoin::ClusterJoin(MembershipDependencies& deps)
    : deps_(deps), search_end_(deps.clock.boot_now() + search_time) {}

void ClusterJoin::enter(Phase next) {
  using enum Phase;
  constexpr std::pair<Phase, Phase> allowed[] = {
      {starting, without_log},  {starting, held_back},       {starting, looking_for_twin},
      {starting, taking_part},  {without_log, taking_part},  {held_back, looking_for_twin},
      {held_back, taking_part}, {looking_for_twin, refused}, {looking_for_twin, taking_part}};
  CONCLAVE_ASSERT(std::ranges::count(allowed, std::pair(phase_, next)) == 1);
  phase_ = next;
}

void ClusterJoin::enter(JoinStage next) {
  CONCLAVE_ASSERT(next == JoinStage::idle || next > join_stage_);
  join_stage_ = next;
}

bool ClusterJoin::is_admitted() const {
  const NodeInfo& node_info = deps_.node_info();
  if (!node_info.server) return !announced_to_.empty();
  return node_info.is_initialised() &&
         raft::find_member(deps_.raft.configuration(), {node_info.node.id},
                           id_from(node_info.incarnation)) != nullptr;
}

bool ClusterJoin::knows_leader() const {
  return deps_.replica.leader().is_leader || !deps_.replica.leader().leader_address.empty();
}

void ClusterJoin::tick() {
  if (paused_ || deps_.jobs.is_stopped()) return;
  if (phase_ == Phase::starting || phase_ == Phase::refused || timeline_.holds_back()) return;
  if (phase_ == Phase::held_back) begin_with_log();
  timeline_.tick();
  if (phase_ == Phase::looking_for_twin) return keep_looking_for_twin();
  const Nanos now = deps_.clock.boot_now();
  for (JoinList* list : {&start_join_, &retry_join_}) {
    if (list->state != JoinList::State::waiting || now < list->next_at) continue;
    list->state = JoinList::State::trying;
    deps_.main.spawn("join", run_list(list, list == &start_join_));
  }
  if (dormant_) return;
  if (knows_leader()) leader_seen_ = now;
  const bool has_joined = is_admitted() && now - leader_seen_ < lonely_after;
  if (!has_joined && !seeking_ && now >= next_seek_) {
    next_seek_ = now + seek_period;
    deps_.main.spawn("membership", seek());
  }
  if (!has_joined && deps_.options.look_up && retry_join_.state == JoinList::State::done &&
      now >= retry_join_.next_at) {
    retry_join_.state = JoinList::State::refreshing;
    deps_.main.spawn("join", look_up_again());
  }
  const LeaderInfo leader = deps_.replica.leader();
  if (!has_joined || leader.is_leader || leader.leader_address.empty()) return;
  const std::string to = fmt::format("{} {}", leader.leader_id, leader.term);
  if (to == announced_to_ || join_stage_ == JoinStage::announcing || now < next_announcement_)
    return;
  next_announcement_ = now + announce_period;
  deps_.main.spawn("membership", join_step());
}

Task<void> ClusterJoin::seek() {
  seeking_ = true;
  const bool knows_addresses = !deps_.options.look_up || retry_join_.next_at != Nanos{};
  const Round round = co_await introduce_all(addresses_to_try());
  seeking_ = false;
  has_sought_ = knows_addresses;
  const bool is_first = (deps_.options.bootstraps_if_first || deps_.node_info().bootstrap) &&
                        !deps_.node_info().is_initialised();
  if (round.reached > 0 || deps_.node_info().expect > 1 || is_first) co_await join_step();
  if (knows_leader() || deps_.jobs.is_stopped()) co_return;
  // Log nothing while a snapshot arrives: a leader exists, but its address is in that snapshot.
  const ReadinessFacts facts = readiness_facts(deps_.replica);
  if (!is_receiving_state(facts)) log_search(round);
}

/// Logs the report when it changes, and once a minute.
void ClusterJoin::log_search(const Round& round) {
  forget_silent();
  const NodeInfo& node_info = deps_.node_info();
  const raft::Configuration configuration = deps_.raft.configuration();
  Search search{.self = node_info.node.node,
                .has_cluster = !configuration.servers.empty(),
                .wanted = node_info.expect,
                .found = {},
                .missing = {},
                .failures = round.failures};
  if (search.has_cluster) search.wanted = configuration.servers.size();
  for (const auto& [id, known] : known_) search.found.push_back(known.said.node_info.node.node);
  for (const raft::Server& server : configuration.servers) {
    if (server.id.value == node_info.node.id || known_.contains(server.id.value)) continue;
    search.missing.push_back(
        fmt::format("{} ({})", deps_.names.name_of(server.id.value), server.address));
  }
  std::ranges::sort(search.failures);
  const Nanos now = deps_.clock.boot_now();
  if (now >= next_report_) {
    next_report_ = now + report_period;
    said_.erase("search");
  }
  say("search", describe(search));
}

/// If there is no log yet, joins or bootstraps a cluster. Then announces this node to the leader.
Task<void> ClusterJoin::join_step() {
  // Do not join with a diverged log: this server ignores the leader, so it would soon fail again.
  if (deps_.replica.progress().has_split) co_return;
  if (join_stage_ != JoinStage::idle || paused_ || dormant_ || may_have_twin() ||
      deps_.jobs.is_stopped())
    co_return;
  if (deps_.node_info().server && !deps_.node_info().is_initialised()) {
    enter(JoinStage::finding_cluster);
    co_await find_cluster();
  }
  if (deps_.node_info().is_initialised() || !deps_.node_info().server) {
    enter(JoinStage::announcing);
    if (auto done = co_await announce(); !done) say("announcing", done.error().message);
  }
  enter(JoinStage::idle);
}

Task<void> ClusterJoin::find_cluster() {
  forget_silent();
  const std::vector<NodeInfo> node_infos = heard_servers();
  const NodeInfo* cluster = nullptr;
  for (const NodeInfo& node_info : node_infos) {
    if (!node_info.is_initialised()) continue;
    if (cluster != nullptr && cluster->cluster_id != node_info.cluster_id) {
      say("two clusters",
          fmt::format("{} belongs to cluster {} and {} to cluster {}: this server joins neither; "
                      "list only servers of one cluster as join addresses",
                      cluster->node.node, id_text(cluster->cluster_id), node_info.node.node,
                      id_text(node_info.cluster_id)));
      co_return;
    }
    if (cluster == nullptr || node_info.recovery_epoch >= cluster->recovery_epoch)
      cluster = &node_info;
  }
  if (cluster == nullptr) co_return co_await bootstrap_if_due();
  if (is_committed_by(promise_.accepted, cluster->cluster_id)) {
    // The result can be ignored, because a failure ends the process.
    std::ignore = become_member(log_of(*promise_.accepted));
    co_return;
  }
  if (promise_.accepted) {
    say("promise",
        fmt::format(
            "{} belongs to cluster {}, but this server has agreed to bootstrap cluster {} with {}: "
            "if that one was never bootstrapped, stop this server, remove {} and start it again",
            cluster->node.node, id_text(cluster->cluster_id),
            id_text(promise_.accepted->cluster_id), member_names(*promise_.accepted),
            deps_.options.promise_path));
    co_return;
  }
  log_info("server", "joining cluster {} of {}", id_text(cluster->cluster_id), cluster->node.node);
  // The result can be ignored, because a failure ends the process.
  std::ignore = become_member({.cluster_id = id_from(cluster->cluster_id),
                               .incarnation = promise_.incarnation,
                               .recovery_epoch = cluster->recovery_epoch,
                               .first = std::nullopt});
}

Task<Result<void>> ClusterJoin::announce() {
  const LeaderInfo leader = deps_.replica.leader();
  if (leader.is_leader) co_return Result<void>();
  forget_silent();
  std::vector<std::string> addresses;
  if (!leader.leader_address.empty()) addresses.push_back(leader.leader_address);
  for (const auto& [id, known] : known_) {
    if (!known.said.node_info.is_initialised()) continue;
    const std::string& named = known.said.leader_address;
    addresses.push_back(named.empty() ? known.said.node_info.rpc_address : named);
  }
  Result<void> done = fail(ErrorCode::no_leader, "no server of the cluster can be reached");
  for (const std::string& address : addresses) {
    done = co_await ask_at(address);
    if (done) break;
    if (done.error().code == ErrorCode::denied) {
      deps_.refused.note(deps_.node_info().node.node, done.error().message, deps_.clock.boot_now());
    }
  }
  if (!done) co_return done;
  announced_to_ = fmt::format("{} {}", leader.leader_id, leader.term);
  said_.erase("announcing");
  deps_.wants_in = false;
  if (!deps_.options.left_path.empty()) done = remove_file(deps_.options.left_path);
  co_return done;
}

Task<Result<void>> ClusterJoin::ask_at(std::string address) {
  JoinRequest request{.node_info = deps_.node_info()};
  // Starting a node that never was a member is itself a request to join.
  request.wants_in = deps_.wants_in || deps_.raft.configuration().servers.empty();
  for (int hop = 0; hop < hops_max; ++hop) {
    const auto reply =
        co_await api::ask(deps_.rpc, address, join_rpc, request, 2 * membership_call_timeout);
    if (!reply) co_return fail("joining at " + address, reply.error());
    if (reply->leader_address.empty()) co_return Result<void>();
    address = reply->leader_address;
  }
  co_return fail(ErrorCode::no_leader, "the servers do not agree on a leader");
}

Task<ClusterJoin::Round> ClusterJoin::try_list(JoinList* list, bool once) {
  FoundServers found;
  if (!once && deps_.options.look_up) found = co_await deps_.options.look_up();
  if (!found.addresses.empty()) list->found = found.addresses;
  std::vector<std::string> addresses = list->addresses;
  addresses.insert(addresses.end(), list->found.begin(), list->found.end());
  // Stop at the first batch with an answer. seek() tries the rest of the list later, if necessary.
  Round round;
  while (!addresses.empty() && round.reached == 0 && !deps_.jobs.is_stopped()) {
    std::vector<std::string> batch = take_join_batch(addresses);
    log_info("agent", "(LAN) joining: lan_addresses=[{}]", fmt::join(batch, ", "));
    Round next = co_await introduce_all(std::move(batch));
    next.own += round.own;
    if (next.failures.empty()) next.failures = std::move(round.failures);
    round = std::move(next);
  }
  round.failures.insert(round.failures.begin(), found.failures.begin(), found.failures.end());
  list->next_at = deps_.clock.boot_now() + deps_.options.retry_interval;
  co_return round;
}

/// Retries the join list, because other servers may have started late or changed their addresses.
Task<void> ClusterJoin::look_up_again() {
  const Round round = co_await try_list(&retry_join_, false);
  retry_join_.state = JoinList::State::done;
  if (round.reached == 0 && !round.failures.empty()) say("lookup", joined(round.failures));
}

Task<void> ClusterJoin::run_list(JoinList* list, bool once) {
  log_info("agent", "{}", once ? "Joining cluster..." : "Joining cluster...: cluster=LAN");
  const Round round = co_await try_list(list, once);
  const bool only_own = round.own > 0 && round.failures.empty();
  if (round.reached > 0 || only_own) {
    list->state = JoinList::State::done;
    log_info("agent",
             "Join cluster completed. Synced with initial agents: cluster=LAN "
             "num_agents={}",
             round.reached + round.own);
    co_await join_step();
    co_return;
  }
  const std::string why = joined(round.failures);
  if (once) {
    list->state = JoinList::State::done;
    log_error("agent", "Error joining the cluster: {}", why);
    deps_.callbacks.give_up("Error joining the cluster: " + why);
    co_return;
  }
  ++list->failures;
  if (deps_.options.retry_max > 0 && list->failures > deps_.options.retry_max) {
    list->state = JoinList::State::done;
    log_error("agent", "max join retry exhausted, exiting: {}", why);
    deps_.callbacks.give_up("max join retry exhausted, exiting: " + why);
    co_return;
  }
  list->state = JoinList::State::waiting;
  log_warn("agent", "Join cluster failed, will retry: cluster=LAN retry_interval={} error={}",
           format_duration(deps_.options.retry_interval), why);
}

Task<Result<void>> ClusterJoin::join(std::string address) {
  deps_.main.assert_here();
  CONCLAVE_CO_TRY_ASSIGN(auto target, join_address(address, deps_.node_info().serf_port));
  if (timeline_.holds_back()) co_return timeline_.refusal();
  dormant_ = false;
  const bool is_refused = said_.contains("announcing");
  deps_.wants_in = deps_.wants_in || is_refused || !is_admitted() || !knows_leader();
  CONCLAVE_CO_TRY_ASSIGN(const auto said, co_await introduce(target));
  if (said.node_info.node.id == deps_.node_info().node.id) co_return Result<void>();
  told_.insert(target);
  if (!said.node_info.is_initialised() && !deps_.node_info().is_initialised()) {
    co_await join_step();
    co_return Result<void>();
  }
  co_return co_await await_listing(target);
}

/// Waits until the node at `address` has applied the join, and so lists this node as alive.
Task<Result<void>> ClusterJoin::await_listing(std::string address) {
  const Nanos deadline = deps_.clock.boot_now() + listing_max;
  while (true) {
    co_await join_step();
    CONCLAVE_CO_TRY_ASSIGN(const auto said, co_await introduce(address));
    if (said.lists_you_alive) co_return Result<void>();
    if (deps_.clock.boot_now() >= deadline || deps_.jobs.is_stopped()) break;
    co_await sleep_for(deps_.main, listing_period);
  }
  const auto why = said_.find("announcing");
  co_return fail(ErrorCode::unavailable,
                 address + " does not list this node yet" +
                     (why == said_.end() || why->second.empty() ? "" : ": " + why->second));
}

// Nodes introduce themselves to each other, and name the servers that they know.

Introduction ClusterJoin::own_introduction() const {
  Introduction own{.node_info = deps_.node_info(),
                   .leader_address = deps_.replica.leader().leader_address};
  for (const raft::Server& server : deps_.raft.configuration().servers) {
    own.servers.push_back(server.address);
  }
  for (const auto& [id, known] : known_) own.servers.push_back(known.said.node_info.rpc_address);
  std::ranges::sort(own.servers);
  own.servers.erase(std::ranges::unique(own.servers).begin(), own.servers.end());
  if (own.servers.size() > Introduction::servers_max) own.servers.resize(Introduction::servers_max);
  return own;
}

Task<Result<Introduction>> ClusterJoin::introduce(std::string address) {
  auto said = co_await api::ask(deps_.rpc, address, introduce_rpc, own_introduction());
  if (!said) co_return fail(address, said.error());
  if (auto noted = note(*said); !noted) co_return fail(address, noted.error());
  if (!deps_.node_info().is_initialised() && join_addresses().contains(address)) {
    answered_[address] = deps_.clock.boot_now();
  }
  co_return std::move(*said);
}

Task<ClusterJoin::Round> ClusterJoin::introduce_all(std::vector<std::string> addresses) {
  std::vector<Task<Result<Introduction>>> introductions;
  for (std::string& address : addresses) introductions.push_back(introduce(std::move(address)));
  const auto answers = co_await run_together(&deps_.main, "introduction", std::move(introductions));
  Round round;
  for (const Result<Introduction>& said : answers) {
    if (!said) {
      if (said.error().code == ErrorCode::exists) round.twin = said.error().message;
      round.failures.push_back(said.error().message);
    } else if (said->node_info.node.id == deps_.node_info().node.id) {
      ++round.own;
    } else {
      ++round.reached;
    }
  }
  co_return round;
}

/// Fails if the other node does not belong to this cluster.
Result<void> ClusterJoin::note(const Introduction& said) {
  const NodeInfo& node_info = said.node_info;
  if (node_info.node.id == deps_.node_info().node.id) {
    if (node_info.rpc_address == deps_.node_info().rpc_address) return {};
    if (phase_ != Phase::taking_part) {
      return fail(ErrorCode::unavailable,
                  fmt::format("two processes run as server {} ({}), at {} and at {}, and neither "
                              "has joined yet: start one of them with an empty data directory",
                              deps_.node_info().node.node, node_info.node.id,
                              deps_.node_info().rpc_address, node_info.rpc_address));
    }
    return fail(
        ErrorCode::exists,
        fmt::format(
            "two processes run as server {} ({}): the one at {} is the original; the one at {} "
            "runs on a copy of its data directory: restart the copy with an empty data directory",
            deps_.node_info().node.node, node_info.node.id, deps_.node_info().rpc_address,
            node_info.rpc_address));
  }
  if (auto twin = name_conflict(deps_.node_info(), node_info))
    say("name of " + node_info.node.id, *twin);
  CONCLAVE_TRY(check_same_cluster(deps_.node_info(), node_info));
  for (const std::string& address : said.servers) {
    if (told_.size() < known_max && address != deps_.node_info().rpc_address) told_.insert(address);
  }
  if (!node_info.server) return {};
  if (const auto conflict = expectation_conflict(deps_.node_info(), node_info)) {
    say("expectation of " + node_info.node.id, *conflict);
  }
  std::erase_if(known_, [&](const auto& entry) {
    return entry.second.said.node_info.rpc_address == node_info.rpc_address &&
           entry.first != node_info.node.id;
  });
  if (known_.size() >= known_max && !known_.contains(node_info.node.id)) return {};
  if (!known_.contains(node_info.node.id)) last_found_ = deps_.clock.boot_now();
  known_[node_info.node.id] = {said, deps_.clock.boot_now()};
  deps_.names.meet(node_info.node.id, node_info.node.node);
  notify_links(node_info);
  return {};
}

Task<Result<std::string>> ClusterJoin::on_introduce(std::string body, bool may_serve) {
  deps_.main.assert_here();
  CONCLAVE_CO_TRY_ASSIGN(auto said, api::decode_record<Introduction>(body));
  if (said.node_info.node.id.empty()) {
    Introduction own = own_introduction();
    if (deps_.replica.leader().is_leader) own.leader_address = own.node_info.rpc_address;
    if (own.servers.empty()) own.servers = timeline_.servers_left_behind();
    own.timeline = timeline_.answer_inquiry(may_serve ? said.node_info.rpc_address : "");
    co_return api::encode_record(own);
  }
  if (timeline_.holds_back()) co_return timeline_.refusal();
  if (auto noted = note(said); !noted) {
    say("introduction of " + said.node_info.node.id, noted.error().message);
    co_return std::unexpected(noted.error());
  }
  Introduction own = own_introduction();
  own.lists_you_alive = lists_alive(said.node_info);
  if (!is_admitted() && !paused_) deps_.main.spawn("membership", join_step());
  co_return api::encode_record(own);
}

bool ClusterJoin::lists_alive(const NodeInfo& node_info) {
  const auto member = find_member(deps_.reader.open().rows(), node_info.node.node);
  return member && member->id == node_info.node.id &&
         member->status == static_cast<std::uint64_t>(api::MemberStatus::alive);
}

std::set<std::string> ClusterJoin::join_addresses() const {
  std::set<std::string> addresses(start_join_.addresses.begin(), start_join_.addresses.end());
  addresses.insert(retry_join_.addresses.begin(), retry_join_.addresses.end());
  addresses.insert(retry_join_.found.begin(), retry_join_.found.end());
  return addresses;
}

std::optional<bool> ClusterJoin::reaches_without_leader(const std::string& id) const {
  const Nanos now = deps_.clock.boot_now();
  const bool is_seeking = phase_ == Phase::taking_part && !paused_ && !dormant_ && !knows_leader();
  if (!is_seeking || now - leader_seen_ < silent_after) return std::nullopt;
  if (id == deps_.node_info().node.id) return true;
  const auto known = known_.find(id);
  return known != known_.end() && now - known->second.at <= silent_after;
}

std::vector<std::string> ClusterJoin::addresses_to_try() {
  std::set<std::string> addresses = told_;
  const std::vector<std::string> listed = next_join_batch(join_addresses(), last_tried_);
  addresses.insert(listed.begin(), listed.end());
  for (const auto& [id, known] : known_) addresses.insert(known.said.node_info.rpc_address);
  for (const raft::Server& server : deps_.raft.configuration().servers) {
    addresses.insert(server.address);
  }
  addresses.erase(deps_.node_info().rpc_address);
  return {addresses.begin(), addresses.end()};
}

void ClusterJoin::forget_silent() {
  const Nanos now = deps_.clock.boot_now();
  std::erase_if(known_, [&](const auto& entry) { return now - entry.second.at > silent_after; });
  std::erase_if(answered_, [&](const auto& entry) { return now - entry.second > silent_after; });
}

void ClusterJoin::say(const std::string& about, const std::string& sentence) {
  if (said_.size() > known_max) said_.clear();
  if (std::exchange(said_[about], sentence) == sentence) return;
  log_warn("server", "{}", sentence);
}

// If a server's address differs from the one in its own log, the server has either moved or runs on
// a copy of a live server's data directory. It asks its peers before acting as a member: a copy
// lacks the votes and log entries that the original has acknowledged since, so it must never vote.

/// Fails if an earlier start found that this data directory is a copy.
Result<void> ClusterJoin::check_copy() const {
  const std::string& path = deps_.options.copy_path;
  if (path.empty() || !path_exists(path)) return {};
  CONCLAVE_TRY_ASSIGN(const std::string why, read_file(path, copy_reason_bytes_max));
  return fail(ErrorCode::exists,
              fmt::format("{} (detected during an earlier start: {})", why, path));
}

void ClusterJoin::begin_with_log() {
  if (timeline_.holds_back()) return enter(Phase::held_back);
  if (!has_moved()) return take_part();
  if (phase_ == Phase::held_back) search_end_ = deps_.clock.boot_now() + search_time;
  enter(Phase::looking_for_twin);
  log_info("server",
           "this server's address changed from {} to {}: checking that no other process runs as "
           "this server before rejoining",
           recorded_address(), deps_.node_info().rpc_address);
}

/// Whether this server's address differs from the one in its log. Always false in a single-server
/// cluster, where a copy of the data directory can do no harm.
bool ClusterJoin::has_moved() const {
  const std::string address = recorded_address();
  return !address.empty() && address != deps_.node_info().rpc_address &&
         !raft::is_alone(deps_.options.recorded, {deps_.node_info().node.id});
}

/// Returns this server's address in its own log; "" if the log does not list it as a member.
std::string ClusterJoin::recorded_address() const {
  const raft::Server* self = raft::find_server(deps_.options.recorded, {deps_.node_info().node.id});
  return self == nullptr ? "" : self->address;
}

/// Searches for a duplicate of this server until search_end_. Runs look_for_twin() at least once.
void ClusterJoin::keep_looking_for_twin() {
  const Nanos now = deps_.clock.boot_now();
  if (seeking_) return;
  if (next_seek_ != Nanos{} && now >= search_end_) return take_part();
  if (now < next_seek_) return;
  next_seek_ = now + search_period;
  deps_.main.spawn("twin", look_for_twin());
}

Task<void> ClusterJoin::look_for_twin() {
  seeking_ = true;
  std::vector<std::string> addresses = addresses_to_try();
  for (const raft::Server& server : deps_.options.recorded.servers) {
    addresses.push_back(server.address);
  }
  std::ranges::sort(addresses);
  addresses.erase(std::ranges::unique(addresses).begin(), addresses.end());
  const Round round = co_await introduce_all(std::move(addresses));
  seeking_ = false;
  if (!round.twin.empty() && phase_ == Phase::looking_for_twin && !deps_.jobs.is_stopped())
    refuse_for_good(round.twin);
}

/// Persists the refusal, because the original server may be unreachable at the next start.
void ClusterJoin::refuse_for_good(const std::string& why) {
  enter(Phase::refused);
  log_error("server", "{}", why);
  const auto written = write_file_atomically(deps_.options.copy_path, why);
  if (!written) log_error("server", "{}", written.error().message);
  deps_.callbacks.give_up(why);
}

void ClusterJoin::take_part() {
  enter(Phase::taking_part);
  leader_seen_ = deps_.clock.boot_now();
  if (deps_.callbacks.take_part) deps_.callbacks.take_part();
  for (const auto& [id, known] : known_) notify_links(known.said.node_info);
}

/// Passes a peer's current address to the transport. The address in the Raft configuration may be
/// stale, and only a leader can update the configuration.
void ClusterJoin::notify_links(const NodeInfo& info) const {
  if (phase_ != Phase::taking_part || !info.is_initialised() || !deps_.callbacks.met) return;
  deps_.callbacks.met(info.node.id, info.rpc_address);
}

std::string describe(const Search& search) {
  std::string text = search.has_cluster  ? "No cluster leader: "
                     : search.wanted > 1 ? "Waiting to bootstrap a cluster: "
                                         : "Waiting to join a cluster: ";
  text += found_text(search);
  if (!search.missing.empty()) {
    text += fmt::format("; missing: {}", fmt::join(search.missing, ", "));
  }
  std::vector<std::string> tried = search.failures;
  if (tried.size() > failures_shown_max) tried.resize(failures_shown_max);
  if (!tried.empty()) text += fmt::format("; tried {}", fmt::join(tried, "; "));
  if (tried.size() < search.failures.size()) text += "; and others";
  return text;
}

}  // namespace conclave::daemon
