#include "daemon/zookeeper/connection/connections.h"

#include <algorithm>
#include <utility>

#include "base/core/assert.h"
#include "daemon/state/state_machine.h"

namespace conclave::daemon::zookeeper {
namespace {

/// Raft shares this thread.
constexpr Nanos run_time_max = std::chrono::milliseconds(2);

}  // namespace

Connections::Connections(Host& host, const Options& options, std::string server)
    : host_(host), options_(options), server_(std::move(server)) {
  host_.read([this](const ReadRows& rows) { zxid_ = stored_revision(rows); });
}

Connections::~Connections() {
  is_run_requested_ = true;
  close_all();
  for (const auto& connection : ready_) connection->on_progress_ = nullptr;
}

std::shared_ptr<Connection> Connections::accept(Client client, std::function<void()> on_progress) {
  ++last_id_;
  return all_[last_id_] = std::make_shared<Connection>(*this, last_id_, std::move(client),
                                                       std::move(on_progress));
}

void Connections::publish(const ChangeSet& changes) {
  zxid_ = changes.revision;
  for (; !joining_.empty() && joining_.begin()->first <= zxid_; joining_.erase(joining_.begin())) {
    if (const auto connection = joining_.begin()->second.lock()) connection->wake();
  }
  const auto is_import = [](const Effect& one) { return one.kind == Effect::Kind::imported; };
  if (changes.is_restore() || std::ranges::any_of(changes.zookeeper, is_import)) {
    // Events are missing. Clients find out what they have missed by setWatches.
    close_all();
    opened_from_.clear();
    opened_by_address_.clear();
    return;
  }
  const auto is_identity = [](const Effect& one) { return one.kind == Effect::Kind::identities; };
  if (std::ranges::count(changes.topics, TopicKind::acl, &Topic::kind) > 0 ||
      std::ranges::any_of(changes.zookeeper, is_identity)) {
    forget_permissions();
  }
  for (const Effect& effect : changes.zookeeper) dispatch(effect);
}

void Connections::dispatch(const Effect& effect) {
  for (const NodeEvent& event : effect.events) {
    for (const std::uint64_t watcher : watches_.trigger(event.type, event.path))
      all_.at(watcher)->notify(event, effect.zxid);
  }
  if (effect.ends_session()) uncount_session(effect.session);
  if (Connection* const connection = of_session(effect.session)) connection->take_effect(effect);
}

void Connections::schedule(Connection& connection) {
  if (std::exchange(connection.is_ready_, true)) return;
  ready_.push_back(connection.shared_from_this());
  if (!std::exchange(is_run_requested_, true)) host_.run_soon();
}

void Connections::run() {
  const Nanos until = host_.now() + run_time_max;
  for (std::size_t left = ready_.size(); left > 0; --left) {
    const std::shared_ptr<Connection> connection = std::move(ready_.front());
    ready_.pop_front();
    CONCLAVE_ASSERT_WHY(connection->is_ready_, "a connection is queued at most once");
    connection->is_ready_ = false;
    connection->advance(until);
    if (host_.now() >= until) break;
  }
  is_run_requested_ = !ready_.empty();
  if (is_run_requested_) host_.run_soon();
}

/// `work` may close its connection.
void Connections::for_each(FunctionRef<void(Connection&)> work) {
  for (auto at = all_.begin(); at != all_.end();) work(*(at++)->second);
}

void Connections::tick() {
  for_each([now = host_.now()](Connection& connection) { connection.tick(now); });
}

void Connections::forget_permissions() {
  for_each([](Connection& connection) { connection.forget_permissions(); });
}

void Connections::drain() {
  for_each([](Connection& connection) { connection.stop_serving(); });
}

void Connections::close_all() {
  for_each([](Connection& connection) { connection.close(); });
}

Connection* Connections::of_session(std::uint64_t session) const {
  const auto found = by_session_.find(session);
  return found == by_session_.end() ? nullptr : found->second;
}

bool Connections::may_open_session(const std::string& address) const {
  const auto opened = opened_by_address_.find(address);
  return options_.sessions_per_client_max == 0 || opened == opened_by_address_.end() ||
         opened->second < options_.sessions_per_client_max;
}

void Connections::count_session(std::uint64_t session, const std::string& address) {
  if (opened_from_.emplace(session, address).second) ++opened_by_address_[address];
}

void Connections::uncount_session(std::uint64_t session) {
  const auto opened = opened_from_.extract(session);
  if (opened && --opened_by_address_[opened.mapped()] == 0)
    opened_by_address_.erase(opened.mapped());
}

}  // namespace conclave::daemon::zookeeper
