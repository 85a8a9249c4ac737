#include "tests/simulation/sim/zookeeper/socket.h"

#include <algorithm>
#include <utility>

#include "tests/simulation/sim/replica.h"
#include "tests/simulation/sim/zookeeper/host.h"

namespace conclave::sim {

TreeSocket::TreeSocket(SimServer& server, std::string address,
                       std::function<void(const std::string&)> on_bytes,
                       std::function<void()> on_closed)
    : server_(server),
      life_(server.life()),
      address_(std::move(address)),
      on_bytes_(std::move(on_bytes)),
      on_closed_(std::move(on_closed)) {}

void TreeSocket::travel(SimTime& last_arrival, Action arrives) {
  Outside& outside = server_.outside();
  last_arrival =
      std::max(last_arrival, outside.timeline.now() + outside.rng.between(50, 5 * milliseconds));
  outside.timeline.at(last_arrival,
                      [self = shared_from_this(), arrives = std::move(arrives)]() mutable {
                        if (!self->is_cut_) arrives();
                      });
}

void TreeSocket::to_server(Action arrives) {
  travel(arrives_at_server_, [this, arrives = std::move(arrives)]() mutable {
    is_lost_ = is_lost_ || !server_.runs() || server_.life() != life_;
    if (!is_lost_) {
      arrives();
      server_.handle([self = shared_from_this()] { self->serve(); });
    } else if (!is_accepted_ || server_.outside().rng.chance(1, 2)) {
      to_client(on_closed_);
    }
  });
}

void TreeSocket::to_client(Action arrives) {
  travel(arrives_at_client_, [this, arrives = std::move(arrives)]() mutable {
    if (!is_closed_) arrives();
  });
}

void TreeSocket::send(const std::string& bytes) {
  Rng& rng = server_.outside().rng;
  const std::size_t first = rng.chance(1, 4) ? rng.below(bytes.size()) : 0;
  if (first > 0) to_server([this, piece = bytes.substr(0, first)] { unread_ += piece; });
  to_server([this, piece = bytes.substr(first)] { unread_ += piece; });
}

void TreeSocket::close() {
  is_closed_ = true;
  to_server([this] { has_input_ended_ = true; });
}

void TreeSocket::serve() {
  if (!std::exchange(is_accepted_, true)) {
    connection_ = server_.replica().zookeeper().connections().accept(
        daemon::zookeeper::Client::at(address_), [self = shared_from_this()] { self->flush(); });
  }
  const auto connection = connection_.lock();
  if (!connection) return;
  if (!unread_.empty() && connection->wants_input())
    connection->receive(std::exchange(unread_, {}));
  if (has_input_ended_) connection->end_input();
}

void TreeSocket::flush() {
  const auto connection = connection_.lock();
  if (connection->is_closed()) return to_client(on_closed_);
  Rng& rng = server_.outside().rng;
  std::string bytes;
  for (connection->take_output(bytes); !bytes.empty(); connection->take_output(bytes)) {
    const std::size_t first = rng.chance(1, 4) ? rng.below(bytes.size()) : 0;
    if (first > 0) to_client([this, piece = bytes.substr(0, first)] { on_bytes_(piece); });
    to_client([this, piece = bytes.substr(first)] { on_bytes_(piece); });
  }
}

}  // namespace conclave::sim
