#include "daemon/cluster/members/async_mutex.h"

namespace conclave::daemon {

Task<Result<AsyncMutex::Guard>> AsyncMutex::take() {
  const Nanos deadline = clock_.boot_now() + timeout_;
  if (taken_ && released_.waiting() >= waiting_max_) {
    co_return fail(ErrorCode::too_many, "too many membership changes are waiting; try again");
  }
  while (taken_) {
    if (!co_await released_.wait_for(deadline - clock_.boot_now()) && taken_) {
      co_return fail(ErrorCode::unavailable,
                     "another membership change is still in progress; try again later");
    }
  }
  co_return Guard(*this);
}

}  // namespace conclave::daemon
