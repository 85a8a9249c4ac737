#pragma once

/// Whose work a request is. Every queue that clients share is fair between flows (fair_queue.h).

#include <cstdint>
#include <memory>

namespace conclave {

class ClientAccount;  ///< base/run/sharing/client_account.h

struct Flow {
  /// nullptr = the server's own work, which is neither queued nor charged.
  std::shared_ptr<ClientAccount> account = nullptr;
  /// The connections of one client take turns. 0 = unknown, as for a forwarded request.
  std::uint64_t connection = 0;
  /// The request keeps something alive, and costs little: a renewal, a ping, a check's result. It
  /// is charged, but waits for no other work and for no limit.
  bool is_vital = false;
};

}  // namespace conclave
