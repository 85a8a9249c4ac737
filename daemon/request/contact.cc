#include "daemon/request/contact.h"

#include <chrono>
#include <utility>

#include "base/run/sleep.h"

namespace conclave::daemon {
namespace {

constexpr std::uint64_t contact_ms_max = 2'000;
constexpr std::uint64_t cut_off_after_ms = 5'000;
constexpr Nanos contact_poll_interval = std::chrono::milliseconds(500);

ReadPermit contact_of(Guarded<Replica> replica) {
  ReadPermit permit;
  replica.read_permit_now(Consistency::stale, permit);
  return permit;
}

}  // namespace

bool is_in_contact(Guarded<Replica> replica) {
  const ReadPermit contact = contact_of(replica);
  return contact.known_leader && contact.last_contact_ms < contact_ms_max;
}

bool is_cut_off(Guarded<Replica> replica) {
  return contact_of(replica).last_contact_ms >= cut_off_after_ms;
}

Error cut_off_error() { return {ErrorCode::no_leader, "No cluster leader", Reason::cut_off}; }

Task<void> end_waits_when_cut_off(AccessContext* context) {
  for (bool was_cut_off = false;;) {
    co_await sleep_for(context->loop, contact_poll_interval);
    const bool is_now = is_cut_off(context->replica);
    if (!std::exchange(was_cut_off, is_now) && is_now) Guard::open(context->hub).end_waits();
  }
}

}  // namespace conclave::daemon
