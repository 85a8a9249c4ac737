#include "daemon/ports/etcd/server/large_requests.h"

#include "base/run/sharing/memory_budget.h"

namespace conclave::daemon::etcd {

LargeRequests::Ticket LargeRequests::admit(const ClientAccount& account, Nanos now) {
  std::erase_if(latest_, [](const auto& entry) { return entry.second.expired(); });
  std::weak_ptr<const Nanos>& latest = latest_[&account];
  Ticket ticket = latest.lock();
  if (ticket && now - *ticket < wait_max && MemoryBudget::of_process().is_large_holder(account))
    return nullptr;
  ticket = std::make_shared<const Nanos>(now);
  latest = ticket;
  return ticket;
}

}  // namespace conclave::daemon::etcd
