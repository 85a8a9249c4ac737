#include "agent/sync/syncer.h"

#include <fmt/ranges.h>
#include <algorithm>
#include <utility>

#include "agent/rules/sync_timing.h"
#include "api/model/agent_catalog.h"
#include "base/run/log.h"
#include "base/run/run_together.h"
#include "base/run/sleep.h"

namespace conclave::agent {

namespace {

constexpr const char* node_info = "node info";
constexpr Nanos sync_turn_wait_max = std::chrono::minutes(1);
constexpr Nanos refusal_pause = std::chrono::minutes(1);

/// Further registrations wait until these have been answered.
constexpr std::uint64_t concurrent_writes_max = 16;
constexpr std::size_t blocked_named_max = 10;
/// After so many failed attempts in a row, the failure is reported as a problem.
constexpr unsigned lasting_failures = 2;

}  // namespace

Syncer::Syncer(JobRunner& jobs, LocalState& local, CatalogClient& catalog, SyncOptions options,
               Rng rng)
    : loop_(jobs.loop()),
      clock_(jobs.clock()),
      local_(local),
      catalog_(catalog),
      options_(std::move(options)),
      rng_(rng),
      turns_(loop_),
      job_(jobs.add({.name = "anti_entropy",
                     .begin = [this] { local_.on_change([this] { wake(); }); },
                     .run = [this](JobRun run) { return sync_due(run); }})) {}

void Syncer::wake() {
  is_woken_ = true;
  job_.wake();
}

void Syncer::resume() {
  job_.resume();
  sync_soon();
}

void Syncer::sync_soon() {
  loop_.assert_here();
  const bool told = nodes_ > 0 && failures_ == 0;
  const Nanos delay = told ? reached_delay(nodes_, rng_.next()) : Nanos{};
  next_full_ = std::min(next_full_, clock_.boot_now() + delay);
  wake();
}

void Syncer::sync_after_restore() {
  loop_.assert_here();
  is_outdated_ = true;
  if (sync_scale(nodes_) == 1) next_full_ = {};
  sync_soon();
}

Task<JobResult> Syncer::sync_due(JobRun run) {
  std::optional<Nanos> output_due;
  for (; !run.is_cancelled(); is_woken_ = false) {
    output_due = local_.release_due_outputs();
    // After a failure the next full sync retries everything, but a new change is sent at once.
    if (clock_.boot_now() >= next_full_) {
      co_await full_sync();
    } else if ((failures_ == 0 || is_woken_) && !local_.image().in_sync()) {
      co_await push();
    } else {
      break;
    }
  }
  const Nanos pause = std::min(next_full_, output_due.value_or(next_full_)) - clock_.boot_now();
  if (failures_ == 0) co_return pause;
  co_return JobResult(
      fail(ErrorCode::failed, last_failure_.empty() ? "no leader can be reached" : last_failure_),
      pause);
}

/// Restored checks are critical until they have run. Reporting that at once would end sessions and
/// wake watchers at every restart of an agent whose services are fine.
Task<void> Syncer::await_restored_checks() {
  if (!restored_due_) {
    const auto checks = static_cast<std::int64_t>(local_.checks().size());
    restored_due_ = clock_.boot_now() + restored_check_grace + restored_check_spacing * checks;
  }
  while (local_.unconfirmed_checks() > 0 && clock_.boot_now() < *restored_due_) {
    co_await local_.all_confirmed().wait_for(*restored_due_ - clock_.boot_now());
  }
}

Task<void> Syncer::take_turn() {
  while (busy_) co_await turns_.wait_for(sync_turn_wait_max);
  busy_ = true;
}

void Syncer::end_turn(std::uint64_t covers) {
  completed_ = std::max(completed_, covers);
  busy_ = false;
  turns_.notify_all();
  std::string now = problem();
  if (now == reported_problem_) return;
  reported_problem_ = std::move(now);
  if (options_.on_problem) options_.on_problem(reported_problem_);
}

std::string Syncer::problem() const {
  const LocalImage& image = local_.image();
  if (image.name_is_taken) return "another live node has the same name";
  std::vector<std::string_view> blocked;
  std::string_view reason;
  for (const auto& [what, why] : denied_) {
    const std::string id = what.substr(what.find('=') + 1);
    const bool is_gone = (what.starts_with("service=") && !image.services.contains(id)) ||
                         (what.starts_with("check=") && !image.checks.contains(id));
    if (is_gone) continue;
    if (blocked.size() < blocked_named_max) blocked.push_back(what);
    if (reason.empty()) reason = why;
  }
  if (blocked.empty()) return failures_ >= lasting_failures ? last_failure_ : token_problem();
  return fmt::format("access control blocks {} ({})", fmt::join(blocked, ", "), reason);
}

std::string Syncer::token_problem() const {
  std::vector<std::string> blocked;
  for (const auto& [id, token] : unfit_tokens_) {
    const auto service = local_.image().services.find(id);
    if (service == local_.image().services.end() || service->second.token != token) continue;
    if (blocked.size() < blocked_named_max) blocked.push_back("service=" + id);
  }
  if (blocked.empty()) return "";
  return fmt::format(
      "the token of {} was deleted, has expired or lacks service:write, so no change of its checks "
      "can be written. Register the service again with a valid token",
      fmt::join(blocked, ", "));
}

/// A service that is in sync sends nothing, so only a failing check would reveal a lost token.
Task<void> Syncer::review_tokens() {
  unfit_tokens_.clear();
  if (options_.grants == nullptr || !options_.grants->is_on()) co_return;
  std::map<std::string, std::map<std::string, std::string>> names_by_token;
  for (const auto& [id, row] : local_.image().services) {
    if (!row.token.empty() && local_.image().checks_of.contains(id))
      names_by_token[row.token].emplace(id, row.service.service);
  }
  for (auto& [token, names] : names_by_token) {
    // add() falls back to the node's own token.
    const std::vector<std::string> secrets = {token, own_token(TokenUse::own)};
    for (const std::string& secret : secrets) {
      if (secret.empty() || names.empty() || job_.is_stopped()) break;
      const auto grant = co_await options_.grants->of(secret);
      std::erase_if(names, [&](const auto& service) {
        return grant ? (*grant)->allows(api::Resource::service, api::Level::write, service.second)
                     : grant.error().code != ErrorCode::denied;
      });
    }
    if (job_.is_stopped()) co_return;
    for (const auto& [id, name] : names) unfit_tokens_.emplace(id, token);
  }
}

Task<void> Syncer::push() {
  loop_.assert_here();
  co_await await_restored_checks();
  const std::uint64_t mine = ++requested_;
  while (completed_ < mine) {
    if (busy_) {
      co_await turns_.wait_for(sync_turn_wait_max);
      continue;
    }
    busy_ = true;
    // This pass serves all calls made so far, even if it fails: no call waits for two passes.
    const std::uint64_t covers = requested_;
    if (!co_await pass()) {
      // Never postpone the full sync: the push may fail until that has repaired the catalog.
      next_full_ = std::min(next_full_, clock_.boot_now() + retry_delay(++failures_, rng_.next()));
    }
    end_turn(covers);
  }
}

Task<bool> Syncer::full_sync() {
  loop_.assert_here();
  co_await await_restored_checks();
  co_await take_turn();
  const std::uint64_t covers = requested_;
  is_outdated_ = false;
  const std::string node = local_.image().node.node;
  Result<CatalogImage> image = co_await catalog_.node_image(node, own_token(TokenUse::agent));
  bool done = image.has_value();
  if (done) {
    co_await yield_turn(loop_);
    local_.reconcile_with(*image);
    if (local_.image().node_in_sync) denied_.erase(node_info);
    done = co_await pass();
    if (done) co_await review_tokens();
  } else {
    last_failure_ = image.error().code == ErrorCode::no_leader ? "" : image.error().message;
    log_warn("agent", "Failed to read this node from the catalog, will retry: {}",
             image.error().message);
  }
  if (done) {
    failures_ = 0;
    const std::size_t nodes = options_.cluster_size ? co_await options_.cluster_size() : 1;
    nodes_ = std::max<std::size_t>(nodes, 1);
    next_full_ = clock_.boot_now() + full_sync_delay(options_.full_interval, nodes_, rng_.next());
  } else {
    next_full_ = clock_.boot_now() + retry_delay(++failures_, rng_.next());
  }
  if (is_outdated_) sync_after_restore();
  end_turn(covers);
  co_return done;
}

Task<bool> Syncer::pass() {
  // One call is enough to find out whether there is a leader, and whether this node may use its
  // name. Until both hold, the others would fail.
  bool all = true;
  // The tokens of services need not allow to write the node, so the agent writes that first.
  const bool is_node_first =
      options_.tokens != nullptr && options_.tokens->is_on() && !local_.image().node_in_sync;
  if (is_node_first || failures_ > 0 || local_.image().name_is_taken) {
    const SyncOperation node{SyncOperation::Kind::node, {}, {}, {}};
    std::vector<SyncOperation> one = is_node_first ? std::vector{node} : plan(local_.image(), 1);
    const Verdict first = co_await carry_out_all(std::move(one));
    if (first == Verdict::hopeless) co_return false;
    all = first == Verdict::done;
  }
  co_return co_await carry_out_all(plan(local_.image())) == Verdict::done&& all;
}

Task<Syncer::Verdict> Syncer::carry_out_all(std::vector<SyncOperation> operations) {
  Verdict verdict = Verdict::done;
  for (std::span<const SyncOperation> rest = operations; !rest.empty();) {
    if (job_.is_stopped()) co_return Verdict::hopeless;
    const auto group = rest.first(verdict == Verdict::done ? concurrent_count(rest) : 1);
    rest = rest.subspan(group.size());
    if (verdict != Verdict::done && group.front().id == api::unsynced_check_id) continue;
    const std::vector<Result<void>> results = co_await carry_out_together(group);
    for (std::size_t i = 0; i < group.size(); ++i) {
      if (results[i]) continue;
      const Error& error = results[i].error();
      verdict = Verdict::refused;
      log_failure(group[i], error);
      last_failure_ = error.code == ErrorCode::no_leader ? "" : error.message;
      // The others would fail, too, and each would wait for its timeout.
      if (error.code == ErrorCode::no_leader) co_return Verdict::hopeless;
      if (local_.image().name_is_taken) co_return Verdict::hopeless;
    }
  }
  co_return verdict;
}

/// How many of the first operations may be in flight at once. Only registrations of services are
/// independent of each other. There is at most one for each waiting push(), so a fleet that syncs
/// after an outage still sends one write per agent at a time.
std::size_t Syncer::concurrent_count(std::span<const SyncOperation> operations) const {
  if (failures_ > 0 || !local_.image().node_in_sync) return 1;
  const auto most =
      std::min<std::uint64_t>({operations.size(), requested_ - completed_, concurrent_writes_max});
  std::size_t count = 0;
  while (count < most && operations[count].kind == SyncOperation::Kind::register_service) ++count;
  return std::max<std::size_t>(count, 1);
}

Task<std::vector<Result<void>>> Syncer::carry_out_together(
    std::span<const SyncOperation> operations) {
  if (operations.size() == 1) {
    const Result<void> done = co_await carry_out(operations.front());
    co_return std::vector<Result<void>>(1, done);
  }
  std::vector<Task<Result<void>>> calls;
  calls.reserve(operations.size());
  for (const SyncOperation& operation : operations) calls.push_back(carry_out(operation));
  co_return co_await run_together(&loop_, "catalog write", std::move(calls));
}

void Syncer::log_failure(const SyncOperation& operation, const Error& error) {
  const api::Node& node = local_.image().node;
  if (!local_.image().name_is_taken || error.code == ErrorCode::no_leader) {
    log_warn("agent", "Failed to update {} in the catalog, will retry: {}",
             operation.id.empty() ? "this node" : operation.id, error.message);
  } else if (const Nanos now = clock_.boot_now(); now >= next_refusal_line_) {
    next_refusal_line_ = now + refusal_pause;
    log_error(
        "agent",
        "The name {} belongs to another live node, so this node ({}) and its services are not "
        "registered. Give one of them another node_name: {}",
        node.node, node.id, error.message);
  }
}

Task<Result<void>> Syncer::carry_out(SyncOperation operation) {
  switch (operation.kind) {
    case SyncOperation::Kind::register_service:
      co_return co_await send_service(std::move(operation));
    case SyncOperation::Kind::register_check:
      co_return co_await send_check(std::move(operation));
    case SyncOperation::Kind::node:
      co_return co_await send_node();
    case SyncOperation::Kind::deregister_service:
    case SyncOperation::Kind::deregister_check:
      break;
  }
  co_return co_await send_removal(std::move(operation));
}

CatalogRegistration Syncer::registration() const {
  const api::Node& node = local_.image().node;
  CatalogRegistration body;
  body.datacenter = node.datacenter;
  body.id = node.id;
  body.node = node.node;
  body.address = node.address;
  body.tagged_addresses = node.tagged_addresses;
  body.node_meta = node.meta;
  body.skip_node_update = local_.image().node_in_sync;
  return body;
}

std::string Syncer::own_token(TokenUse use) const {
  return options_.tokens == nullptr ? std::string() : options_.tokens->secret_for(use);
}

/// What was registered without a token is written with its service's, or one of the agent's.
std::string Syncer::token_of(const SyncOperation& operation) const {
  if (!operation.token.empty()) return operation.token;
  if (operation.kind == SyncOperation::Kind::register_check && operation.id == node_maintenance_id)
    return own_token(TokenUse::agent);
  if (const auto check = local_.checks().find(operation.id);
      operation.kind == SyncOperation::Kind::register_check && check != local_.checks().end()) {
    const auto service = local_.services().find(check->second.definition.service_id);
    if (service != local_.services().end()) {
      const auto& [definition, origin] = service->second;
      if (!definition.token.empty()) return definition.token;
      if (origin == Origin::file && operation.id.starts_with(service_maintenance_prefix))
        return own_token(TokenUse::config_files);
    }
  }
  const auto use_for = [&](const auto& records) {
    const auto record = records.find(operation.id);
    const bool is_of_file = record != records.end() && record->second.origin == Origin::file;
    return is_of_file ? TokenUse::config_files : TokenUse::standard;
  };
  switch (operation.kind) {
    case SyncOperation::Kind::register_service:
      return own_token(use_for(local_.services()));
    case SyncOperation::Kind::register_check:
      return own_token(use_for(local_.checks()));
    default:
      return own_token(TokenUse::agent);
  }
}

/// Once, although it is tried again: the servers' text names the token by its accessor.
void Syncer::log_denied(const std::string& what, const Error& error) {
  std::string& reason = denied_[what];
  if (reason == error.message) return;
  reason = error.message;
  log_warn("agent", "Blocked by ACLs, will retry: {}: {}", what, reason);
}

/// What was registered before there was access control has no token, or one that nobody checked:
/// the node's own may write it, too.
Task<Result<void>> Syncer::add(CatalogRegistration body, std::string token) {
  std::string own = own_token(TokenUse::own);
  if (own.empty() || own == token) {
    co_return co_await catalog_.register_node(std::move(body), std::move(token));
  }
  Result<void> done = co_await catalog_.register_node(body, std::move(token));
  if (done || done.error().code != ErrorCode::denied) co_return done;
  const Result<void> by_own = co_await catalog_.register_node(std::move(body), std::move(own));
  co_return by_own ? by_own : done;
}

/// The catalog may still show the services of these checks as passing, and the agent may not say
/// that they fail. It may remove them from its node, though, and so from DNS.
Task<void> Syncer::withdraw_failing(std::vector<api::HealthCheck> checks) {
  const api::Node node = local_.image().node;
  const std::string token = own_token(TokenUse::agent);
  for (const api::HealthCheck& check : checks) {
    if (check.status != "critical" || check.service_id.empty() || token.empty()) continue;
    CatalogDeregistration removal{node.datacenter, node.node, check.service_id, {}};
    // After a failure, the next full sync sends the check again, and so repeats this removal.
    std::ignore = co_await catalog_.deregister(std::move(removal), node.id, token);
  }
}

Task<Result<void>> Syncer::send(CatalogRegistration body, std::string token) {
  const api::Node node = local_.image().node;
  const std::optional<api::NodeService> service = body.service;
  const std::vector<api::HealthCheck> checks = body.checks;
  const bool with_node = !body.skip_node_update;
  Result<void> done = co_await add(std::move(body), std::move(token));
  if (!done && done.error().code != ErrorCode::denied) {
    if (done.error().reason == Reason::node_name_taken) local_.name_refused();
    co_return done;
  }
  const std::string what = service          ? "service=" + service->id
                           : checks.empty() ? node_info
                                            : "check=" + checks.front().check_id;
  if (!done) {
    // What ACLs forbid counts as in sync until the next full sync; otherwise it would be retried
    // without end.
    log_denied(what, done.error());
    co_await withdraw_failing(checks);
  } else {
    denied_.erase(what);
    for (const api::HealthCheck& check : checks) denied_.erase("check=" + check.check_id);
    if (with_node) denied_.erase(node_info);
    if (with_node) local_.node_sent(node);
  }
  if (service) local_.service_sent(*service);
  for (const api::HealthCheck& check : checks) local_.check_sent(check);
  if (!service && checks.empty()) local_.node_sent(node);
  if (!done) co_return Result<void>{};
  if (service) {
    log_info("agent", "Synced service: service={}", service->id);
  } else if (!checks.empty()) {
    log_info("agent", "Synced check: check={}", checks.front().check_id);
  }
  if (with_node) log_info("agent", "Synced node info");
  co_return done;
}

/// Fails if the catalog lacks a critical check of the node, so that a service would look healthy.
Result<void> Syncer::check_node_status_is_sent() const {
  for (const api::HealthCheck& check : local_.checks_of("")) {
    if (parse_status(check.status) != CheckStatus::critical) continue;
    const std::string& id = check.check_id;
    // An agent without a token for its node may never be allowed to write its other checks.
    const bool is_required = id == node_maintenance_id || !own_token(TokenUse::own).empty();
    if (local_.image().unsynced_checks.contains(id) ||
        (is_required && denied_.contains("check=" + id))) {
      return fail(ErrorCode::failed, "the critical check " + id + " must be written first");
    }
  }
  return {};
}

Task<Result<void>> Syncer::send_service(SyncOperation operation) {
  const LocalImage& image = local_.image();
  const auto service = image.services.find(operation.id);
  // It may have been removed or sent while earlier operations ran.
  if (service == image.services.end() || !image.unsynced_services.contains(operation.id)) {
    co_return Result<void>{};
  }
  CONCLAVE_CO_TRY(check_node_status_is_sent());
  CatalogRegistration body = registration();
  body.service = service->second.service;
  for (const std::string& id : operation.checks) {
    const auto check = image.checks.find(id);
    if (check != image.checks.end()) body.checks.push_back(check->second.check);
  }
  co_return co_await send(std::move(body), token_of(operation));
}

Task<Result<void>> Syncer::send_check(SyncOperation operation) {
  const LocalImage& image = local_.image();
  const auto check = image.checks.find(operation.id);
  if (check == image.checks.end() || !image.unsynced_checks.contains(operation.id)) {
    co_return Result<void>{};
  }
  CatalogRegistration body = registration();
  body.checks.push_back(check->second.check);
  co_return co_await send(std::move(body), token_of(operation));
}

Task<Result<void>> Syncer::send_node() {
  if (local_.image().node_in_sync) co_return Result<void>{};
  co_return co_await send(registration(), own_token(TokenUse::agent));
}

/// The token of a registration may be gone by then; the agent's own may remove what is on its node.
Task<Result<void>> Syncer::remove(CatalogDeregistration removal, std::string token) {
  const std::string node_id = local_.image().node.id;
  const std::string own = own_token(TokenUse::agent);
  const bool may_try_own = token != own;
  Result<void> done = co_await catalog_.deregister(removal, node_id, std::move(token));
  if (done || done.error().code != ErrorCode::denied || !may_try_own || own.empty()) co_return done;
  co_return co_await catalog_.deregister(std::move(removal), node_id, own);
}

Task<Result<void>> Syncer::send_removal(SyncOperation operation) {
  const LocalImage& image = local_.image();
  const bool service = operation.kind == SyncOperation::Kind::deregister_service;
  const bool due = service ? image.removed_services.contains(operation.id)
                           : image.removed_checks.contains(operation.id);
  if (!due) co_return Result<void>{};
  CatalogDeregistration body{image.node.datacenter, image.node.node, {}, {}};
  (service ? body.service_id : body.check_id) = operation.id;
  const Result<void> done = co_await remove(std::move(body), token_of(operation));
  const std::string_view what = service ? "service" : "check";
  const std::string removal = "removal of " + std::string(what) + "=" + operation.id;
  if (done) {
    denied_.erase(removal);
    log_info("agent", "Deregistered {}: {}={}", what, what, operation.id);
  } else if (done.error().code == ErrorCode::denied) {
    log_denied(removal, done.error());
  } else {
    co_return done;
  }
  if (service) {
    local_.service_removal_sent(operation.id);
  } else {
    local_.check_removal_sent(operation.id);
  }
  co_return Result<void>{};
}

}  // namespace conclave::agent
