#include "daemon/server/gauges.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <set>
#include <utility>

#include "daemon/store/damage.h"
#include "daemon/tables/changes.h"
#include "daemon/tables/meta.h"

namespace conclave::cli {
namespace {

constexpr Nanos gauge_update_interval = std::chrono::seconds(1);
constexpr int rest_per_work = 100;
constexpr double unknown = std::numeric_limits<double>::quiet_NaN();

}  // namespace

ServerGauges::ServerGauges(JobRunner& jobs, Subjects subjects, const AgentConfig& config)
    : main_(jobs.loop()),
      clock_(jobs.clock()),
      metrics_(jobs.metrics()),
      subjects_(subjects),
      healthy_(
          metrics_.gauge("consul.autopilot.healthy",
                         "1 if all servers are healthy, 0 if not; reported only by the leader")),
      failure_tolerance_(metrics_.gauge(
          "consul.autopilot.failure_tolerance",
          "Voting servers that can fail without losing quorum; reported only by the leader")),
      peers_(metrics_.gauge("consul.raft.peers",
                            "Servers in the Raft configuration, including this one")),
      last_contact_(
          metrics_.histogram("consul.raft.leader.lastContact",
                             "Time since the last contact between the leader and a follower")),
      state_bytes_(metrics_.gauge("conclave.state.bytes", "Size of the replicated state")),
      feature_level_(
          metrics_.gauge("conclave.feature_level", "Feature level of the cluster's data")) {
  metrics_.gauge("conclave.state.quota_bytes", "Maximum size of the state; 0: unlimited")
      .set(static_cast<double>(config.replica.quota_bytes));
  metrics_
      .gauge("conclave.disk.reserved_bytes",
             "Free disk space below which writes that add data are refused")
      .set(static_cast<double>(config.replica.free_space_min_bytes));
  healthy_.set(unknown);
  failure_tolerance_.set(unknown);
  // Register these up front: dashboards have panels for them even when ACLs are disabled.
  metrics_.histogram("consul.acl.ResolveToken", "Time to look up a token");
  metrics_.histogram("consul.acl.apply", "Time to write a token, role or policy");
  const auto add = [&](const char* group, const char* name, const char* help) {
    counts_[name] = &metrics_.gauge(std::string("consul.") + group + "." + name, help,
                                    {{"datacenter", config.datacenter}});
  };
  add("state", "nodes", "Nodes in the catalog");
  add("state", "services", "Services in the catalog, by name");
  add("state", "service_instances", "Service instances in the catalog");
  add("state", "kv_entries", "Keys in the key-value store");
  add("state", "sessions", "Sessions");
  add("members", "servers", "Members that are servers and have not left");
  add("members", "clients", "Members that are client agents and have not left");
  for (const char* status : {"passing", "warning", "critical"}) {
    checks_[status] = &metrics_.gauge("conclave.state.checks", "Health checks in the catalog",
                                      {{"datacenter", config.datacenter}, {"status", status}});
  }
  jobs.add({.name = "server_gauges",
            .period = gauge_update_interval,
            .end = [this] { thread_.stop(); },
            .run = [this](JobRun run) { return update(run); }});
}

Task<JobResult> ServerGauges::update(JobRun run) {
  co_await update_cluster();
  update_last_contact();
  state_bytes_.set(static_cast<double>(subjects_.store.usage().data_bytes));
  const std::uint64_t level = daemon::read_meta(reader_->open().rows()).feature_level;
  feature_level_.set(static_cast<double>(level));
  if (!run.is_cancelled()) {
    if (!counting_) thread_.post([this] { activity_.show_ages(); });
    begin_count();
  }
  show_missed_periods();
  co_return JobResult();
}

Task<void> ServerGauges::update_cluster() {
  peers_.set(static_cast<double>(subjects_.raft.configuration().servers.size()));
  const auto report = co_await subjects_.cluster.autopilot_report();
  healthy_.set(report ? static_cast<double>(report->healthy) : unknown);
  failure_tolerance_.set(report ? static_cast<double>(report->failure_tolerance) : unknown);
}

void ServerGauges::update_last_contact() {
  if (subjects_.raft.is_leader()) {
    for (const raft::PeerStanding& peer : subjects_.raft.peers()) {
      last_contact_.observe(subjects_.raft.tick_length() *
                            static_cast<std::int64_t>(peer.ticks_since_heard));
    }
    return;
  }
  daemon::ReadPermit permit;
  subjects_.replica.read_permit_now(daemon::Consistency::stale, permit);
  last_contact_.observe(std::chrono::milliseconds(permit.last_contact_ms));
}

void ServerGauges::begin_count() {
  const std::uint64_t index = subjects_.store.applied().index;
  if (counting_ || index == counted_index_ || clock_.boot_now() < next_count_) return;
  counting_ = true;
  counted_index_ = index;
  const auto state =
      std::make_shared<std::optional<daemon::GenerationStore::Frozen>>(subjects_.store.freeze());
  thread_.post([this, state, is_leader = subjects_.raft.is_leader()] {
    const Nanos began = clock_.boot_now();
    bool is_damaged = false;
    const daemon::SkipDamagedRows skipping([&](std::string_view) { is_damaged = true; });
    const daemon::StateCounts counts =
        daemon::count_state((*state)->snapshot.rows(), (*state)->rows);
    // This follows indexes to their rows, and a damaged row would end the server.
    if (!is_damaged) activity_.count((*state)->snapshot.rows());
    const Nanos took = clock_.boot_now() - began;
    // This work grows with the writes since the last count, so a longer rest would not reduce it.
    activity_.read_lock_times((*state)->snapshot.rows(), is_leader);
    state->reset();
    main_.post([this, counts, took] {
      show(counts);
      next_count_ = clock_.boot_now() + took * rest_per_work;
      counting_ = false;
    });
  });
}

void ServerGauges::show(const daemon::StateCounts& counts) {
  const auto set = [this](std::string_view name, std::uint64_t count) {
    counts_.find(name)->second->set(static_cast<double>(count));
  };
  set("nodes", counts.nodes);
  set("services", counts.services);
  set("service_instances", counts.service_instances);
  set("kv_entries", counts.kv_entries);
  set("sessions", counts.sessions);
  set("servers", counts.servers);
  set("clients", counts.clients);
  for (const auto& [status, count] : counts.checks) {
    checks_.at(status)->set(static_cast<double>(count));
  }
  once_jobs_ = counts.once_jobs;
  std::set<std::string_view> names;
  for (const daemon::OnceRow& job : once_jobs_) names.insert(job.name);
  for (const auto& [name, gauge] : missed_) {
    if (!names.contains(name)) gauge->set(0);
  }
  show_missed_periods();
}

void ServerGauges::show_missed_periods() {
  const std::uint64_t now_ms = daemon::to_unix_ms(clock_.wall_now());
  for (const daemon::OnceRow& job : once_jobs_) {
    Gauge*& gauge = missed_[job.name];
    if (gauge == nullptr) {
      gauge = &metrics_.gauge("conclave.once.missed_periods",
                              "Consecutive periods without a successful run of the job",
                              {{"name", label_value(job.name)}});
    }
    gauge->set(static_cast<double>(job.missed(now_ms)));
  }
}

}  // namespace conclave::cli
