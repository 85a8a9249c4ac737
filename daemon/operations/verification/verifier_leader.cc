// The leader's part of verifier.h.

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>
#include <vector>

#include "base/core/backoff.h"
#include "base/run/log.h"
#include "daemon/cluster/members/node_names.h"
#include "daemon/core/state/state_machine.h"
#include "daemon/core/state/verification.h"
#include "daemon/operations/verification/report.h"
#include "daemon/operations/verification/schedule.h"
#include "daemon/operations/verification/verifier.h"

namespace conclave::daemon {
namespace {

/// How long a server runs before it begins the schedule or a scheduled verification, unless the
/// interval is shorter. After an outage the other servers are back by then.
constexpr Nanos verifier_warm_up = std::chrono::minutes(1);
/// Writes wait during a transfer, so one that fails is not repeated at once.
constexpr Nanos damaged_hand_over_pause = std::chrono::seconds(10);
/// The pause between two polls doubles from the first value to the second.
constexpr Nanos digest_poll_min = std::chrono::milliseconds(10);
constexpr Nanos digest_poll_max = std::chrono::milliseconds(500);

Command verification_command(VerificationVerb verb, std::optional<api::Verdict> verdict = {}) {
  return {.body = ChangeVerification{.verb = verb, .verdict = std::move(verdict)}};
}

void log_verdict(const api::Verdict& verdict) {
  LogLevel level = LogLevel::error;
  if (verdict.result == api::verification_result::passed) level = LogLevel::info;
  if (verdict.result == api::verification_result::incomplete) level = LogLevel::warn;
  const std::string advice = verdict_advice(verdict);
  log(level, "verify", "verification {} at index {}: {}{}{}", verdict.number, verdict.index,
      verdict_summary(verdict), advice.empty() ? "" : " ", advice);
}

}  // namespace

Task<JobResult> Verifier::lead(JobRun run) {
  // A command would raise a lower level, and rule out a downgrade.
  if (feature_level(reader_->open().rows()) < release_0_3_level) co_return JobResult();
  api::VerificationState state = read_state();
  const Nanos warm_at = started_at_ + std::min(scheduled_interval_, verifier_warm_up);
  if (scheduled_interval_ > Nanos{} && core_.clock.boot_now() >= warm_at) {
    const Nanos now = core_.clock.wall_now();
    const auto due = next_verification(state, scheduled_interval_, now);
    const bool is_due = due && *due <= now;
    if (is_due || state.scheduled_at == Nanos{}) {
      Command command =
          verification_command(is_due ? VerificationVerb::begin : VerificationVerb::schedule);
      CONCLAVE_CO_TRY(co_await core_.replica.propose_as_leader(std::move(command)));
      if (run.is_cancelled()) co_return JobResult();
      state = read_state();
    }
  }
  if (state.last) hand_over_if_damaged(*state.last);
  if (!state.is_running()) co_return JobResult();
  co_return co_await conclude(run, state.number);
}

void Verifier::hand_over_if_damaged(const api::Verdict& verdict) {
  if (core_.clock.boot_now() < next_hand_over_) return;
  const auto better = better_leaders(verdict, core_.node_id, core_.log.incarnation);
  if (better.empty()) return;
  for (const raft::PeerStanding& peer : core_.raft.peers()) {
    const Nanos silence =
        core_.raft.tick_length() * static_cast<std::int64_t>(peer.ticks_since_heard);
    const bool is_ready =
        peer.match_index >= core_.raft.commit_index() && silence <= 3 * core_.raft.heartbeat();
    if (!is_ready || std::ranges::find(better, peer.id.value) == better.end()) continue;
    if (!core_.raft.transfer_leadership(peer.id)) continue;
    log_warn("verify", "transferring leadership, because this server's state is damaged");
    next_hand_over_ = core_.clock.boot_now() + damaged_hand_over_pause;
    return;
  }
}

Task<JobResult> Verifier::conclude(JobRun run, std::uint64_t number) {
  NodeNames names(*reader_);
  std::map<std::string, DigestWait> waits;
  constexpr Backoff poll{digest_poll_min, digest_poll_max};
  for (Nanos pause = poll.first;; pause = poll.after(pause)) {
    std::vector<DigestWait*> asked;
    std::vector<raft::Server> pending;
    const raft::Configuration configuration = core_.raft.configuration();
    for (const raft::Server& server : configuration.servers) {
      const std::string& id = server.id.value;
      if (!waits.contains(id)) {
        waits.emplace(id, DigestWait(id, names.name_of(id), core_.clock.boot_now()));
      }
      if (waits.at(id).is_over()) continue;
      asked.push_back(&waits.at(id));
      pending.push_back(server);
    }
    auto answers =
        co_await api::ask_all(core_.main, "digest", pending,
                              [&](const raft::Server& server) { return ask(server, number); });
    std::uint64_t slowest = 100;
    for (std::size_t i = 0; i < asked.size(); ++i) {
      asked[i]->note(std::move(answers[i]), core_.clock.boot_now());
      slowest = std::min(slowest, asked[i]->percent());
    }
    percent_ = slowest;
    const bool is_over = std::ranges::all_of(asked, &DigestWait::is_over);
    if (!is_over) co_await core_.jobs.sleep(pause);
    if (run.is_cancelled()) co_return JobResult();
    if (is_over) break;
  }
  std::vector<ServerDigest> digests;
  digests.reserve(waits.size());
  for (const auto& [id, wait] : waits) digests.push_back(wait.result());
  const api::Verdict verdict = judge_digests(number, core_.raft.configuration(), digests);
  Command command = verification_command(VerificationVerb::end, verdict);
  const auto outcome = co_await core_.replica.propose_as_leader(std::move(command));
  if (!outcome) co_return std::unexpected(outcome.error());
  if (outcome->done) log_verdict(verdict);
  co_return JobResult();
}

Task<Result<DigestAnswer>> Verifier::ask(raft::Server server, std::uint64_t number) {
  if (server.id.value == core_.node_id) co_return own_answer(number);
  co_return co_await api::ask(core_.rpc, server.address, replica_digest_rpc, {number});
}

}  // namespace conclave::daemon
