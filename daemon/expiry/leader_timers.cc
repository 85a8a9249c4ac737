#include "daemon/expiry/leader_timers.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "api/model/record.h"
#include "base/run/log.h"
#include "base/run/run_on.h"
#include "base/run/sleep.h"

namespace conclave::daemon {
namespace {

/// The longest time that a renewal is held; longer than a proposal waits for a leader.
constexpr Nanos renewal_hold_max = std::chrono::seconds(10);

/// How long a renewal waits for a leader (Consul's performance.rpc_hold_timeout), and how often it
/// asks meanwhile.
constexpr Nanos leader_wait_max = std::chrono::seconds(7);

constexpr Nanos ask_again_after = std::chrono::milliseconds(50);

/// Proposed to end in one look at the clock; the rest in the next.
constexpr std::size_t expiries_max = 512;

std::unexpected<Error> not_leading() { return fail(ErrorCode::no_leader, "No cluster leader"); }

/// Renewing twice does no harm, so a lost answer is asked for again.
bool may_ask_again(ErrorCode code) {
  return code == ErrorCode::no_leader || code == ErrorCode::io ||
         code == ErrorCode::unknown_outcome;
}

constexpr Nanos expire_again_after = std::chrono::seconds(1);

}  // namespace

LeaderTimers::LeaderTimers(Loop& main, Replica& replica, const Clock& clock, Metrics& metrics,
                           TimerKind kind)
    : main_(main),
      replica_(replica),
      clock_(clock),
      kind_(std::move(kind)),
      timers_(kind_.factor),
      outcomes_(main),
      leader_(main, metrics, kind_.method) {}

void LeaderTimers::connect(api::Rpc& rpc, api::RpcHandlers& handlers) {
  leader_.connect(rpc);
  handlers.add(kind_.method, [this](const api::RpcPeer&, std::string body) {
    return answer_call(std::move(body));
  });
}

void LeaderTimers::stop() {
  stopped_ = true;
  outcomes_.notify_all();
}

void LeaderTimers::reset(bool is_leading) {
  leading_ = is_leading;
  ++leadership_;
  timers_.clear();
  outcomes_.notify_all();
}

void LeaderTimers::end(const std::string& id) {
  timers_.end(id);
  outcomes_.notify_all();
}

void LeaderTimers::tick() {
  // A task that waits for an outcome or a leader checks its deadline, too.
  outcomes_.notify_all();
  if (!leading_ || stopped_) return;
  for (const std::string& id : timers_.take_expired(clock_.boot_now(), expiries_max)) {
    main_.spawn("expiry", expire(id, kind_.expiry(id), leadership_));
  }
}

/// Once its end is proposed, an object cannot be saved: the proposal may be applied whatever was
/// answered.
Task<void> LeaderTimers::expire(std::string id, Command command, std::uint64_t leadership) {
  while (still_leads(leadership)) {
    const auto outcome = co_await replica_.propose_as_leader(command);
    if (outcome && outcome->etcd.fault != api::etcd::EtcdError::busy) {
      kind_.expired.add();
      log_debug("leases", "{} {} expired", kind_.noun, id);
      // A client may have created another object with this id since.
      if (still_leads(leadership) && timers_.is_expiring(id)) timers_.end(id);
      outcomes_.notify_all();
      co_return;
    }
    if (!outcome) {
      log_warn("leases", "{} {} has expired but could not be invalidated yet: {}", kind_.noun, id,
               outcome.error().message);
    }
    co_await sleep_for(main_, expire_again_after);
  }
}

Task<Result<bool>> LeaderTimers::renew(std::string id) {
  CONCLAVE_CO_TRY_ASSIGN(const auto answer, co_await ask(std::move(id), false));
  co_return answer.renewed == Renewed::yes;
}

Task<Result<std::optional<Nanos>>> LeaderTimers::remaining(std::string id) {
  CONCLAVE_CO_TRY_ASSIGN(const auto answer, co_await ask(std::move(id), true));
  co_return answer.renewed == Renewed::yes ? std::optional(answer.remaining) : std::nullopt;
}

Task<Result<RenewAnswer>> LeaderTimers::ask(std::string id, bool only_asks) {
  if (main_.is_here()) return ask_on_main(std::move(id), only_asks);
  return run_on(main_, ask_on_main(std::move(id), only_asks));
}

Task<Result<RenewAnswer>> LeaderTimers::ask_on_main(std::string id, bool only_asks) {
  const Nanos give_up = clock_.boot_now() + leader_wait_max;
  for (;;) {
    auto answer = co_await ask_once(id, only_asks, give_up - clock_.boot_now());
    if (answer || !may_ask_again(answer.error().code) || !leader_.is_connected()) co_return answer;
    const Nanos left = give_up - clock_.boot_now();
    if (stopped_ || left <= Nanos::zero()) co_return not_leading();
    co_await outcomes_.wait_for(std::min(left, ask_again_after));
  }
}

Task<Result<RenewAnswer>> LeaderTimers::ask_once(std::string id, bool only_asks, Nanos time_left) {
  if (leading_) co_return co_await answer_when_known(std::move(id), only_asks);
  const LeaderInfo leader = replica_.leader();
  if (leader.is_leader || leader.leader_address.empty() || !leader_.is_connected())
    co_return not_leading();
  const Nanos timeout = std::max(time_left, ask_again_after);
  if (only_asks) {
    RenewCall question{.sessions = {std::move(id)}, .only_asks = true};
    CONCLAVE_CO_TRY_ASSIGN(const auto answers, co_await leader_.call(leader.leader_address,
                                                                     std::move(question), timeout));
    co_return answers.answers.front();
  }
  CONCLAVE_CO_TRY_ASSIGN(const auto renewed,
                         co_await leader_.renew(leader.leader_address, std::move(id), timeout));
  co_return RenewAnswer{renewed ? Renewed::yes : Renewed::no};
}

/// A leader that was deposed without knowing must not promise anything: its successor gave
/// every object its full time before this promise. A lease that is valid now excludes that.
Task<Result<void>> LeaderTimers::hold_lease() {
  const std::uint64_t leadership = leadership_;
  while (still_leads(leadership)) {
    ReadPermit permit;
    if (replica_.read_permit_now(Consistency::standard, permit)) co_return Result<void>{};
    CONCLAVE_CO_TRY(co_await replica_.read_permit(Consistency::standard));
    if (!replica_.read_permit_now(Consistency::standard, permit)) {
      co_await outcomes_.wait_for(ask_again_after);
    }
  }
  co_return not_leading();
}

RenewAnswer LeaderTimers::answer_now(const std::string& id, bool only_asks) {
  if (only_asks) {
    const auto left = timers_.remaining(id, clock_.boot_now());
    return {left ? Renewed::yes : Renewed::no, left.value_or(Nanos::zero())};
  }
  const auto renewal = timers_.renew(id, clock_.boot_now());
  if (renewal == SessionTimers::Renewal::expiring) return {Renewed::expiring};
  return {renewal == SessionTimers::Renewal::renewed ? Renewed::yes : Renewed::no};
}

Task<Result<RenewAnswer>> LeaderTimers::answer_when_known(std::string id, bool only_asks) {
  const Nanos give_up = clock_.boot_now() + renewal_hold_max;
  const std::uint64_t leadership = leadership_;
  while (still_leads(leadership)) {
    CONCLAVE_CO_TRY(co_await hold_lease());
    if (!still_leads(leadership)) break;
    const RenewAnswer answer = answer_now(id, only_asks);
    if (answer.renewed != Renewed::expiring) co_return answer;
    const Nanos left = give_up - clock_.boot_now();
    if (left <= Nanos::zero())
      co_return fail(ErrorCode::unknown_outcome, "the session is expiring");
    co_await outcomes_.wait_for(left);
  }
  co_return not_leading();
}

/// What other servers pass on; never passed on from here.
Task<Result<std::string>> LeaderTimers::answer_call(std::string body) {
  const auto call = api::decode_record<RenewCall>(body);
  if (!call || call->sessions.empty() || (call->hold && call->sessions.size() != 1)) {
    co_return fail(ErrorCode::bad_request, "the request contains no sessions");
  }
  RenewAnswers answers;
  if (call->hold) {
    CONCLAVE_CO_TRY_ASSIGN(const auto answer, co_await answer_when_known(call->sessions[0], false));
    answers.answers.push_back(answer);
    co_return api::encode_record(answers);
  }
  CONCLAVE_CO_TRY(co_await hold_lease());
  for (const std::string& id : call->sessions)
    answers.answers.push_back(answer_now(id, call->only_asks));
  co_return api::encode_record(answers);
}

}  // namespace conclave::daemon
