#include "base/run/stall_meter.h"

#include <algorithm>

#include "base/run/log.h"

namespace conclave {
namespace {

constexpr Nanos long_stall = std::chrono::seconds(1);

}  // namespace

StallMeter& StallMeter::of(Loop& loop) {
  return boost::asio::use_service<StallMeter>(loop.context());
}

void StallMeter::start(const Clock& clock, Metrics& metrics) {
  clock_ = &clock;
  delay_ = &metrics.histogram("conclave.loop.stall",
                              "How late the main loop ran a timer; sampled ten times a second");
  seen_at_ = clock.boot_now();
  timer_.emplace(loop_);
  wait();
}

Nanos StallMeter::without_stalls(Nanos now) {
  if (clock_ == nullptr) return now;
  const Nanos silence = now - seen_at_;
  if (silence >= long_stall) {
    recovered_at_ = now + long_stall;
    log_warn("server", "the main loop stood still for about {} ms; that time counts against no TTL",
             silence / std::chrono::milliseconds(1));
  }
  Nanos all_ran_until = seen_at_ + silence_max;
  for (const Other& other : others_) {
    if (!other.has_answered && now - other.asked_at < other_stall_max)
      all_ran_until = std::min(all_ran_until, other.asked_at + silence_max);
  }
  stalled_ += std::max(now - std::max(all_ran_until, seen_at_), Nanos::zero());
  seen_at_ = std::max(seen_at_, now);
  long_stall_from_ = seen_at_ + long_stall;
  return seen_at_ - stalled_;
}

bool StallMeter::has_just_stalled(Nanos now) const {
  return now >= long_stall_from_.load() || now < recovered_at_.load();
}

void StallMeter::wait() {
  timer_->expires_after(period);
  timer_->async_wait([this, due = clock_->boot_now() + period](boost::system::error_code error) {
    if (error) return;
    const Nanos now = clock_->boot_now();
    delay_->observe(std::max(now - due, Nanos::zero()));
    without_stalls(now);
    for (Other& other : others_) {
      if (!other.has_answered.exchange(false)) continue;
      other.asked_at = now;
      other.loop->post([&other] { other.has_answered = true; });
    }
    wait();
  });
}

}  // namespace conclave
