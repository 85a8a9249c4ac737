#include "base/run/alarm.h"

#include <boost/asio/post.hpp>
#include <chrono>

#include "base/core/assert.h"
#include "base/run/sleep.h"

namespace conclave {

using Time = std::chrono::steady_clock::time_point;

struct Alarm::State {
  explicit State(Executor loop) : timer(loop) {}

  Timer timer;
  Time rings_at = Time::max();  ///< When the timer fires.
  Callback task;                ///< nullptr if no task is waiting.
};

Alarm::Alarm(Executor loop) : state_(std::make_shared<State>(loop)) {}

Alarm::~Alarm() = default;

void Alarm::set(Callback task, Nanos timeout) {
  CONCLAVE_ASSERT(!state_->task);
  state_->task = std::move(task);
  const Time latest = std::chrono::steady_clock::now() + timeout;
  if (state_->rings_at <= latest) return;
  state_->rings_at = latest;
  state_->timer.expires_at(latest);
  state_->timer.async_wait([weak = std::weak_ptr(state_)](boost::system::error_code error) {
    const auto state = weak.lock();
    if (error || !state) return;
    state->rings_at = Time::max();
    if (auto woken = std::exchange(state->task, nullptr)) woken({});
  });
}

void Alarm::ring() {
  if (auto woken = std::exchange(state_->task, nullptr)) woken({});
}

void Alarm::ring_soon() {
  if (!state_->task) return;
  boost::asio::post(state_->timer.get_executor(),
                    [woken = std::exchange(state_->task, nullptr)]() mutable { woken({}); });
}

}  // namespace conclave
