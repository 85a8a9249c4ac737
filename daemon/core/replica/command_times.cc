#include "daemon/core/replica/command_times.h"

#include <type_traits>
#include <utility>

namespace conclave::daemon {
namespace {

/// The verbs that write, under the names that Consul's dashboards read.
constexpr std::pair<KvVerb, const char*> written_keys[] = {
    {KvVerb::set, "set"},
    {KvVerb::cas, "cas"},
    {KvVerb::lock, "lock"},
    {KvVerb::unlock, "unlock"},
    {KvVerb::remove, "delete"},
    {KvVerb::remove_tree, "delete-tree"},
    {KvVerb::remove_cas, "delete-cas"},
    {KvVerb::add, "add"},
    {KvVerb::touch, "touch"},
};

Histogram* cell_of(Metrics& metrics, const TimeMetric& metric) {
  return metric.name == nullptr ? nullptr : &metrics.histogram(metric.name, metric.help);
}

void observe_in(Histogram* cell, Nanos duration) {
  if (cell != nullptr) cell->observe(duration);
}

}  // namespace

CommandTimes::CommandTimes(Metrics& metrics)
    : cells_([&]<class... Bodies>(std::type_identity<std::variant<Bodies...>>) {
        return std::array{Cells{cell_of(metrics, Unboxed<Bodies>::metrics.decided),
                                cell_of(metrics, Unboxed<Bodies>::metrics.applied)}...};
      }(std::type_identity<CommandVariant>{})) {
  for (const auto& [verb, name] : written_keys) {
    kvs_applied_[verb] = &metrics.histogram(
        "consul.fsm.kvs", "Time to apply a KV write in the state machine", {{"op", name}});
  }
}

void CommandTimes::observe(const Command& command, Nanos duration) {
  observe_in(cells_[command.body.index()].decided, duration);
}

void CommandTimes::observe_apply(const Command& command, Nanos duration) {
  if (const auto* write = body_as<KvOp>(command.body)) {
    const auto cell = kvs_applied_.find(write->verb);
    if (cell != kvs_applied_.end()) cell->second->observe(duration);
  } else {
    observe_in(cells_[command.body.index()].applied, duration);
  }
}

}  // namespace conclave::daemon
