#include "daemon/etcd/service/upkeep.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/core/assert.h"
#include "base/core/text.h"
#include "base/run/log.h"
#include "base/run/sleep.h"
#include "daemon/tables/etcd/leases.h"
#include "daemon/tables/row.h"

namespace conclave::daemon::etcd {
namespace {

constexpr Nanos tick_period = std::chrono::milliseconds(200);
constexpr Nanos compaction_period = std::chrono::milliseconds(500);
constexpr Nanos advertising_period_max = std::chrono::seconds(10);
constexpr Nanos upgrade_patience = std::chrono::seconds(2);
/// A new leader gives a long lease at least this much time, in which its client can reach it.
constexpr Nanos long_lease_grace = std::chrono::minutes(1);

struct Sizes {
  const Summary& summary;
  const ServerFacts& facts;
};

struct SizeGauge {
  const char* name;
  const char* help;
  std::uint64_t (*read)(const Sizes& of);
};

constexpr SizeGauge size_gauges[] = {
    {"conclave.etcd.revision", "Revision of the etcd keyspace",
     [](const Sizes& of) { return static_cast<std::uint64_t>(of.summary.revision); }},
    {"conclave.etcd.compact_revision", "Oldest readable revision of the etcd keyspace",
     [](const Sizes& of) { return static_cast<std::uint64_t>(of.summary.compacted); }},
    {"conclave.etcd.keys", "Keys in the etcd keyspace",
     [](const Sizes& of) { return of.summary.keys; }},
    {"conclave.etcd.leases", "Leases in the etcd keyspace",
     [](const Sizes& of) { return of.summary.leases; }},
    {"conclave.etcd.history_bytes", "Bytes of old versions in the etcd keyspace",
     [](const Sizes& of) { return of.summary.history_bytes; }},
    {"conclave.etcd.used_bytes", "Bytes that the whole state uses",
     [](const Sizes& of) { return of.facts.used_bytes.load(); }},
    {"conclave.etcd.capacity_bytes", "The quota, or else what the disk has room for",
     [](const Sizes& of) { return of.facts.capacity_bytes.load(); }},
};

}  // namespace

Upkeep::Upkeep(Loop& main, Replica& replica, Store& store, const Clock& clock, Metrics& metrics,
               Setting setting)
    : main_(main),
      replica_(replica),
      store_(store),
      clock_(clock),
      setting_(std::move(setting)),
      reader_(store.make_reader()),
      facts_{.member_id = member_id_of(setting_.node_id),
             .quota_bytes = setting_.limits.quota_bytes},
      timers_(
          main, replica, clock, metrics,
          {.noun = "Lease",
           .factor = 1,
           .method = api::RpcMethod::renew_etcd_lease,
           .expired = metrics.counter("conclave.etcd.leases_expired",
                                      "Leases of the etcd keyspace that were not renewed in time"),
           .expiry = [this](const std::string& id) { return expiry_of(id); }}),
      policy_(setting_.options, setting_.limits),
      space_(setting_.limits.quota_bytes, setting_.limits.free_space_min_bytes),
      has_leader_(metrics.gauge("conclave.etcd.has_leader", "1 if this server knows a leader")),
      leader_changes_(
          metrics.counter("conclave.etcd.leader_changes", "Leaders that this server has seen")),
      compactions_(metrics.counter("conclave.etcd.auto_compactions",
                                   "Compactions of the etcd keyspace that no client asked for")) {
  for (const SizeGauge& gauge : size_gauges)
    gauges_.push_back(&metrics.gauge(gauge.name, gauge.help));
  replica_.on_changes(
      [this](const std::shared_ptr<const ChangeSet>& changes) { on_changes(*changes); });
  replica_.on_leadership([this](bool leading) {
    leading_ = leading;
    update_raft_facts();
    count_leader_change();
    restart_timers();
  });
}

void Upkeep::start() {
  main_.spawn("etcd leases", keep_time());
  main_.spawn("etcd compaction", keep_compacted());
  main_.spawn("etcd address", keep_advertised());
}

void Upkeep::stop() {
  stopped_ = true;
  timers_.stop();
}

void Upkeep::on_changes(const ChangeSet& changes) {
  if (facts_.cluster_id == 0) update_raft_facts();
  if (facts_.awaits_upgrade && changes.feature_level >= EtcdCommand::feature_level)
    facts_.awaits_upgrade = false;
  if (!leading_) return;
  if (changes.is_restore() || changes.finished_etcd_import) return restart_timers();
  if (changes.etcd_leases.empty()) return;
  const bool is_importing = read_summary(reader_->open().rows()).is_importing();
  for (const auto& [id, remaining_ms] : changes.etcd_leases) {
    if (remaining_ms == 0 || is_importing) {
      timers_.end(std::to_string(id));
    } else {
      timers_.start(std::to_string(id), std::chrono::milliseconds(remaining_ms));
    }
  }
}

void Upkeep::restart_timers() {
  timers_.reset(leading_);
  if (!leading_) return;
  const ReadSnapshot snapshot = reader_->open();
  if (read_summary(snapshot.rows()).is_importing()) return;
  const std::uint64_t now_ms = replica_.cluster_time_ms();
  visit_leases(snapshot.rows(), [&](const LeaseRow& lease) {
    const Nanos left = std::chrono::milliseconds(lease.end_ms - std::min(lease.end_ms, now_ms));
    const Nanos time =
        lease.is_long() ? std::max(left, long_lease_grace) : std::chrono::seconds(lease.ttl);
    if (!lease.is_ending) timers_.start(std::to_string(lease.id), time);
    return true;
  });
}

Command Upkeep::expiry_of(const std::string& id) {
  const auto lease = find_lease(reader_->open().rows(), *parse_i64(id));
  CONCLAVE_ASSERT_WHY(lease.has_value(), "a timer ends with its lease");
  return {.body = EtcdCommand{EtcdRevoke{lease->id, lease->since}}, .request_id = {}};
}

void Upkeep::update_raft_facts() {
  const RaftFacts raft = setting_.read_raft();
  facts_.cluster_id = raft.cluster_id;
  facts_.term = raft.term;
  facts_.commit_index = raft.commit_index;
}

void Upkeep::count_leader_change() {
  const LeaderInfo leader = replica_.leader();
  has_leader_.set(leader.leader_id.empty() ? 0 : 1);
  if (!leader.leader_id.empty() && std::exchange(leader_term_, leader.term) != leader.term)
    leader_changes_.add();
}

void Upkeep::update_sizes(const Summary& summary, const Store::Usage& usage) {
  // Refused writes keep the state just below its limit, so ask whether one more would fit.
  space_.sample(usage, static_cast<std::uint64_t>(setting_.options.request_bytes_max));
  facts_.is_out_of_space = space_.refusal().has_value();
  facts_.file_bytes = std::max(usage.file_bytes, usage.data_bytes);
  facts_.used_bytes = usage.data_bytes;
  facts_.capacity_bytes =
      facts_.quota_bytes != 0 ? facts_.quota_bytes : usage.file_bytes + usage.disk_free_bytes;
  for (std::size_t i = 0; i < gauges_.size(); ++i)
    gauges_[i]->set(static_cast<double>(size_gauges[i].read({summary, facts_})));
}

Task<void> Upkeep::keep_time() {
  while (!stopped_) {
    update_raft_facts();
    count_leader_change();
    timers_.tick();
    co_await sleep_for(main_, tick_period);
  }
}

Task<std::optional<Outcome>> Upkeep::propose(EtcdChange change) {
  if (!leading_ || stopped_) co_return std::nullopt;
  auto outcome = co_await replica_.propose_as_leader(
      {.body = EtcdCommand{std::move(change)}, .request_id = {}});
  if (!outcome || outcome->etcd.fault != EtcdError::none) co_return std::nullopt;
  co_return std::move(*outcome);
}

Task<void> Upkeep::compact_if_due() {
  const Summary summary = read_summary(reader_->open().rows());
  const Store::Usage usage = store_.usage();
  update_sizes(summary, usage);
  policy_.note_revision(summary.revision, clock_.boot_now());
  const auto target = leading_ ? policy_.due(summary, usage, clock_.boot_now()) : std::nullopt;
  if (!target || !co_await propose(EtcdCompact{*target, *target == summary.compacted})) co_return;
  compactions_.add();
  if (policy_.is_short_of_space(usage)) {
    log_warn("etcd", "Space is running out: compacted the history to revision {}", *target);
  } else {
    log_debug("etcd", "Compacted the history to revision {}", *target);
  }
}

Task<void> Upkeep::keep_compacted() {
  for (std::int64_t seen = 0; !stopped_;) {
    const Nanos end = clock_.boot_now() + compaction_period;
    co_await compact_if_due();
    const Summary summary = read_summary(reader_->open().rows());
    // A sweep begins only after a pause, in which servers read the results of earlier transactions
    // and watchers their events.
    if (std::exchange(seen, summary.first_watchable()) != summary.first_watchable())
      co_await sleep_for(main_, compaction_period / 4);
    for (bool is_done = summary.is_swept(); !is_done;) {
      const auto swept = co_await propose(EtcdSweep{});
      is_done = !swept || swept->done || clock_.boot_now() >= end;
    }
    co_await sleep_for(main_, end - clock_.boot_now());
  }
}

/// The first proposal raises the feature level, and fails while a server is too old for it.
Task<void> Upkeep::keep_advertised() {
  const std::string& url = setting_.options.client_url;
  for (Nanos pause = tick_period; !stopped_; co_await sleep_for(main_, pause)) {
    const auto stored =
        read_row<ServerUrl>(reader_->open().rows(), server_url_key(setting_.node_id));
    if (replica_.leader().leader_id.empty()) continue;
    pause = std::min(pause * 2, advertising_period_max);
    if (stored.value_or(ServerUrl{}).url == url) continue;
    const auto outcome = co_await replica_.propose(
        {.body = EtcdCommand{EtcdAdvertise{setting_.node_id, url}}, .request_id = {}});
    const bool is_refused = !outcome && outcome.error().code == ErrorCode::failed;
    if (is_refused && pause > upgrade_patience && !facts_.awaits_upgrade.exchange(true))
      log_warn("etcd", "{}", upgrade_needed);
  }
}

}  // namespace conclave::daemon::etcd
