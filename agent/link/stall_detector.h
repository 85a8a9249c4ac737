#pragma once

/// Marks a server as suspect once a second while its response is overdue. Internal to agent/link.

#include <chrono>
#include <memory>
#include <string>
#include <utility>

#include "agent/link/link.h"
#include "base/run/sleep.h"

namespace conclave::agent {

class Link::StallDetector {
 public:
  StallDetector(Link& link, std::string server)
      : timer_(std::make_shared<Timer>(link.main_.executor())) {
    wait(link, timer_, std::move(server));
  }

 private:
  static constexpr std::chrono::seconds interval{1};

  /// The handler holds a weak pointer: the timer may already have fired when the response arrives.
  static void wait(Link& link, const std::shared_ptr<Timer>& timer, std::string server) {
    timer->expires_after(interval);
    timer->async_wait([&link, weak = std::weak_ptr(timer),
                       server = std::move(server)](const boost::system::error_code& error) {
      const auto again = weak.lock();
      if (error || !again) return;
      link.suspect(server);
      wait(link, again, server);
    });
  }

  const std::shared_ptr<Timer> timer_;
};

}  // namespace conclave::agent
