#include "daemon/zookeeper/service/zookeeper_upkeep.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/core/assert.h"
#include "base/core/text.h"
#include "base/run/log.h"
#include "base/run/sleep.h"
#include "daemon/tables/row.h"
#include "daemon/tables/zookeeper/clients.h"
#include "daemon/tables/zookeeper/nodes.h"

namespace conclave::daemon {
namespace {

constexpr Nanos session_check_period = std::chrono::milliseconds(50);
/// No session's timeout is shorter.
constexpr Nanos idle_check_period = std::chrono::seconds(1);
constexpr Nanos advertising_pause_max = std::chrono::seconds(10);
/// A session outlives its timeout by this fraction, for clocks that drift and replies under way.
constexpr int timeout_margin_divisor = 16;

}  // namespace

ZookeeperUpkeep::ZookeeperUpkeep(Loop& main, Replica& replica, Reader& reader, const Clock& clock,
                                 Metrics& metrics, ZkAdvertise addresses)
    : main_(main),
      replica_(replica),
      reader_(reader),
      addresses_(std::move(addresses)),
      timers_(main, replica, clock, metrics,
              {.noun = "ZooKeeper session",
               .factor = 1,
               .method = api::RpcMethod::renew_zookeeper_session,
               .expired = metrics.counter("conclave.zookeeper.sessions_expired",
                                          "ZooKeeper sessions that were not renewed in time"),
               .expiry = [this](const std::string& id) { return expiry_of(id); }}) {
  replica_.on_changes(
      [this](const std::shared_ptr<const ChangeSet>& changes) { on_changes(*changes); });
  replica_.on_leadership([this](bool leading) {
    leading_ = leading;
    restart_timers();
  });
}

void ZookeeperUpkeep::start() {
  main_.spawn("ZooKeeper sessions", keep_time());
  main_.spawn("ZooKeeper address", keep_advertised());
}

void ZookeeperUpkeep::stop() {
  stopped_ = true;
  timers_.stop();
}

void ZookeeperUpkeep::on_changes(const ChangeSet& changes) {
  using Kind = zookeeper::Effect::Kind;
  if (!leading_) return;
  if (changes.is_restore()) return restart_timers();
  for (const zookeeper::Effect& effect : changes.zookeeper) {
    if (effect.kind == Kind::imported) return restart_timers();
    if (effect.kind == Kind::connected) start_timer(effect.session, effect.timeout_ms);
    if (effect.ends_session()) timers_.end(std::to_string(effect.session));
  }
}

void ZookeeperUpkeep::restart_timers() {
  timers_.reset(leading_);
  const ReadSnapshot snapshot = reader_.open();
  if (!leading_ || zookeeper::read_summary(snapshot.rows()).is_importing) return;
  zookeeper::visit_sessions(snapshot.rows(), 0, [this](const zookeeper::SessionRow& session) {
    start_timer(session.id, session.timeout_ms);
    return true;
  });
}

void ZookeeperUpkeep::start_timer(std::uint64_t session, std::uint64_t timeout_ms) {
  const Nanos timeout = std::chrono::milliseconds(timeout_ms);
  timers_.start(std::to_string(session), timeout + timeout / timeout_margin_divisor);
}

Command ZookeeperUpkeep::expiry_of(const std::string& id) {
  const auto session = zookeeper::find_session(reader_.open().rows(), *parse_u64(id));
  CONCLAVE_ASSERT_WHY(session.has_value(), "a timer ends with its session");
  log_info("zookeeper", "Session {:#x} of {} is expiring: its timeout is {} ms", session->id,
           session->client.empty() ? "an import" : session->client, session->timeout_ms);
  return {.body = ZkCommand{ZkExpire{session->id, session->connection}}, .request_id = {}};
}

Task<void> ZookeeperUpkeep::keep_time() {
  while (!stopped_) {
    timers_.tick();
    co_await sleep_for(main_, timers_.timed() == 0 ? idle_check_period : session_check_period);
  }
}

/// The first proposal raises the feature level, and fails while a server is too old for it.
Task<void> ZookeeperUpkeep::keep_advertised() {
  const zookeeper::PortRow own{addresses_.address, addresses_.tls_address};
  bool has_warned = false;
  for (Nanos pause = 2 * session_check_period; !stopped_; co_await sleep_for(main_, pause)) {
    if (replica_.leader().leader_id.empty()) continue;
    pause = std::min(pause * 2, advertising_pause_max);
    const auto stored = read_row<zookeeper::PortRow>(reader_.open().rows(),
                                                     zookeeper::port_key(addresses_.node_id));
    if (stored.value_or(zookeeper::PortRow{}) == own) continue;
    const auto outcome =
        co_await replica_.propose({.body = ZkCommand{addresses_}, .request_id = {}});
    const bool is_refused = !outcome && outcome.error().code == ErrorCode::failed;
    if (is_refused && pause > 2 * idle_check_period && !std::exchange(has_warned, true)) {
      log_warn("zookeeper",
               "The ZooKeeper port closes every connection until all servers run 0.3.0 or later");
    }
  }
}

}  // namespace conclave::daemon
