#include "base/run/cancel_token.h"

#include <atomic>

namespace conclave {

struct CancelToken::State {
  const Nanos began;
  std::atomic<Nanos> timeout = Nanos::max();
  std::atomic<bool> is_cancelled = false;
};

CancelToken::CancelToken(Nanos began) : state_(std::make_shared<State>(began)) {}

void CancelToken::cancel() const {
  if (state_ != nullptr) state_->is_cancelled.store(true, std::memory_order_relaxed);
}

void CancelToken::expire_after(Nanos timeout) const {
  if (state_ != nullptr && timeout < state_->timeout.load())
    state_->timeout.store(timeout, std::memory_order_relaxed);
}

Result<void> CancelToken::check(Nanos now) const {
  if (state_ == nullptr) return {};
  const Nanos age = now - state_->began;
  if (age >= state_->timeout.load())
    return fail(ErrorCode::unavailable, Reason::deadline_exceeded, "context deadline exceeded");
  if (age >= cancel_grace && state_->is_cancelled)
    return fail(ErrorCode::unavailable, Reason::cancelled,
                "the client closed its connection while the request was waiting");
  return {};
}

}  // namespace conclave
