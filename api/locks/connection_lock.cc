#include "api/locks/connection_lock.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "api/rest/respond.h"
#include "api/rpc/forwarded.h"
#include "base/core/printable.h"
#include "base/run/random.h"
#include "base/run/sleep.h"

namespace conclave::api {
namespace {

constexpr Nanos retry_after = std::chrono::milliseconds(250);
/// After the time to wait, for the cluster to say who has the lock. Then the answer is a 500.
constexpr Nanos last_word_time = std::chrono::seconds(3);
/// After this, what could not be given back is left to end with its lease.
constexpr Nanos give_back_time = std::chrono::minutes(1);
/// The holder's process may have died behind a program that notices only when it writes.
constexpr Nanos sign_of_life_period = std::chrono::seconds(1);

bool is_worth_repeating(const Error& error) {
  return error.code == ErrorCode::unknown_outcome || error.code == ErrorCode::unavailable;
}

/// For calls that no client waits for.
bool may_work_later(const Error& error) {
  return is_worth_repeating(error) || error.code == ErrorCode::no_leader ||
         error.code == ErrorCode::too_many;
}

}  // namespace

/// The parked response. It answers in time, whatever the coroutine waits for.
class CarriedClaim::WaitingClient final : public Parked {
 public:
  explicit WaitingClient(std::shared_ptr<CarriedClaim> claim)
      : claim_(std::move(claim)), timer_(claim_->carrier_.loop_.executor()) {}
  ~WaitingClient() override {
    claim_->complete_ = nullptr;
    claim_->early_answer_.reset();
    if (std::exchange(claim_->is_answered_, true)) return;
    claim_->is_over_ = true;
    claim_->interrupt();
  }

  void start(std::function<void(Response)> complete) override {
    if (claim_->early_answer_) return complete(*std::exchange(claim_->early_answer_, std::nullopt));
    claim_->complete_ = std::move(complete);
    after(claim_->deadline_ - claim_->carrier_.clock_.boot_now());
  }

 private:
  void after(Nanos time) {
    timer_.expires_after(time);
    timer_.async_wait([this, weak = std::weak_ptr(claim_)](boost::system::error_code error) {
      const auto claim = weak.lock();
      // Until it is answered, this object exists.
      if (error || claim == nullptr || claim->is_answered_) return;
      if (std::exchange(claim->is_over_, true)) {
        return claim->answer(text_response(500, std::string(no_cluster_leader)));
      }
      after(last_word_time);
      claim->interrupt();
    });
  }

  const std::shared_ptr<CarriedClaim> claim_;
  Timer timer_;
};

/// The body of the answer to a holder: the token, then a line every second.
class CarriedClaim::HoldingClient final : public BodyStream {
 public:
  explicit HoldingClient(std::shared_ptr<CarriedClaim> claim) : claim_(std::move(claim)) {}
  ~HoldingClient() override { HoldingClient::client_gone(); }

  Task<Result<std::string>> next() override {
    CarriedClaim& claim = *claim_;
    if (!token_.empty()) co_return std::exchange(token_, {});
    if (!claim.is_over_ && claim.lost_.empty()) {
      const Nanos left = claim.lease_->certain_until - claim.carrier_.clock_.boot_now();
      co_await claim.changed_.wait_for(std::min(left, sign_of_life_period));
    }
    if (claim.is_over_) co_return std::string();
    if (claim.lost_.empty() && claim.is_certain()) co_return "\n";
    if (claim.lost_.empty()) claim.lost_ = "no leader has confirmed it for too long";
    co_return fail(ErrorCode::conflict, "lock " + in_quotes(lock_) + " is lost: " + claim.lost_);
  }
  std::optional<std::uint64_t> length() const override { return std::nullopt; }
  void client_gone() override {
    claim_->is_over_ = true;
    claim_->interrupt();
  }

 private:
  const std::shared_ptr<CarriedClaim> claim_;
  const std::string lock_ = claim_->stake_->lock;
  std::string token_ = std::to_string(claim_->stake_->fence) + "\n";
};

CarriedClaim::CarriedClaim(ClaimCarrier& carrier, std::shared_ptr<ClaimCalls> calls, Nanos wait)
    : carrier_(carrier),
      calls_(std::move(calls)),
      deadline_(carrier.clock_.boot_now() + wait),
      changed_(carrier.loop_) {}

Task<Result<Response>> CarriedClaim::begin(std::shared_ptr<CarriedClaim> claim) {
  const Result<void> arrived = co_await claim->arrive();
  Result<Response> response;
  if (!arrived) {
    response = std::unexpected(arrived.error());
    claim->is_answered_ = true;
  } else if (claim->stake_->holds && (claim->stake_->is_lasting || claim->is_certain())) {
    response = claim->granted();
    claim->is_answered_ = true;
  } else {
    response->parked = std::make_unique<WaitingClient>(claim);
    response->watches_client = true;
  }
  Loop& loop = claim->carrier_.loop_;
  loop.spawn("claim", carry(std::move(claim)));
  co_return response;
}

Task<void> CarriedClaim::carry(std::shared_ptr<CarriedClaim> claim) {
  ClaimCarrier& carrier = claim->carrier_;
  ++carrier.claims_;
  if (!claim->is_answered_) co_await claim->wait_and_answer();
  if (claim->is_granted_ && !claim->stake_->is_lasting) co_await claim->hold();
  const bool is_the_clients = claim->is_granted_ && claim->stake_->is_lasting;
  const bool keeps_place =
      claim->stake_ && claim->stake_->has_owner && claim->stake_->needs_confirmation;
  const bool ends_with_lease = carrier.is_stopping_ && (claim->is_granted_ || keeps_place);
  if (!is_the_clients && !ends_with_lease) co_await claim->give_back();
  --carrier.claims_;
  if (carrier.is_stopping_) carrier.changed_.notify_all();
}

Task<Result<void>> CarriedClaim::arrive() {
  for (bool is_last = false;; is_last = true) {
    if (pending_id_.empty()) {
      auto lease = co_await carrier_.lease();
      if (!lease) co_return std::unexpected(std::move(lease).error());
      lease_ = std::move(*lease);
      pending_id_ = random_uuid();
    }
    auto stake = co_await calls_->take(lease_->id, pending_id_);
    if (stake || stake.error().code != ErrorCode::unknown_outcome) pending_id_.clear();
    if (stake) {
      stake_ = std::move(*stake);
      co_return Result<void>();
    }
    if (stake.error().code != ErrorCode::not_found) co_return std::unexpected(stake.error());
    carrier_.retire(lease_);
    if (is_last) co_return fail(ErrorCode::unavailable, stake.error().message);
  }
}

Task<void> CarriedClaim::wait_and_answer() {
  const Result<Standing> standing = co_await await_grant();
  if (is_answered_) co_return;
  if (!standing) co_return answer(error_response(standing.error()));
  if (*standing == Standing::holds) co_return answer(granted());
  // Only the leader's word shows that another client has the lock.
  Result<std::string> refusal = fail(ErrorCode::no_leader, std::string(no_cluster_leader));
  if (stake_) refusal = co_await calls_->release(*stake_);
  if (!refusal) co_return answer(text_response(500, refusal.error().message));
  stake_.reset();
  answer(text_response(409, std::move(*refusal)));
}

Task<Result<Standing>> CarriedClaim::await_grant() {
  while (!is_over_) {
    const Result<Standing> standing = co_await take_next_step();
    if (!standing && !is_worth_repeating(standing.error())) co_return standing;
    if (standing == Standing::holds || standing == Standing::gone) co_return standing;
    if (standing == Standing::orphaned) stake_.reset();
    if (!standing && !is_over_) co_await changed_.wait_for(retry_after);
  }
  co_return Standing::waits;
}

/// `holds`: the client may be told so.
Task<Result<Standing>> CarriedClaim::take_next_step() {
  if (!stake_) {
    const Result<void> arrived = co_await arrive();
    if (!arrived) co_return std::unexpected(arrived.error());
    co_return Standing::waits;
  }
  watching_ = std::make_shared<CallCancel>();
  const Result<Standing> standing = co_await calls_->watch(*stake_, Standing::waits, watching_);
  if (standing != Standing::holds) co_return standing;
  if (!stake_->is_lasting && !is_certain()) {
    co_return fail(ErrorCode::unavailable, "the lease may have ended");
  }
  if (!stake_->needs_confirmation || is_answered_) co_return standing;
  const Result<bool> confirmed = co_await calls_->confirm(*stake_);
  if (!confirmed) co_return std::unexpected(confirmed.error());
  co_return *confirmed ? Standing::holds : Standing::orphaned;
}

/// Until the client leaves or has lost the lock. Failures to watch are the lease's business.
Task<void> CarriedClaim::hold() {
  while (!is_over_ && lost_.empty()) {
    watching_ = std::make_shared<CallCancel>();
    const Result<Standing> standing = co_await calls_->watch(*stake_, Standing::holds, watching_);
    if (standing == Standing::gone || standing == Standing::orphaned) {
      lost_ = "another client has released it, or a snapshot was restored";
    } else if (!standing && standing.error().code == ErrorCode::denied) {
      lost_ = standing.error().message;
    } else if (!standing && !is_over_) {
      co_await changed_.wait_for(retry_after);
    }
  }
  changed_.notify_all();
  if (!lost_.empty()) co_await sleep_for(carrier_.loop_, holder_grace);
}

Task<void> CarriedClaim::give_back() {
  const Nanos give_up = carrier_.clock_.boot_now() + give_back_time;
  Result<void> done;
  while (stake_ || !pending_id_.empty()) {
    if (!done) co_await sleep_for(carrier_.loop_, retry_after);
    if (stake_) {
      const Result<std::string> released = co_await calls_->release(*stake_);
      if (released) co_return;
      done = std::unexpected(released.error());
    } else if (auto stake = co_await calls_->take(lease_->id, pending_id_)) {
      stake_ = std::move(*stake);
      done = {};
    } else {
      done = std::unexpected(stake.error());
    }
    const bool may_last = stake_ && stake_->is_lasting;
    if (done ||
        (may_work_later(done.error()) && (may_last || carrier_.clock_.boot_now() < give_up)))
      continue;
    co_return carrier_.retire(lease_);
  }
}

Response CarriedClaim::granted() {
  is_granted_ = true;
  is_over_ = false;
  Response response = token_response(stake_->fence);
  if (stake_->is_lasting) return response;
  response.set_header("X-Accel-Buffering", "no");  // For nginx.
  response.body = std::make_unique<HoldingClient>(shared_from_this());
  response.watches_client = true;
  return response;
}

void CarriedClaim::answer(Response response) {
  if (std::exchange(is_answered_, true)) return;
  if (const auto complete = std::exchange(complete_, nullptr)) return complete(std::move(response));
  early_answer_ = std::move(response);
}

void CarriedClaim::interrupt() {
  if (const auto watching = std::exchange(watching_, nullptr)) watching->cancel();
  changed_.notify_all();
}

}  // namespace conclave::api
