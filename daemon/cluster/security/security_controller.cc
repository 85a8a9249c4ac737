#include "daemon/cluster/security/security_controller.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "api/model/security_step.h"
#include "api/rpc/copies.h"
#include "base/core/duration.h"
#include "base/core/hash.h"
#include "base/core/text.h"
#include "base/core/utc.h"
#include "base/net/tls/certificates.h"
#include "base/run/log.h"
#include "base/run/random.h"
#include "daemon/cluster/members/dead_servers.h"
#include "daemon/cluster/members/reconcile.h"
#include "daemon/cluster/security/certification.h"
#include "daemon/cluster/security/join_token.h"
#include "daemon/core/replica/call_leader.h"
#include "daemon/core/state/state_machine.h"
#include "daemon/core/tables/members.h"
#include "daemon/core/tables/single_rows.h"

namespace conclave::daemon {
namespace {

using Status = api::MemberStatus;

/// A node that has not renewed its lease here for this long has moved to another server.
constexpr Nanos forget_after = std::chrono::minutes(2);
constexpr Nanos cleaning_period = std::chrono::seconds(10);
/// Maximum polling interval, even for a node that has nothing to renew.
constexpr Nanos ask_again_max = std::chrono::hours(1);
constexpr Nanos ask_again_min = std::chrono::milliseconds(100);
constexpr Nanos certificate_ttl_min = std::chrono::seconds(5);
/// Maximum number of tracked nodes, well above the number of agents on one server.
constexpr std::size_t heard_max = 131'072;
constexpr std::size_t nodes_named_max = 10;
/// This many of the latest revocations are kept even after they expire. The revoked certificate may
/// still be valid if this clock is ahead, or if its issuer's clock was ahead.
constexpr std::ptrdiff_t revocations_kept = 256;

bool needs_token(api::SecurityStep step) { return step >= api::SecurityStep::known; }

bool is_next(api::SecurityStep from, api::SecurityStep to) {
  const int difference = static_cast<int>(to) - static_cast<int>(from);
  return difference == 1 || difference == -1;
}

Result<api::SecurityStep> read_step(const std::string& text) {
  const auto step = api::parse_step(text);
  if (step) return *step;
  return refuse(fmt::format("\"{}\" is not a security step: expected one of {}", text,
                            fmt::join(api::security_step_names, ", ")));
}

/// Fails if the cluster cannot move to step `next` yet. Nodes already at `next` do not block it:
/// when stepping back, they are the nodes that never reached the current step.
Result<void> check_nodes_ready(const api::SecurityReport& report, api::SecurityStep next) {
  std::vector<std::string> behind;
  std::size_t count = 0;
  for (const api::NodeSecurityReport& node : report.nodes) {
    const bool is_ready = node.step == report.step || node.step == api::step_text(next);
    if (node.status != api::status_text(Status::alive) || is_ready) continue;
    if (++count > nodes_named_max) continue;
    std::string why = node.problem;
    if (why.empty()) why = node.step.empty() ? "older version, or no report received yet" : "";
    behind.push_back(why.empty() ? fmt::format("{} (at step {})", node.name, node.step)
                                 : fmt::format("{} ({})", node.name, why));
  }
  if (count == 0) return {};
  return fail(
      ErrorCode::failed,
      fmt::format("{} of {} nodes have not reached step {}: {}{}", count, report.nodes.size(),
                  report.step, fmt::join(behind, ", "), count > behind.size() ? ", ..." : ""));
}

/// Stores `problem` in the field of `node` that its prefix selects, or else in `node.problem`.
void file_problem(const std::string& problem, api::NodeSecurityReport& node) {
  for (const auto& [prefix, field] : {std::pair(sync_problem_prefix, &node.sync_problem),
                                      std::pair(address_problem_prefix, &node.address_problem),
                                      std::pair(copy_problem_prefix, &node.copy_address)}) {
    if (!problem.starts_with(prefix)) continue;
    *field = problem.substr(prefix.size());
    return;
  }
  node.problem = problem;
}

constexpr Nanos join_token_ttl = std::chrono::hours(24);
constexpr std::size_t join_tokens_max = 1000;
constexpr std::size_t secret_bytes = 32;

}  // namespace

api::ClusterSecurity SecurityController::read() {
  return read_security(deps_.reader.open().rows()).value_or(api::ClusterSecurity{});
}

// --- nodes

JobResult SecurityController::refresh() {
  number_ = read().modify_index;
  // A certificate contains the member's recorded address, which may change after it is issued.
  const auto own = find_member(deps_.reader.open().rows(), deps_.node_info().node.node);
  const bool has_moved = own && std::exchange(own_address_, own->address) != own->address;
  // A server that was out of the cluster for a while needs a new token.
  const bool has_returned = own && std::exchange(own_since_, own->since) != own->since;
  if (deps_.callbacks.on_security_version) {
    deps_.callbacks.on_security_version(has_moved || has_returned ? 0 : number_);
  }
  const Nanos now = deps_.clock.boot_now();
  if (const auto self = heard_.find(deps_.node_info().node.id); self != heard_.end()) {
    self->second.at = now;
  }
  if (now < next_cleaning_) return {};
  next_cleaning_ = now + cleaning_period;
  const std::string key = deps_.raft.is_leader() ? read().sealed_key.data : "";
  if (!key.empty() && !deps_.options.access.seal->reveal(key) && logged_.is_new("seal.key", now)) {
    log_error("server", "seal.key cannot decrypt the CA key: restore that file from a backup");
  }
  std::erase_if(heard_, [&](const auto& entry) { return now - entry.second.at > forget_after; });
  return {};
}

std::uint64_t SecurityController::version_for(const std::string& id) {
  const auto at = heard_.find(id);
  if (at == heard_.end()) return 0;
  at->second.at = deps_.clock.boot_now();
  return number_;
}

void SecurityController::note(const SecurityCall& call) {
  if (heard_.size() >= heard_max && !heard_.contains(call.id)) return;
  const auto facts = read_certificate(call.certificate);
  heard_[call.id] = {.status = {.id = call.id,
                                .step = call.step,
                                .version = call.version,
                                .problem = call.problem,
                                .certificate_ends = facts ? facts->until : Nanos{}},
                     .at = deps_.clock.boot_now()};
  if (facts && facts->node && read().rotated_at != 0) {
    heard_[call.id].status.certificate_revision = facts->node->revision;
  }
}

Result<SecurityReply> SecurityController::answer(const SecurityCall& call) {
  SecurityReply reply{.ask_again = ask_again_max};
  const ReadSnapshot snapshot = deps_.reader.open();
  auto security = read_security(snapshot.rows());
  if (!security) return reply;
  const auto member = find_member(snapshot.rows(), call.name);
  // A server removed as dead still counts as a member, because it needs a certificate to return.
  const bool is_member =
      member && member->id == call.id &&
      (static_cast<Status>(member->status) != Status::left || is_removed_as_dead(*member));
  if (!is_member) {
    return fail(ErrorCode::denied,
                member && member->id != call.id
                    ? fmt::format("the name {} belongs to node {}", call.name, member->id)
                    : fmt::format("{} is not a member of this cluster yet", call.name));
  }
  reply.security = {.number = security->modify_index,
                    .step = security->step,
                    .revoked = security->revoked,
                    .token = {}};
  for (api::RevokedNode& one : reply.security.revoked) one.until = Nanos{};
  if (security->ca_bundle.empty()) return reply;
  const ClockReadings clock = readings_of(deps_.clock);
  const Nanos now = clock.latest();
  CONCLAVE_TRY(bridge_expired_ca(*security, now));
  reply.ca_bundle = security->ca_bundle;
  CONCLAVE_TRY_ASSIGN(
      reply.certificate,
      certify({.member = *member,
               .domain = deps_.options.domain,
               .public_key = call.public_key,
               .revision = stored_revision(snapshot.rows()),
               .more = deps_.options.certifies_agents ? call.more : CertificateNames{}},
              call.certificate, *security, *deps_.options.access.seal, clock));
  // A node with a new certificate calls back soon: `doctor` and a rotation go by what it presents.
  const Nanos due =
      reply.certificate.empty() ? renewal_due(call.certificate, *security, now) : Nanos{};
  reply.ask_again = std::clamp(due, ask_again_min, ask_again_max);
  return reply;
}

/// Answers a node's report. If the node's token is missing, asks the leader to create it, because a
/// node must not reach step `known` without a token.
Task<Result<SecurityReply>> SecurityController::tell(SecurityCall call) {
  deps_.main.assert_here();
  note(call);
  auto reply = answer(call);
  if (!reply || !needs_token(reply->security.step)) co_return reply;
  // Send the secret in every reply, because it may have been replaced since the node got it.
  if (auto secret = access_.node_tokens().known_secret(call.name)) {
    reply->security.token = std::move(*secret);
    co_return reply;
  }
  // Check the state too: a node that was removed and has rejoined may hold a deleted token.
  if (call.has_token && access_.node_tokens().has(call.name)) co_return reply;
  auto complete = co_await call_leader(
      deps_.jobs, deps_.replica, {.timeout = {}}, [&] { return with_token(*reply, call.name); },
      [&](std::string leader, Nanos) {
        return api::ask(deps_.rpc, std::move(leader), pass_security_rpc, call);
      });
  if (complete || deps_.raft.is_leader()) co_return complete;
  // No token came from the leader. Still return the certificate, which needs no leader.
  reply->security = {};
  reply->ask_again = std::chrono::seconds(1);
  co_return reply;
}

Task<Result<SecurityReply>> SecurityController::with_token(SecurityReply reply, std::string node) {
  CONCLAVE_CO_TRY_ASSIGN(reply.security.token,
                         co_await access_.node_tokens().secret_of(std::move(node)));
  co_return reply;
}

Task<Result<SecurityReply>> SecurityController::on_tell(api::RpcPeer peer, SecurityCall call) {
  if (call.id != peer.node_id || call.name != peer.name) {
    co_return fail(ErrorCode::denied, "a node may only request its own certificate");
  }
  // Servers have the CA key and never make this call, so reject a caller using a server's name.
  const auto member = find_member(deps_.reader.open().rows(), call.name);
  if (member && is_server(*member)) {
    co_return fail(ErrorCode::denied, call.name + " is a server and issues its own certificate");
  }
  // Check for a revocation here too, because the connection may have been opened before it.
  if (is_shut_out(read(), call.name, call.certificate, call.public_key)) {
    co_return fail(ErrorCode::denied,
                   fmt::format("the certificate of {} was revoked: start it with a join token "
                               "(`conclave cluster join-token`)",
                               call.name));
  }
  co_return co_await tell(std::move(call));
}

Task<Result<SecurityReply>> SecurityController::on_forwarded(SecurityCall call) {
  if (!deps_.raft.is_leader()) co_return fail_without_leader();
  co_return co_await tell(std::move(call));
}

// --- the leader

Task<JobResult> SecurityController::ensure_ca() {
  if (!read().ca_bundle.empty()) co_return JobResult();
  const auto done = co_await create_ca();
  co_return done ? done : fail("agents cannot get certificates yet", done.error());
}

Task<Result<void>> SecurityController::create_ca() {
  CONCLAVE_CO_TRY(co_await access_.prepare(api::SecurityStep::certified));
  api::ClusterSecurity security = read();
  if (!security.ca_bundle.empty()) co_return Result<void>();
  auto made = add_ca(security, *deps_.options.access.seal, deps_.node_info().node.datacenter,
                     deps_.clock.wall_now());
  if (made) made = co_await write(std::move(security));
  co_return made;
}

std::vector<NodeSecurityStatus> SecurityController::statuses() const {
  const Nanos now = deps_.clock.boot_now();
  std::vector<NodeSecurityStatus> all;
  for (const auto& [id, heard] : heard_) {
    all.push_back(heard.status);
    all.back().silent_for = now - heard.at;
  }
  return all;
}

NodeSecurityStatuses SecurityController::on_list() { return {statuses()}; }

/// Collects node statuses from all servers. The newest wins, since nodes move between servers.
Task<std::map<std::string, NodeSecurityStatus>> SecurityController::ask_servers() {
  std::vector<NodeSecurityStatus> all = statuses();
  std::vector<raft::Server> others = deps_.raft.configuration().servers;
  std::erase_if(others,
                [&](const raft::Server& one) { return one.id.value == deps_.node_info().node.id; });
  auto lists = co_await api::ask_all(deps_.main, "security", others, [this](const auto& server) {
    return api::ask(deps_.rpc, server.address, list_security_rpc, {});
  });
  for (auto& list : lists) {
    if (list) std::ranges::move(list->nodes, std::back_inserter(all));
  }
  std::map<std::string, NodeSecurityStatus> latest;
  for (NodeSecurityStatus& one : all) {
    const auto at = latest.find(one.id);
    if (at != latest.end() && at->second.silent_for <= one.silent_for) continue;
    latest[one.id] = std::move(one);
  }
  co_return latest;
}

api::SecurityReport SecurityController::report_of(
    const std::map<std::string, NodeSecurityStatus>& statuses) {
  const ReadSnapshot snapshot = deps_.reader.open();
  const auto security = read_security(snapshot.rows()).value_or(api::ClusterSecurity{});
  api::SecurityReport report{.step = std::string(api::step_text(security.step)),
                             .certificate_ttl = format_duration(security.certificate_ttl),
                             .modify_index = security.modify_index};
  if (security.rotation != api::RotationPhase::done)
    report.rotation = phase_text(security.rotation);
  visit_members(snapshot.rows(), [&](const api::Member& member) {
    const auto status = static_cast<Status>(member.status);
    if (status == Status::left) return true;
    api::NodeSecurityReport node{.name = member.name,
                                 .id = member.id,
                                 .server = is_server(member),
                                 .status = std::string(api::status_text(status))};
    node.copy_address = api::seen_copies().address_of(member.id, deps_.clock.boot_now());
    if (const auto at = statuses.find(member.id); at != statuses.end()) {
      const NodeSecurityStatus& status = at->second;
      node.step = api::step_text(status.step);
      node.version = status.version;
      file_problem(status.problem, node);
      if (status.certificate_ends > Nanos{}) {
        node.certificate_ends = format_utc(status.certificate_ends);
      }
    }
    const auto heard = statuses.find(member.id);
    const std::uint64_t certified =
        heard == statuses.end() ? 0 : heard->second.certificate_revision;
    if (status == Status::alive && certified < security.rotated_at) {
      report.rotation_waits_for.push_back(member.name);
    }
    if (status == Status::alive && node.step != report.step) report.is_done = false;
    report.nodes.push_back(std::move(node));
    return true;
  });
  for (const api::JoinTokenRecord& record : security.join_tokens) {
    report.join_tokens.push_back({.id = record.id,
                                  .description = record.description,
                                  .for_servers = record.for_servers,
                                  .uses_left = record.uses_left,
                                  .expires = format_utc(record.expires_at)});
  }
  for (const api::RevokedNode& one : security.revoked) {
    if (one.until > deps_.clock.wall_now()) report.revoked.push_back(one.node);
  }
  return report;
}

Task<Result<api::SecurityReport>> SecurityController::report_on_main() {
  if (!deps_.raft.is_leader()) co_return fail_without_leader();
  const auto statuses = co_await ask_servers();
  co_return report_of(statuses);
}

Task<Result<void>> SecurityController::write(api::ClusterSecurity security) {
  const Nanos now = readings_of(deps_.clock).earliest();
  auto& revoked = security.revoked;
  const bool needs_certificates = security.step >= api::SecurityStep::enclosed;
  const auto kept =
      revoked.end() - (needs_certificates ? std::min(std::ssize(revoked), revocations_kept) : 0);
  const auto has_ended = [&](const api::RevokedNode& one) { return one.until <= now; };
  revoked.erase(std::ranges::remove_if(revoked.begin(), kept, has_ended).begin(), kept);
  std::erase_if(security.join_tokens,
                [&](const api::JoinTokenRecord& one) { return one.expires_at <= now; });
  CONCLAVE_CO_TRY_ASSIGN(const auto outcome,
                         co_await deps_.replica.propose_as_leader(
                             {.body = SetSecurity{std::move(security)}, .request_id = {}}));
  if (!outcome.error.empty()) co_return fail(ErrorCode::failed, outcome.error);
  if (!outcome.done) {
    co_return fail(ErrorCode::unavailable,
                   "the cluster's security settings were changed concurrently: try again");
  }
  number_ = outcome.revision;
  co_return Result<void>();
}

Task<Result<void>> SecurityController::change_on_main(api::SecurityChange request) {
  if (!deps_.raft.is_leader()) co_return fail_without_leader();
  if (!request.rotation.empty()) {
    if (request.step.empty() && request.certificate_ttl.empty())
      co_return co_await rotate(request.rotation);
    co_return refuse("Rotation cannot be changed together with other settings");
  }
  const api::ClusterSecurity before = read();
  api::ClusterSecurity security = before;
  if (!request.certificate_ttl.empty()) {
    CONCLAVE_CO_TRY_ASSIGN(const auto ttl, parse_duration(request.certificate_ttl));
    if (ttl < certificate_ttl_min) {
      co_return refuse("the certificate TTL must be at least 5s");
    }
    security.certificate_ttl = ttl;
  }
  CONCLAVE_CO_TRY_ASSIGN(const auto step,
                         request.step.empty() ? security.step : read_step(request.step));
  if (step != security.step) {
    if (!is_next(security.step, step)) {
      co_return refuse(fmt::format("cannot move from security step {} directly to {}",
                                   api::step_text(security.step), request.step));
    }
    const auto statuses = co_await ask_servers();
    CONCLAVE_CO_TRY(check_nodes_ready(report_of(statuses), step));
    if (step > security.step) CONCLAVE_CO_TRY(co_await access_.prepare(step));
    if (step != api::SecurityStep::open && security.ca_bundle.empty()) {
      CONCLAVE_CO_TRY(add_ca(security, *deps_.options.access.seal,
                             deps_.node_info().node.datacenter, deps_.clock.wall_now()));
    }
    security.step = step;
  }
  if (security == before) co_return Result<void>();
  auto written = co_await write(std::move(security));
  if (written) log_info("server", "the cluster's security step is now {}", api::step_text(step));
  co_return written;
}

void SecurityController::add_revoked(api::ClusterSecurity& security,
                                     const std::string& node) const {
  std::erase_if(security.revoked,
                [&](const api::RevokedNode& one) { return equal_ignoring_case(one.node, node); });
  const Nanos until = readings_of(deps_.clock).latest() + security.certificate_ttl + return_max;
  security.revoked.push_back({.node = node, .until = until});
}

Task<Result<void>> SecurityController::revoke(std::string node) {
  deps_.main.assert_here();
  // With auto_encrypt, revoking is pointless: any agent can request a new certificate.
  const bool is_in_vain = read().ca_bundle.empty() || deps_.options.certifies_agents;
  if (is_in_vain) co_return Result<void>();
  const auto attempt = [&] {
    api::ClusterSecurity security = read();
    add_revoked(security, node);
    return write(std::move(security));
  };
  CONCLAVE_CO_TRY(co_await retry_conflicts(attempt));
  co_return co_await access_.node_tokens().remove(std::move(node));
}

Task<Result<api::SecurityReport>> SecurityController::security_report() {
  return deps_.on_main(report_on_main());
}
Task<Result<void>> SecurityController::change_security(api::SecurityChange request) {
  return deps_.on_main(retry_conflicts([this, request] { return change_on_main(request); }));
}
Task<Result<api::NewJoinToken>> SecurityController::create_join_token(
    api::JoinTokenRequest request) {
  return deps_.on_main(
      retry_conflicts([this, request] { return create_join_token_on_main(request); }));
}
Task<Result<void>> SecurityController::remove_join_token(std::string id) {
  return deps_.on_main(retry_conflicts([this, id] { return remove_join_token_on_main(id); }));
}

// The renewal of the cluster's CA. Unlike a rotation it keeps the key, so it needs no phases, and
// no node has to be online for it.

Task<JobResult> SecurityController::renew_ca_if_due() {
  api::ClusterSecurity security = read();
  const Nanos now = deps_.clock.wall_now();
  if (!ca_ends_before(security, now + ca_ttl / 2)) co_return JobResult();
  Result<void> done = renew_ca(security, *deps_.options.access.seal, now);
  if (done) done = co_await write(std::move(security));
  if (!done) co_return fail("cannot renew the cluster's CA", done.error());
  log_info("server",
           "renewed the cluster's CA: give TLS clients the new security/authorities.pem "
           "before their copies expire");
  co_return JobResult();
}

Result<void> SecurityController::bridge_expired_ca(api::ClusterSecurity& security, Nanos unix_now) {
  if (!ca_ends_before(security, unix_now + renewal_margin(security))) return {};
  if (bridged_.modify_index != security.modify_index) {
    CONCLAVE_TRY(renew_ca(security, *deps_.options.access.seal, unix_now));
    bridged_ = security;
  }
  security = bridged_;
  return {};
}

Task<Result<api::NewJoinToken>> SecurityController::create_join_token_on_main(
    api::JoinTokenRequest request) {
  if (!deps_.raft.is_leader()) co_return fail_without_leader();
  api::ClusterSecurity security = read();
  if (security.step == api::SecurityStep::open) {
    co_return fail(
        ErrorCode::failed,
        "an unsecured cluster needs no join tokens: any node that can reach it may join");
  }
  if (security.join_tokens.size() >= join_tokens_max) {
    co_return fail(ErrorCode::too_many, "there are too many join tokens: remove some");
  }
  Nanos ttl = join_token_ttl;
  if (!request.ttl.empty()) {
    CONCLAVE_CO_TRY_ASSIGN(const auto given, parse_duration(request.ttl));
    if (given <= Nanos{}) co_return refuse("the TTL of a join token must be positive");
    ttl = given;
  }
  JoinToken token{.ca = {fingerprint_of(security.ca_bundle)},
                  .id = random_uuid(),
                  .secret = {random_bytes(secret_bytes)}};
  for (const raft::Server& server : deps_.raft.configuration().servers) {
    token.servers.push_back(server.address);
  }
  const api::JoinTokenRecord record{.id = token.id,
                                    .secret_hash = {sha256(token.secret.data)},
                                    .description = std::move(request.description),
                                    .for_servers = request.for_servers,
                                    .uses_left = request.uses,
                                    .expires_at = deps_.clock.wall_now() + ttl};
  security.join_tokens.push_back(record);
  CONCLAVE_CO_TRY(co_await write(std::move(security)));
  co_return api::NewJoinToken{
      .id = record.id, .token = encode_join_token(token), .expires = format_utc(record.expires_at)};
}

Task<Result<void>> SecurityController::remove_join_token_on_main(std::string id) {
  if (!deps_.raft.is_leader()) co_return fail_without_leader();
  api::ClusterSecurity security = read();
  if (std::erase_if(security.join_tokens, [&](const auto& record) { return record.id == id; }) ==
      0) {
    co_return fail(ErrorCode::not_found,
                   fmt::format("there is no join token with the ID \"{}\"", id));
  }
  co_return co_await write(std::move(security));
}

}  // namespace conclave::daemon
