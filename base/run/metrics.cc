#include "base/run/metrics.h"

#include <dlfcn.h>
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <malloc.h>
#include <prometheus/collectable.h>
#include <prometheus/text_serializer.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <limits>
#include <list>
#include <map>
#include <mutex>
#include <ranges>
#include <sstream>
#include <variant>

#include "base/core/assert.h"
#include "base/run/metric_totals.h"
#include "base/run/metrics_json.h"
#include "base/run/metrics_statsd.h"

namespace conclave {
namespace {

using prometheus::ClientMetric;
using prometheus::MetricFamily;
using prometheus::MetricType;

template <class Cell>
using Cells = std::list<Cell>;
using AnyCells = std::variant<Cells<Counter>, Cells<Gauge>, Cells<Histogram>>;
/// The alternatives of AnyCells, in their order.
enum Kind : std::size_t { counter_kind, gauge_kind, histogram_kind };

template <class Cell>
constexpr Kind kind_of() {
  if (std::is_same_v<Cell, Counter>) return counter_kind;
  return std::is_same_v<Cell, Gauge> ? gauge_kind : histogram_kind;
}

struct Series {
  std::vector<Label> labels;
  AnyCells cells;
  Totals at_interval_start;
  Totals last_interval;

  Totals totals() const;
  double gauge() const;
};

double Series::gauge() const {
  double sum = 0;
  for (const Gauge& cell : std::get<Cells<Gauge>>(cells)) sum += cell.value();
  return sum;
}

Totals Series::totals() const {
  Totals totals;
  if (const auto* counters = std::get_if<Cells<Counter>>(&cells)) {
    for (const Counter& cell : *counters) totals.count += cell.value();
  } else if (const auto* histograms = std::get_if<Cells<Histogram>>(&cells)) {
    for (const Histogram& cell : *histograms) {
      totals.sum += static_cast<double>(cell.sum().count());
      for (std::size_t i = 0; i < totals.buckets.size(); ++i) totals.buckets[i] += cell.count(i);
    }
    // Computed from the buckets, so that both agree even if cells are written meanwhile.
    for (const std::uint64_t n : totals.buckets) totals.count += n;
  }
  return totals;
}

/// Metrics that were released under a name of our own are shown under that and Consul's name.
constexpr std::array<std::pair<std::string_view, std::string_view>, 11> names_in_consul = {{
    {"consul.http.queries.blocking", "consul.rpc.queries_blocking"},
    {"consul.raft.appliedIndex", "consul.raft.applied_index"},
    {"consul.raft.lastIndex", "consul.raft.last_index"},
    {"consul.rpc.client.calls", "consul.client.rpc"},
    {"consul.rpc.client.failed", "consul.client.rpc.failed"},
    {"consul.rpc.server.calls", "consul.rpc.request"},
    {"consul.rpc.server.failed", "consul.rpc.request_error"},
    // Older versions of Consul have these, and dashboards made for them.
    {"consul.state.kv_entries", "consul.consul.state.kv_entries"},
    {"consul.state.nodes", "consul.consul.state.nodes"},
    {"consul.state.service_instances", "consul.consul.state.service_instances"},
    {"consul.state.services", "consul.consul.state.services"},
}};

std::vector<std::string> all_names_of(const std::string& name) {
  std::vector<std::string> names = {name};
  for (const auto& [ours, consuls] : names_in_consul) {
    if (name == ours) names.emplace_back(consuls);
  }
  return names;
}

struct Family {
  std::string help;
  Kind kind;
  std::list<Series> series;
  /// All names under which it is shown.
  std::vector<std::string> names;

  Series* find(const std::vector<Label>& labels) {
    for (Series& candidate : series) {
      if (candidate.labels == labels) return &candidate;
    }
    return nullptr;
  }
};

double allocated_bytes() {
  // jemalloc, where the program is linked with it, leaves glibc's heap empty.
  using Control = int (*)(const char*, void*, std::size_t*, void*, std::size_t);
  static const auto control = reinterpret_cast<Control>(::dlsym(RTLD_DEFAULT, "mallctl"));
  if (control != nullptr) {
    std::uint64_t epoch = 1;  // Writing it refreshes the statistics.
    std::size_t allocated = 0;
    std::size_t size = sizeof allocated;
    control("epoch", nullptr, nullptr, &epoch, sizeof epoch);
    control("stats.allocated", &allocated, &size, nullptr, 0);
    return static_cast<double>(allocated);
  }
  const struct mallinfo2 info = mallinfo2();
  return static_cast<double>(info.uordblks + info.hblkhd);
}

/// The anonymous memory of this process.
double resident_bytes() {
  std::ifstream statm("/proc/self/statm");
  double size = 0;
  double resident = 0;
  statm >> size >> resident;
  return resident * static_cast<double>(::sysconf(_SC_PAGESIZE));
}

/// Consul's quantiles.
constexpr std::array quantiles = {0.5, 0.9, 0.99};

ClientMetric::Summary prometheus_summary(const Series& series) {
  const Totals totals = series.totals();
  const Totals recent = series.last_interval + (totals - series.at_interval_start);
  ClientMetric::Summary summary;
  summary.sample_count = totals.count;
  summary.sample_sum = in_ms(totals.sum);
  for (const double each : quantiles) {
    summary.quantile.push_back({each, in_ms(quantile_of(recent, each))});
  }
  return summary;
}

/// Dashboards for Consul expect timers as summaries. A Prometheus metric cannot be a summary and a
/// histogram at once, so the buckets are separate counters, with the names that a histogram would
/// give them.
MetricFamily buckets_of(const std::string& name, const Family& family) {
  MetricFamily buckets{name + "_bucket",
                       "Cumulative buckets of " + name + ", by duration (ms)",
                       MetricType::Counter,
                       {}};
  for (const Series& series : family.series) {
    const Totals totals = series.totals();
    std::uint64_t cumulative = 0;
    for (std::size_t i = 0; i < totals.buckets.size(); ++i) {
      cumulative += totals.buckets[i];
      ClientMetric& metric = buckets.metric.emplace_back();
      for (const Label& label : series.labels) metric.label.push_back({label.name, label.value});
      const bool bounded = i < Histogram::buckets;
      metric.label.push_back(
          {"le",
           bounded ? fmt::format("{:g}", in_ms(static_cast<double>(Histogram::bounds()[i].count())))
                   : "+Inf"});
      metric.counter.value = static_cast<double>(cumulative);
    }
  }
  return buckets;
}

ClientMetric prometheus_metric(const Series& series) {
  ClientMetric metric;
  for (const Label& label : series.labels) metric.label.push_back({label.name, label.value});
  switch (series.cells.index()) {
    case counter_kind:
      metric.counter.value = static_cast<double>(series.totals().count);
      break;
    case gauge_kind:
      metric.gauge.value = series.gauge();
      break;
    default:
      metric.summary = prometheus_summary(series);
  }
  return metric;
}

ClientMetric::Histogram histogram_in_seconds(const Series& series) {
  const Totals totals = series.totals();
  ClientMetric::Histogram histogram{
      .sample_count = totals.count, .sample_sum = totals.sum / 1e9, .bucket = {}};
  std::uint64_t cumulative = 0;
  for (std::size_t i = 0; i < totals.buckets.size(); ++i) {
    cumulative += totals.buckets[i];
    histogram.bucket.push_back(
        {cumulative, i < Histogram::buckets
                         ? std::chrono::duration<double>(Histogram::bounds()[i]).count()
                         : std::numeric_limits<double>::infinity()});
  }
  return histogram;
}

std::string prometheus_name(std::string name) {
  std::ranges::replace_if(name, [](char c) { return c == '.' || c == '-'; }, '_');
  return name;
}

}  // namespace

const std::vector<Nanos>& Histogram::bounds() {
  static const std::vector<Nanos> bounds = [] {
    std::vector<Nanos> made;
    for (std::int64_t decade = 10'000; made.size() < buckets; decade *= 10) {
      for (const std::int64_t step : {1, 2, 5}) {
        if (made.size() < buckets) made.emplace_back(decade * step);
      }
    }
    return made;
  }();
  return bounds;
}

void Histogram::observe(Nanos duration) {
  duration = std::max(duration, Nanos{0});
  const auto at = std::ranges::lower_bound(bounds(), duration) - bounds().begin();
  std::atomic<std::uint64_t>& count = counts_[static_cast<std::size_t>(at)];
  count.store(count.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed);
  sum_ns_.store(sum_ns_.load(std::memory_order_relaxed) + duration.count(),
                std::memory_order_relaxed);
}

struct Metrics::Impl final : prometheus::Collectable {
  mutable std::mutex mutex;
  std::map<std::string, Family> families;  ///< Guarded by `mutex`.
  bool interval_ended = false;             ///< Guarded by `mutex`.
  /// The gauges that are read when rendering. Guarded by `mutex`.
  Gauge* allocated = nullptr;
  Gauge* resident = nullptr;
  void read_memory() const {
    allocated->set(allocated_bytes());
    resident->set(resident_bytes());
  }

  template <class Cell>
  Cell& add(std::string name, std::string help, std::vector<Label> labels) {
    const std::lock_guard lock(mutex);
    const Kind kind = kind_of<Cell>();
    Family& family =
        families.try_emplace(name, Family{std::move(help), kind, {}, all_names_of(name)})
            .first->second;
    CONCLAVE_ASSERT_WHY(family.kind == kind,
                        "a metric name must not be reused for another metric type");
    Series* series = family.find(labels);
    if (series == nullptr) {
      series = &family.series.emplace_back();
      series->labels = std::move(labels);
      series->cells.emplace<Cells<Cell>>();
    }
    return std::get<Cells<Cell>>(series->cells).emplace_back();
  }

  std::vector<MetricFamily> Collect() const override {
    constexpr std::array types{MetricType::Counter, MetricType::Gauge, MetricType::Summary};
    const std::lock_guard lock(mutex);
    read_memory();
    std::vector<MetricFamily> collected;
    for (const auto& [first_name, family] : families) {
      for (const std::string& each : family.names) {
        const std::string name = prometheus_name(each);
        MetricFamily& to = collected.emplace_back(name, family.help, types[family.kind]);
        for (const Series& series : family.series) to.metric.push_back(prometheus_metric(series));
        if (family.kind == histogram_kind) collected.push_back(buckets_of(name, family));
      }
    }
    return collected;
  }
};

Metrics::Metrics() : impl_(std::make_unique<Impl>()) {
  impl_->allocated = &gauge("consul.runtime.alloc_bytes", "Bytes allocated by the process.");
  impl_->resident = &gauge("consul.runtime.sys_bytes", "Bytes of memory held by the process.");
}
Metrics::~Metrics() = default;

Counter& Metrics::counter(std::string name, std::string help, std::vector<Label> labels) {
  return impl_->add<Counter>(std::move(name), std::move(help), std::move(labels));
}
Gauge& Metrics::gauge(std::string name, std::string help, std::vector<Label> labels) {
  return impl_->add<Gauge>(std::move(name), std::move(help), std::move(labels));
}
Histogram& Metrics::histogram(std::string name, std::string help, std::vector<Label> labels) {
  return impl_->add<Histogram>(std::move(name), std::move(help), std::move(labels));
}

Totals Metrics::totals(const std::string& name) const {
  const std::lock_guard lock(impl_->mutex);
  const auto found = impl_->families.find(name);
  Totals sum;
  if (found == impl_->families.end()) return sum;
  for (const Series& series : found->second.series) sum = sum + series.totals();
  return sum;
}

double Metrics::gauge_value(const std::string& name, const Label& label) const {
  const std::lock_guard lock(impl_->mutex);
  const auto found = impl_->families.find(name);
  if (found == impl_->families.end() || found->second.kind != gauge_kind) return 0;
  double sum = 0;
  for (const Series& series : found->second.series) {
    if (label.name.empty() || std::ranges::count(series.labels, label) > 0) sum += series.gauge();
  }
  return sum;
}

std::string Metrics::prometheus_text() const {
  std::ostringstream out;
  prometheus::TextSerializer{}.Serialize(out, impl_->Collect());
  return std::move(out).str();
}

std::string Metrics::prometheus_text(std::span<const Alias> aliases) const {
  constexpr std::array types{MetricType::Counter, MetricType::Gauge, MetricType::Histogram};
  std::vector<MetricFamily> collected;
  const std::lock_guard lock(impl_->mutex);
  impl_->read_memory();
  for (const auto& [name, alias] : aliases) {
    const auto found = impl_->families.find(std::string(name));
    if (found == impl_->families.end()) continue;
    const Family& family = found->second;
    MetricFamily& to = collected.emplace_back(std::string(alias), family.help, types[family.kind]);
    for (const Series& series : family.series) {
      ClientMetric& metric = to.metric.emplace_back(prometheus_metric(series));
      if (family.kind == histogram_kind) metric.histogram = histogram_in_seconds(series);
    }
  }
  std::ostringstream out;
  prometheus::TextSerializer{}.Serialize(out, collected);
  return std::move(out).str();
}

std::string Metrics::consul_json(const GaugeNames& names, Nanos wall_now) const {
  std::string gauges;
  std::string counters;
  std::string samples;
  const std::lock_guard lock(impl_->mutex);
  impl_->read_memory();
  const auto append = [&](const std::string& name, Kind kind, const Series& series) {
    const auto shown = [&] {
      return impl_->interval_ended ? series.last_interval : series.totals();
    };
    switch (kind) {
      case counter_kind:
        return append_counter(counters, name, shown(), series.labels);
      case gauge_kind:
        if (names.also_plain) append_gauge(gauges, name, {}, series.gauge(), series.labels);
        return append_gauge(gauges, name, names.host, series.gauge(), series.labels);
      default:
        return append_sample(samples, name, shown(), series.labels);
    }
  };
  for (const auto& [first_name, family] : impl_->families) {
    for (const std::string& name : family.names) {
      for (const Series& series : family.series) append(name, family.kind, series);
    }
  }
  const std::time_t seconds = std::chrono::duration_cast<std::chrono::seconds>(wall_now).count();
  return fmt::format(
      R"({{"Timestamp":"{:%Y-%m-%d %H:%M:%S} +0000 UTC","Gauges":[{}],"Points":[],"Counters":[{}],)"
      R"("Samples":[{}]}})",
      fmt::gmtime(seconds), gauges, counters, samples);
}

std::string Metrics::statsd_text(const StatsdFormat& format) const {
  std::string text;
  const std::lock_guard lock(impl_->mutex);
  impl_->read_memory();
  for (const auto& [first_name, family] : impl_->families) {
    for (const std::string& name : family.names) {
      for (const Series& series : family.series) {
        const StatsdSeries lines(format, name, series.labels);
        text += family.kind == gauge_kind     ? lines.gauge(series.gauge())
                : family.kind == counter_kind ? lines.counter(series.last_interval)
                                              : lines.timer(series.last_interval);
      }
    }
  }
  return text;
}

void Metrics::end_interval() {
  const std::lock_guard lock(impl_->mutex);
  for (auto& [name, family] : impl_->families) {
    for (Series& series : family.series) {
      const Totals now = series.totals();
      series.last_interval = now - series.at_interval_start;
      series.at_interval_start = now;
    }
  }
  impl_->interval_ended = true;
}

}  // namespace conclave
