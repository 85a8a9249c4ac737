#include "daemon/members/discovery.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "api/model/record.h"
#include "base/core/assert.h"
#include "base/core/host_port.h"
#include "base/net/join_batch.h"
#include "base/run/condition.h"
#include "base/run/file.h"
#include "base/run/log.h"
#include "base/run/sleep.h"
#include "daemon/members/join_rules.h"
#include "daemon/replica/replica.h"
#include "raft/core/configuration.h"

namespace conclave::daemon {
namespace {

constexpr Nanos seek_period = std::chrono::seconds(1);
constexpr Nanos present_period = std::chrono::seconds(1);
/// A member that has heard no leader for this long asks the others: perhaps its address changed, or
/// it was removed.
constexpr Nanos lonely_after = std::chrono::seconds(5);
constexpr Nanos report_period = std::chrono::minutes(1);
constexpr Nanos listing_max = std::chrono::seconds(10);
constexpr Nanos listing_period = std::chrono::milliseconds(50);
constexpr int hops_max = 3;

std::string joined(const std::vector<std::string>& texts) {
  std::string all;
  for (const std::string& text : texts) all += (all.empty() ? "" : "; ") + text;
  return all;
}

}  // namespace

Discovery::Discovery(MembershipParts& parts) : parts_(parts) {}

void Discovery::enter(Phase next) {
  using enum Phase;
  constexpr std::pair<Phase, Phase> allowed[] = {
      {starting, without_log},  {starting, held_back},       {starting, looking_for_twin},
      {starting, taking_part},  {without_log, taking_part},  {held_back, looking_for_twin},
      {held_back, taking_part}, {looking_for_twin, refused}, {looking_for_twin, taking_part}};
  CONCLAVE_ASSERT(std::ranges::count(allowed, std::pair(phase_, next)) == 1);
  phase_ = next;
}

void Discovery::enter(Settling next) {
  CONCLAVE_ASSERT(next == Settling::idle || next > settling_);
  settling_ = next;
}

bool Discovery::is_admitted() const {
  const NodeInfo& card = parts_.card();
  if (!card.server) return !presented_.empty();
  return card.is_initialised() && raft::find_member(parts_.raft.configuration(), {card.node.id},
                                                    id_from(card.incarnation)) != nullptr;
}

bool Discovery::knows_leader() const {
  return parts_.replica.leader().is_leader || !parts_.replica.leader().leader_address.empty();
}

void Discovery::tick() {
  if (paused_ || parts_.jobs.is_stopped()) return;
  if (phase_ == Phase::starting || phase_ == Phase::refused || history_.holds_back()) return;
  if (phase_ == Phase::held_back) begin_with_log();
  history_.tick();
  if (phase_ == Phase::looking_for_twin) return keep_looking_for_twin();
  const Nanos now = parts_.clock.boot_now();
  for (JoinList* list : {&start_join_, &retry_join_}) {
    if (list->state != JoinList::State::waiting || now < list->next_at) continue;
    list->state = JoinList::State::trying;
    parts_.main.spawn("join", run_list(list, list == &start_join_));
  }
  if (dormant_) return;
  if (knows_leader()) leader_seen_ = now;
  const bool settled = is_admitted() && now - leader_seen_ < lonely_after;
  if (!settled && !seeking_ && now >= next_seek_) {
    next_seek_ = now + seek_period;
    parts_.main.spawn("membership", seek());
  }
  if (!settled && parts_.options.look_up && retry_join_.state == JoinList::State::done &&
      now >= retry_join_.next_at) {
    retry_join_.state = JoinList::State::refreshing;
    parts_.main.spawn("join", look_up_again());
  }
  const LeaderInfo leader = parts_.replica.leader();
  if (!settled || leader.is_leader || leader.leader_address.empty()) return;
  const std::string to = fmt::format("{} {}", leader.leader_id, leader.term);
  if (to == presented_ || settling_ == Settling::announcing || now < next_present_) return;
  next_present_ = now + present_period;
  parts_.main.spawn("membership", settle());
}

Task<void> Discovery::seek() {
  seeking_ = true;
  const bool knows_addresses = !parts_.options.look_up || retry_join_.next_at != Nanos{};
  const Round round = co_await introduce_all(addresses_to_try());
  seeking_ = false;
  has_sought_ = knows_addresses;
  const bool is_first = (parts_.options.bootstraps_if_first || parts_.card().bootstrap) &&
                        !parts_.card().is_initialised();
  if (round.reached > 0 || parts_.card().expect > 1 || is_first) co_await settle();
  if (knows_leader() || parts_.jobs.is_stopped()) co_return;
  // A server that is sent a snapshot learns its leader's address only from that snapshot.
  const ReadinessFacts facts = readiness_facts(parts_.replica);
  if (!is_receiving_state(facts)) tell_search(round);
}

/// When it changes, and once a minute.
void Discovery::tell_search(const Round& round) {
  forget_silent();
  const NodeInfo& card = parts_.card();
  const raft::Configuration configuration = parts_.raft.configuration();
  Search search{.self = card.node.node,
                .has_cluster = !configuration.servers.empty(),
                .wanted = card.expect,
                .found = {},
                .missing = {},
                .failures = round.failures};
  if (search.has_cluster) search.wanted = configuration.servers.size();
  for (const auto& [id, known] : known_) search.found.push_back(known.said.card.node.node);
  for (const raft::Server& server : configuration.servers) {
    if (server.id.value == card.node.id || known_.contains(server.id.value)) continue;
    search.missing.push_back(
        fmt::format("{} ({})", parts_.names.name_of(server.id.value), server.address));
  }
  std::ranges::sort(search.failures);
  const Nanos now = parts_.clock.boot_now();
  if (now >= next_report_) {
    next_report_ = now + report_period;
    said_.erase("search");
  }
  say("search", describe(search));
}

/// With what is known now: a log if there is none, then before the leader with it.
Task<void> Discovery::settle() {
  // Such a server ignores the leader, so each join would only mark it alive until it fails again.
  if (parts_.replica.progress().has_split) co_return;
  if (settling_ != Settling::idle || paused_ || dormant_ || may_have_twin() ||
      parts_.jobs.is_stopped())
    co_return;
  if (parts_.card().server && !parts_.card().is_initialised()) {
    enter(Settling::finding_cluster);
    co_await find_cluster();
  }
  if (parts_.card().is_initialised() || !parts_.card().server) {
    enter(Settling::announcing);
    if (auto done = co_await present(); !done) say("presenting", done.error().message);
  }
  enter(Settling::idle);
}

Task<Result<void>> Discovery::present() {
  const LeaderInfo leader = parts_.replica.leader();
  if (leader.is_leader) co_return Result<void>();
  forget_silent();
  std::vector<std::string> addresses;
  if (!leader.leader_address.empty()) addresses.push_back(leader.leader_address);
  for (const auto& [id, known] : known_) {
    if (!known.said.card.is_initialised()) continue;
    const std::string& named = known.said.leader_address;
    addresses.push_back(named.empty() ? known.said.card.rpc_address : named);
  }
  Result<void> done = fail(ErrorCode::no_leader, "no server of the cluster can be reached");
  for (const std::string& address : addresses) {
    done = co_await ask_at(address);
    if (done) break;
    if (done.error().code == ErrorCode::denied) {
      parts_.refused.note(parts_.card().node.node, done.error().message, parts_.clock.boot_now());
    }
  }
  if (!done) co_return done;
  presented_ = fmt::format("{} {}", leader.leader_id, leader.term);
  said_.erase("presenting");
  parts_.wants_in = false;
  if (!parts_.options.left_path.empty()) done = remove_file(parts_.options.left_path);
  co_return done;
}

Task<Result<void>> Discovery::ask_at(std::string address) {
  JoinRequest request{.card = parts_.card()};
  // Whoever never was a member has been asked by whoever started it.
  request.wants_in = parts_.wants_in || parts_.raft.configuration().servers.empty();
  const std::string body = api::encode_record(request);
  for (int hop = 0; hop < hops_max; ++hop) {
    const auto answer =
        co_await parts_.rpc.call(address, api::RpcMethod::join, body, 2 * membership_call_timeout);
    if (!answer) co_return fail("joining at " + address, answer.error());
    const auto reply = api::decode_record<LeaderReply>(*answer);
    if (!reply) co_return fail("joining at " + address, reply.error());
    if (reply->leader_address.empty()) co_return Result<void>();
    address = reply->leader_address;
  }
  co_return fail(ErrorCode::no_leader, "the servers do not agree on a leader");
}

Task<Discovery::Round> Discovery::try_list(JoinList* list, bool once) {
  FoundServers found;
  if (!once && parts_.options.look_up) found = co_await parts_.options.look_up();
  if (!found.addresses.empty()) list->found = found.addresses;
  std::vector<std::string> addresses = list->addresses;
  addresses.insert(addresses.end(), list->found.begin(), list->found.end());
  // Once a node has answered, seek() goes on through the list for as long as that is needed.
  Round round;
  while (!addresses.empty() && round.reached == 0 && !parts_.jobs.is_stopped()) {
    std::vector<std::string> batch = take_join_batch(addresses);
    log_info("agent", "(LAN) joining: lan_addresses=[{}]", fmt::join(batch, ", "));
    Round next = co_await introduce_all(std::move(batch));
    next.own += round.own;
    if (next.failures.empty()) next.failures = std::move(round.failures);
    round = std::move(next);
  }
  round.failures.insert(round.failures.begin(), found.failures.begin(), found.failures.end());
  list->next_at = parts_.clock.boot_now() + parts_.options.retry_interval;
  co_return round;
}

/// The others may have started later than this server, or come back with new addresses.
Task<void> Discovery::look_up_again() {
  const Round round = co_await try_list(&retry_join_, false);
  retry_join_.state = JoinList::State::done;
  if (round.reached == 0 && !round.failures.empty()) say("lookup", joined(round.failures));
}

Task<void> Discovery::run_list(JoinList* list, bool once) {
  log_info("agent", "{}", once ? "Joining cluster..." : "Joining cluster...: cluster=LAN");
  const Round round = co_await try_list(list, once);
  const bool only_own = round.own > 0 && round.failures.empty();
  if (round.reached > 0 || only_own) {
    list->state = JoinList::State::done;
    log_info("agent",
             "Join cluster completed. Synced with initial agents: cluster=LAN "
             "num_agents={}",
             round.reached + round.own);
    co_await settle();
    co_return;
  }
  const std::string why = joined(round.failures);
  if (once) {
    list->state = JoinList::State::done;
    log_error("agent", "Error joining the cluster: {}", why);
    parts_.callbacks.give_up("Error joining the cluster: " + why);
    co_return;
  }
  ++list->failures;
  if (parts_.options.retry_max > 0 && list->failures > parts_.options.retry_max) {
    list->state = JoinList::State::done;
    log_error("agent", "max join retry exhausted, exiting: {}", why);
    parts_.callbacks.give_up("max join retry exhausted, exiting: " + why);
    co_return;
  }
  list->state = JoinList::State::waiting;
  log_warn("agent", "Join cluster failed, will retry: cluster=LAN retry_interval={} error={}",
           format_duration(parts_.options.retry_interval), why);
}

Task<Result<void>> Discovery::join(std::string address) {
  auto target = join_address(address, parts_.card().serf_port);
  if (!target) co_return std::unexpected(target.error());
  if (history_.holds_back()) co_return history_.refusal();
  dormant_ = false;
  const bool is_refused = said_.contains("presenting");
  parts_.wants_in = parts_.wants_in || is_refused || !is_admitted() || !knows_leader();
  const auto said = co_await introduce(*target);
  if (!said) co_return std::unexpected(said.error());
  if (said->card.node.id == parts_.card().node.id) co_return Result<void>();
  told_.insert(*target);
  if (!said->card.is_initialised() && !parts_.card().is_initialised()) {
    co_await settle();
    co_return Result<void>();
  }
  co_return co_await await_listing(*target);
}

/// The other one shows this node alive, which it does when it has applied that.
Task<Result<void>> Discovery::await_listing(std::string address) {
  const Nanos deadline = parts_.clock.boot_now() + listing_max;
  while (true) {
    co_await settle();
    const auto said = co_await introduce(address);
    if (!said) co_return std::unexpected(said.error());
    if (said->lists_you_alive) co_return Result<void>();
    if (parts_.clock.boot_now() >= deadline || parts_.jobs.is_stopped()) break;
    co_await sleep_for(parts_.main, listing_period);
  }
  const auto why = said_.find("presenting");
  co_return fail(ErrorCode::unavailable,
                 address + " does not list this node yet" +
                     (why == said_.end() || why->second.empty() ? "" : ": " + why->second));
}

}  // namespace conclave::daemon
