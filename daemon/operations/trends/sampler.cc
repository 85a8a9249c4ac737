#include "daemon/operations/trends/sampler.h"

#include <chrono>
#include <cmath>
#include <cstdint>
#include <string>
#include <utility>

namespace conclave::daemon {
namespace {

std::uint64_t quantile_us(const Totals& totals, double quantile) {
  if (totals.count == 0) return 0;
  return static_cast<std::uint64_t>(std::ceil(quantile_of(totals, quantile) / 1000));
}

}  // namespace

std::optional<MetricsSample> MetricsSampler::take(Nanos boot_now, const LeaderInfo& leader) {
  const Counters now{.read_at = boot_now,
                     .writes = metrics_.totals("consul.raft.apply"),
                     .commits = metrics_.totals("consul.raft.commitTime"),
                     .elections_won = metrics_.totals("consul.raft.state.leader")};
  const std::optional<Counters> before = std::exchange(previous_, now);
  if (!before) return std::nullopt;
  const auto gauge = [this](const std::string& name, const Label& label = {}) {
    const double value = metrics_.gauge_value(name, label);
    return value > 0 ? static_cast<std::uint64_t>(value) : 0;
  };
  const auto span = std::chrono::round<std::chrono::milliseconds>(now.read_at - before->read_at);
  const Totals commits = now.commits - before->commits;
  return MetricsSample{.span_ms = static_cast<std::uint64_t>(span.count()),
                       .writes = now.writes.count - before->writes.count,
                       .latency_p50_us = quantile_us(commits, 0.5),
                       .latency_p99_us = quantile_us(commits, 0.99),
                       .blocking_queries = gauge("consul.watch.waiters"),
                       .streams = gauge("conclave.stream.open"),
                       .etcd_watches = gauge("conclave.etcd.watchers"),
                       .zookeeper_watches = gauge("conclave.zookeeper.watches"),
                       .leader_term = leader.leader_id.empty() ? 0 : leader.term,
                       .is_leader = leader.is_leader,
                       .elections_won = now.elections_won.count - before->elections_won.count,
                       .checks_warning = gauge("conclave.state.checks", {"status", "warning"}),
                       .checks_critical = gauge("conclave.state.checks", {"status", "critical"})};
}

}  // namespace conclave::daemon
