#pragma once

/// While an answer is overdue, suspects its server once a second. Internal to agent/link.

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
  static constexpr std::chrono::seconds patience{1};

  /// The timer may have expired already when the answer comes.
  static void wait(Link& link, const std::shared_ptr<Timer>& timer, std::string server) {
    timer->expires_after(patience);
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
