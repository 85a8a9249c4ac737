// Introductions: who are you, whom do you know.

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "api/model/record.h"
#include "base/net/join_batch.h"
#include "base/run/log.h"
#include "base/run/run_together.h"
#include "daemon/members/discovery.h"
#include "daemon/members/join_rules.h"
#include "daemon/tables/members.h"

namespace conclave::daemon {
namespace {

constexpr Nanos introduction_timeout = std::chrono::seconds(3);
/// A server that was silent for this long no longer counts as found.
constexpr Nanos silent_after = std::chrono::seconds(10);

}  // namespace

Introduction Discovery::own_introduction() const {
  Introduction own{.card = parts_.card(), .leader_address = parts_.replica.leader().leader_address};
  for (const raft::Server& server : parts_.raft.configuration().servers) {
    own.servers.push_back(server.address);
  }
  for (const auto& [id, known] : known_) own.servers.push_back(known.said.card.rpc_address);
  std::ranges::sort(own.servers);
  own.servers.erase(std::ranges::unique(own.servers).begin(), own.servers.end());
  if (own.servers.size() > Introduction::servers_max) own.servers.resize(Introduction::servers_max);
  return own;
}

Task<Result<Introduction>> Discovery::introduce(std::string address) {
  const std::string request = api::encode_record(own_introduction());
  auto reply =
      co_await parts_.rpc.call(address, api::RpcMethod::introduce, request, introduction_timeout);
  if (!reply) co_return fail(address, reply.error());
  auto said = api::decode_record<Introduction>(*reply);
  if (!said) co_return fail(address, said.error());
  if (auto noted = note(*said); !noted) co_return fail(address, noted.error());
  if (!parts_.card().is_initialised() && join_addresses().contains(address)) {
    answered_[address] = parts_.clock.boot_now();
  }
  co_return std::move(*said);
}

Task<Discovery::Round> Discovery::introduce_all(std::vector<std::string> addresses) {
  std::vector<Task<Result<Introduction>>> introductions;
  for (std::string& address : addresses) introductions.push_back(introduce(std::move(address)));
  const auto answers =
      co_await run_together(&parts_.main, "introduction", std::move(introductions));
  Round round;
  for (const Result<Introduction>& said : answers) {
    if (!said) {
      if (said.error().code == ErrorCode::exists) round.twin = said.error().message;
      round.failures.push_back(said.error().message);
    } else if (said->card.node.id == parts_.card().node.id) {
      ++round.own;
    } else {
      ++round.reached;
    }
  }
  co_return round;
}

/// An error: that one does not belong here.
Result<void> Discovery::note(const Introduction& said) {
  const NodeInfo& card = said.card;
  if (card.node.id == parts_.card().node.id) {
    if (card.rpc_address == parts_.card().rpc_address) return {};
    if (phase_ != Phase::taking_part) {
      return fail(ErrorCode::unavailable,
                  fmt::format("two processes run as server {} ({}), at {} and at {}, and neither "
                              "has joined yet: start one of them with an empty data directory",
                              parts_.card().node.node, card.node.id, parts_.card().rpc_address,
                              card.rpc_address));
    }
    return fail(
        ErrorCode::exists,
        fmt::format(
            "two processes run as server {} ({}): the one at {} is the original; the one at {} "
            "runs on a copy of its data directory: restart the copy with an empty data directory",
            parts_.card().node.node, card.node.id, parts_.card().rpc_address, card.rpc_address));
  }
  if (auto twin = name_conflict(parts_.card(), card)) say("name of " + card.node.id, *twin);
  CONCLAVE_TRY(check_same_cluster(parts_.card(), card));
  for (const std::string& address : said.servers) {
    if (told_.size() < known_max && address != parts_.card().rpc_address) told_.insert(address);
  }
  if (!card.server) return {};
  if (const auto conflict = expectation_conflict(parts_.card(), card)) {
    say("expectation of " + card.node.id, *conflict);
  }
  std::erase_if(known_, [&](const auto& entry) {
    return entry.second.said.card.rpc_address == card.rpc_address && entry.first != card.node.id;
  });
  if (known_.size() >= known_max && !known_.contains(card.node.id)) return {};
  if (!known_.contains(card.node.id)) last_found_ = parts_.clock.boot_now();
  known_[card.node.id] = {said, parts_.clock.boot_now()};
  parts_.names.meet(card.node.id, card.node.node);
  notify_links(card);
  return {};
}

Task<Result<std::string>> Discovery::on_introduce(std::string body, bool may_serve) {
  auto said = api::decode_record<Introduction>(body);
  if (!said) co_return std::unexpected(said.error());
  if (said->card.node.id.empty()) {
    Introduction own = own_introduction();
    if (parts_.replica.leader().is_leader) own.leader_address = own.card.rpc_address;
    own.history = history_.answer_inquiry(may_serve ? said->card.rpc_address : "");
    co_return api::encode_record(own);
  }
  if (history_.holds_back()) co_return history_.refusal();
  if (auto noted = note(*said); !noted) {
    say("introduction of " + said->card.node.id, noted.error().message);
    co_return std::unexpected(noted.error());
  }
  Introduction own = own_introduction();
  own.lists_you_alive = lists_alive(said->card);
  if (!is_admitted() && !paused_) parts_.main.spawn("membership", settle());
  co_return api::encode_record(own);
}

bool Discovery::lists_alive(const NodeInfo& card) {
  const auto member = find_member(parts_.reader.open().rows(), card.node.node);
  return member && member->id == card.node.id &&
         member->status == static_cast<std::uint64_t>(api::MemberStatus::alive);
}

std::set<std::string> Discovery::join_addresses() const {
  std::set<std::string> addresses(start_join_.addresses.begin(), start_join_.addresses.end());
  addresses.insert(retry_join_.addresses.begin(), retry_join_.addresses.end());
  addresses.insert(retry_join_.found.begin(), retry_join_.found.end());
  return addresses;
}

std::optional<bool> Discovery::reaches_without_leader(const std::string& id) const {
  const Nanos now = parts_.clock.boot_now();
  const bool is_seeking = phase_ == Phase::taking_part && !paused_ && !dormant_ && !knows_leader();
  if (!is_seeking || now - leader_seen_ < silent_after) return std::nullopt;
  if (id == parts_.card().node.id) return true;
  const auto known = known_.find(id);
  return known != known_.end() && now - known->second.at <= silent_after;
}

std::vector<std::string> Discovery::addresses_to_try() {
  std::set<std::string> addresses = told_;
  const std::vector<std::string> listed = next_join_batch(join_addresses(), last_tried_);
  addresses.insert(listed.begin(), listed.end());
  for (const auto& [id, known] : known_) addresses.insert(known.said.card.rpc_address);
  for (const raft::Server& server : parts_.raft.configuration().servers) {
    addresses.insert(server.address);
  }
  addresses.erase(parts_.card().rpc_address);
  return {addresses.begin(), addresses.end()};
}

void Discovery::forget_silent() {
  const Nanos now = parts_.clock.boot_now();
  std::erase_if(known_, [&](const auto& entry) { return now - entry.second.at > silent_after; });
  std::erase_if(answered_, [&](const auto& entry) { return now - entry.second > silent_after; });
}

void Discovery::say(const std::string& about, const std::string& sentence) {
  if (said_.size() > known_max) said_.clear();
  if (std::exchange(said_[about], sentence) == sentence) return;
  log_warn("server", "{}", sentence);
}

}  // namespace conclave::daemon
