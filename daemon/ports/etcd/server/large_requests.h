#pragma once

/// Lets the large holders of a spent memory budget send their large requests one by one, however
/// many connections they have. Loop thread only.

#include <chrono>
#include <map>
#include <memory>

#include "base/core/duration.h"
#include "base/run/sharing/client_account.h"

namespace conclave::daemon::etcd {

class LargeRequests {
 public:
  /// Holds the time of its admission. The call keeps it until it ends.
  using Ticket = std::shared_ptr<const Nanos>;
  /// A request that takes longer, perhaps because its sender has stopped, holds up no others.
  static constexpr Nanos wait_max = std::chrono::seconds(5);

  /// nullptr: the request must ask again later.
  Ticket admit(const ClientAccount& account, Nanos now);

 private:
  std::map<const ClientAccount*, std::weak_ptr<const Nanos>> latest_;
};

}  // namespace conclave::daemon::etcd
