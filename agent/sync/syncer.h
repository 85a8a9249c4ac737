#pragma once

/// Anti-entropy: makes the catalog equal to the local state. It sends changes at once, compares
/// everything at the start and about every minute, and retries with a growing delay. There is one
/// pass at a time, so that the catalog gets changes in order. Agent loop.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "agent/acl/grants.h"
#include "agent/acl/own_tokens.h"
#include "agent/link/catalog_client.h"
#include "agent/local/local_state.h"
#include "agent/rules/sync_plan.h"
#include "base/core/duration.h"
#include "base/core/rng.h"
#include "base/jobs/runner.h"
#include "base/run/clock.h"
#include "base/run/condition.h"
#include "base/run/loop.h"

namespace conclave::agent {

struct SyncOptions {
  Nanos full_interval = std::chrono::minutes(1);  ///< Grows with the cluster: see sync_scale().
  /// Returns the number of nodes in the cluster. Runs on the agent loop; may be empty.
  std::function<Task<std::size_t>()> cluster_size = {};
  /// For the node, and for services and checks without a token of their own; nullptr = none.
  const OwnTokens* tokens = nullptr;
  /// Called when the reason changes why the catalog cannot be updated; "" = it can. May be empty.
  std::function<void(const std::string& problem)> on_problem = {};
  /// Lets each full sync find services whose token has lost its permission; nullptr = it does not.
  Grants* grants = nullptr;
};

class Syncer {
 public:
  /// The job begins with a full sync.
  Syncer(JobRunner& jobs, LocalState& local, CatalogClient& catalog, SyncOptions options, Rng rng);
  Syncer(const Syncer&) = delete;
  Syncer& operator=(const Syncer&) = delete;

  /// Sends nothing more, although the other jobs go on.
  void stop() { job_.stop(); }
  /// Undoes stop(), and compares everything with the catalog.
  void resume();

  /// Call when a server or a leader is reachable again. Starts a full sync: now if there is
  /// something to send, otherwise within seconds.
  void sync_soon();
  /// Starts a full sync at once. In a large fleet it waits as sync_soon() does.
  void sync_after_restore();

  /// Sends all changes made before this call, and returns after the attempt. Failures are logged
  /// and retried later.
  Task<void> push();
  /// Compares everything with the catalog and corrects it. True if all is in sync afterwards.
  Task<bool> full_sync();

 private:
  /// `hopeless`: the remaining operations were not tried, because they would have failed, too.
  enum class Verdict { done, refused, hopeless };

  void wake();
  Task<JobResult> sync_due(JobRun run);
  Task<void> await_restored_checks();
  Task<void> take_turn();
  void end_turn(std::uint64_t covers);
  Task<void> review_tokens();
  Task<bool> pass();
  Task<Verdict> carry_out_all(std::vector<SyncOperation> operations);
  std::size_t concurrent_count(std::span<const SyncOperation> operations) const;
  Task<std::vector<Result<void>>> carry_out_together(std::span<const SyncOperation> operations);
  void log_failure(const SyncOperation& operation, const Error& error);
  Task<Result<void>> carry_out(SyncOperation operation);
  Result<void> check_node_status_is_sent() const;
  Task<Result<void>> send_service(SyncOperation operation);
  Task<Result<void>> send_check(SyncOperation operation);
  Task<Result<void>> send_node();
  Task<Result<void>> send_removal(SyncOperation operation);
  Task<Result<void>> send(CatalogRegistration registration, std::string token);
  Task<Result<void>> add(CatalogRegistration registration, std::string token);
  Task<Result<void>> remove(CatalogDeregistration removal, std::string token);
  std::string own_token(TokenUse use) const;
  std::string token_of(const SyncOperation& operation) const;
  Task<void> withdraw_failing(std::vector<api::HealthCheck> checks);
  void log_denied(const std::string& what, const Error& error);
  CatalogRegistration registration() const;
  std::string problem() const;
  std::string token_problem() const;

  Loop& loop_;
  const Clock& clock_;
  LocalState& local_;
  CatalogClient& catalog_;
  const SyncOptions options_;
  Rng rng_;
  Condition turns_;
  bool busy_ = false;
  std::uint64_t requested_ = 0;        ///< Number of calls of push().
  std::uint64_t completed_ = 0;        ///< How many of them a pass has covered.
  std::uint32_t failures_ = 0;         ///< Consecutive ones.
  Nanos next_full_{};                  ///< Boot time.
  std::optional<Nanos> restored_due_;  ///< Boot time; when the wait for restored checks ends.
  Nanos next_refusal_line_{};          ///< Boot time; a refused name is refused again and again.
  /// What the servers refuse to take for want of a right, and the reason that the log has.
  std::map<std::string, std::string> denied_;
  /// The tokens that review_tokens() found to be deleted or insufficient, by service ID.
  std::map<std::string, std::string> unfit_tokens_;
  std::string last_failure_;
  std::string reported_problem_;
  std::size_t nodes_ = 0;     ///< In the cluster, at the last successful full sync; 0 = never.
  bool is_woken_ = false;     ///< Something has changed since the job last sent anything.
  bool is_outdated_ = false;  ///< The catalog was replaced after the last full sync began.
  Job& job_;
};

}  // namespace conclave::agent
