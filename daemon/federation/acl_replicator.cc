#include "daemon/federation/acl_replicator.h"

#include <algorithm>

#include "api/http/target.h"
#include "base/run/log.h"
#include "base/run/sleep.h"
#include "daemon/tables/acl.h"
#include "daemon/tables/meta.h"

namespace conclave::daemon {
namespace {

constexpr std::size_t acl_export_bytes_max = 256 << 20;
constexpr int copy_rounds_max = 8;
constexpr Nanos acl_pause_min = std::chrono::milliseconds(20);
/// The pause after each copy grows with its size, because both sides read all objects for it.
constexpr Nanos acl_pause_per_token = std::chrono::microseconds(50);

}  // namespace

AclReplicator::AclReplicator(FederationParts& parts, Links& links)
    : parts_(parts),
      links_(links),
      failing_(parts.metrics.gauge(
          "conclave.acl.replication.failing",
          "1 on a leader that cannot copy the ACL objects of the primary datacenter")) {}

bool AclReplicator::follows(const std::string& primary) const {
  return parts_.leading && !parts_.stopped && parts_.is_secondary() && parts_.primary() == primary;
}

void AclReplicator::tick() {
  if (followed_.empty() && follows(parts_.primary())) {
    followed_ = parts_.primary();
    parts_.main.spawn("acl replication", follow(followed_));
  } else if (!follows(followed_)) {
    latest_ = nullptr;
    if (cancel_ != nullptr) std::exchange(cancel_, nullptr)->cancel();
  } else {
    parts_.main.spawn("acl repair", copy_latest());
  }
}

Task<Result<AclExport>> AclReplicator::fetch(std::string datacenter, std::string* index) {
  api::Request request = api::make_request(api::Method::get, acl_export_path);
  request.set_header("x-consul-token", parts_.replication_token());
  std::shared_ptr<api::CallCancel> cancel;
  if (index != nullptr) {
    api::set_parameter(request, "index", *index);
    cancel = cancel_ = std::make_shared<api::CallCancel>();
  }
  auto response =
      co_await links_.call(datacenter, std::move(request), parts_.options.server.name, cancel);
  if (response && index != nullptr) {
    const auto at = std::ranges::find(response->headers, "X-Consul-Index", &api::Header::name);
    if (at != response->headers.end()) *index = at->value;
  }
  const auto body = co_await body_of(std::move(response), acl_export_bytes_max);
  if (body) co_return api::decode_record<AclExport>(*body);
  const char* hint = body.error().code == ErrorCode::denied
                         ? " (this datacenter needs a link token of that one, or "
                           "acl.tokens.replication with acl:write)"
                         : "";
  co_return fail(ErrorCode::failed, "cannot read the ACL objects of " + datacenter + ": " +
                                        body.error().message + hint);
}

Task<void> AclReplicator::follow(std::string primary) {
  std::string index = "0";
  while (follows(primary)) {
    auto source = co_await fetch(primary, &index);
    if (!follows(primary)) break;
    if (source && !source->is_primary) {
      source = fail(ErrorCode::failed, primary + " is not the primary datacenter");
    }
    if (!source) {
      note(std::unexpected(source.error()));
      index = "0";
      co_await sleep_for(parts_.main, std::chrono::milliseconds(500));
      continue;
    }
    const Nanos pause = acl_pause_min + acl_pause_per_token * source->tokens.size();
    latest_ = std::make_shared<const AclExport>(std::move(*source));
    co_await copy_latest();
    co_await sleep_for(parts_.main, pause);
  }
  latest_ = copied_ = nullptr;
  followed_.clear();
  status_.is_failing = false;
  failing_.set(0);
}

Task<void> AclReplicator::copy_latest() {
  const auto local_index = [this] { return read_meta(parts_.reader.open().rows()).acl_index; };
  while (!is_copying_ && latest_ != nullptr &&
         (copied_ != latest_ || local_index_ != local_index())) {
    const auto source = latest_;
    is_copying_ = true;
    const Result<void> done = co_await copy(source);
    is_copying_ = false;
    if (!done || copied_ != source) note(done);
    if (!done) break;
    copied_ = source;
    local_index_ = local_index();
    status_.index = source->index;
  }
}

AclCopyPlan AclReplicator::plan(const AclExport& source) const {
  std::set<std::string> relatives;
  for (const api::Datacenter& datacenter : parts_.stored.datacenters) {
    relatives.insert(datacenter.cluster_id);
  }
  if (source.cluster_id == parts_.cluster().id) relatives.insert("");  // See disown().
  return plan_acl_copy(parts_.reader.open().rows(), source, relatives, parts_.clock.wall_now());
}

Task<Result<void>> AclReplicator::copy(std::shared_ptr<const AclExport> source) {
  for (int round = 0; round < copy_rounds_max; ++round) {
    std::vector<WriteAcl> commands = plan(*source).commands;
    if (commands.empty()) co_return Result<void>();
    for (WriteAcl& body : commands) {
      CONCLAVE_CO_TRY_ASSIGN(const auto outcome, co_await parts_.replica.propose_as_leader(
                                                     {.body = std::move(body), .request_id = {}}));
      if (!outcome.done) break;
    }
  }
  co_return fail(ErrorCode::unavailable, "local changes of ACL objects keep interfering");
}

Task<Result<void>> AclReplicator::disown() {
  AclExport own;
  own.datacenter = parts_.options.datacenter;
  own.cluster_id = parts_.cluster().id;
  const ReadSnapshot snapshot = parts_.reader.open();
  export_acl(snapshot.rows(), parts_.clock.wall_now(), own);
  // Those of logins become local, so that deleting their auth method still ends them.
  std::erase_if(own.tokens, [&](const api::AclToken& token) {
    return !find_acl_token(snapshot.rows(), token.accessor_id)->auth_method.empty();
  });
  // As if it had been sent: links lose their names.
  own = *api::decode_record<AclExport>(api::encode_record(own));
  return copy(std::make_shared<const AclExport>(std::move(own)));
}

void AclReplicator::note(const Result<void>& result) {
  const bool was_failing = std::exchange(status_.is_failing, !result);
  failing_.set(result ? 0 : 1);
  (result ? status_.last_success : status_.last_error) = parts_.clock.wall_now();
  if (result) {
    if (was_failing) log_info("acl", "ACL replication works");
    return;
  }
  status_.last_error_message = result.error().message;
  if (logged_.is_new(result.error().message, parts_.clock.boot_now())) {
    log_warn("acl", "ACL replication: {}", result.error().message);
  }
}

}  // namespace conclave::daemon
