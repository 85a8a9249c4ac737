#include "api/locks/connection_locks.h"

#include <utility>

#include "api/locks/connection_lock.h"
#include "api/rest/respond.h"
#include "base/run/sleep.h"

namespace conclave::api {
namespace {

constexpr Nanos renewal_period = std::chrono::seconds(1);
constexpr Nanos certain_for = 2 * carrier_ttl - holder_grace;
/// A lease without claims is kept so long for the next one, because opening one is a write.
constexpr Nanos idle_max = std::chrono::minutes(1);

}  // namespace

Task<Result<Response>> ClaimCarrier::take(std::shared_ptr<ClaimCalls> calls, Nanos wait) {
  return CarriedClaim::begin(std::make_shared<CarriedClaim>(*this, std::move(calls), wait));
}

Task<Result<std::shared_ptr<CarrierLease>>> ClaimCarrier::lease() {
  used_at_ = clock_.boot_now();
  if (is_opening_) {
    while (is_opening_) co_await changed_.wait_for(idle_max);
    if (!current_ || *current_) co_return current_;
  }
  const Nanos asked_at = clock_.boot_now();
  if (current_ && *current_ && asked_at < (*current_)->certain_until) co_return current_;
  is_opening_ = true;
  Result<std::string> id = co_await calls_->open();
  is_opening_ = false;
  changed_.notify_all();
  if (!id) co_return current_ = std::unexpected(std::move(id).error());
  current_ = std::make_shared<CarrierLease>(CarrierLease{std::move(*id), asked_at + certain_for});
  loop_.spawn("lease of claims", keep(*current_));
  co_return current_;
}

void ClaimCarrier::retire(const std::shared_ptr<CarrierLease>& lease) {
  if (current_ == lease) current_ = nullptr;
}

Task<void> ClaimCarrier::keep(std::shared_ptr<CarrierLease> lease) {
  for (;;) {
    co_await sleep_for(loop_, renewal_period);
    const Nanos asked_at = clock_.boot_now();
    const bool has_claims = lease.use_count() > (current_ == lease ? 2 : 1);
    if (!has_claims && (current_ != lease || asked_at - used_at_ > idle_max)) break;
    const Result<bool> renewed = co_await calls_->renew(lease->id);
    if (renewed == false) break;
    if (renewed) lease->certain_until = asked_at + certain_for;
  }
  lease->certain_until = {};
  retire(lease);
}

Task<void> ClaimCarrier::settle(Nanos patience) {
  const Nanos deadline = clock_.boot_now() + patience;
  while (claims_ > 0 && clock_.boot_now() < deadline) {
    co_await changed_.wait_for(deadline - clock_.boot_now());
  }
}

Response token_response(std::uint64_t fence) {
  Response response = json_response(std::to_string(fence) + "\n");
  response.set_header("X-Conclave-Fence", std::to_string(fence));
  return response;
}

}  // namespace conclave::api
