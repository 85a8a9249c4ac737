#include "agent/xds/subscriptions.h"

#include <algorithm>
#include <utility>

#include "api/xds/assignment.h"

namespace conclave::xds {
namespace {

/// Clients choose their zones, so a name's cache is emptied when it has so many.
constexpr std::size_t cached_zones_max = 16;
/// About what a stream keeps for a name besides its copies: one here, and one for each type.
constexpr std::size_t name_overhead_bytes = 512;
/// The reserve of watches is for streams with at most so many names, such as those of gRPC, which
/// has one stream for each target.
constexpr std::size_t few_names_max = 16;

}  // namespace

Subscriptions::Subscriptions(std::shared_ptr<Watches> watches, api::Exchange& exchange,
                             std::string token, std::string zone)
    : watches_(std::move(watches)),
      exchange_(exchange),
      token_(std::move(token)),
      zone_(std::move(zone)),
      held_(exchange.request.connection, MemoryUse::input) {}

Subscriptions::~Subscriptions() {  // NOLINT(bugprone-exception-escape)
  for (auto& [name, list] : names_) release(list);
  release(services_);
}

api::GrpcResult<void> Subscriptions::add(WatchList& list, std::string service) {
  auto watch =
      watches_->subscribe({token_, std::move(service)}, exchange_, names_.size() <= few_names_max);
  if (!watch) return std::unexpected(std::move(watch.error()));
  list.push_back(std::move(*watch));
  return {};
}

void Subscriptions::release(WatchList& list) {
  for (const auto& watch : std::exchange(list, {})) watches_->unsubscribe(*watch, exchange_);
}

api::GrpcResult<void> Subscriptions::follow(const std::set<std::string>& names,
                                            bool lists_services) {
  for (auto& [name, list] : names_) {
    if (!names.contains(name)) release(list);
  }
  std::erase_if(names_, [](const auto& entry) { return entry.second.empty(); });
  if (!lists_services) release(services_);
  if (lists_services && services_.empty()) {
    if (auto added = add(services_, ""); !added) return added;
  }
  std::size_t bytes = 0;
  for (const std::string& name : names) {
    bytes += name_overhead_bytes + (1 + api::xds::type_urls.size()) * name.size();
    const auto [entry, is_new] = names_.try_emplace(name);
    if (!is_new) continue;
    for (api::xds::Selector& selector : api::xds::selectors_of(name)) {
      if (auto added = add(entry->second, std::move(selector.service)); !added) return added;
    }
  }
  held_.set(bytes);
  return {};
}

std::optional<api::GrpcStatus> Subscriptions::refusal() const {
  for (const auto& [name, list] : names_) {
    for (const auto& watch : list) {
      if (watch->refusal) return watch->refusal;
    }
  }
  return services_.empty() ? std::nullopt : services_.front()->refusal;
}

const api::xds::Assignment* Subscriptions::assignment(const std::string& name) {
  const WatchList& list = names_.at(name);
  if (list.empty()) {
    static const api::xds::Assignment of_empty_name = api::xds::make_assignment("", {});
    return &of_empty_name;
  }
  std::uint64_t changed_at = 0;
  for (const auto& watch : list) {
    if (!watch->is_current) return nullptr;
    changed_at = std::max(changed_at, watch->changed_at);
  }
  auto& cache = list.front()->encoded;
  if (cache.size() >= cached_zones_max && !cache.contains(zone_)) cache.clear();
  Watch::Encoded& encoded = cache[zone_];
  if (std::exchange(encoded.changed_at, changed_at) == changed_at) return &encoded.assignment;
  const std::vector<api::xds::Selector> selectors = api::xds::selectors_of(name);
  std::size_t chosen = 0;
  while (chosen + 1 < list.size() && list[chosen]->instances.empty()) ++chosen;
  encoded.assignment = api::xds::make_assignment(
      name, api::xds::group_endpoints(list[chosen]->instances, selectors[chosen], zone_));
  return &encoded.assignment;
}

api::xds::ServiceNames Subscriptions::services() {
  return !services_.empty() && services_.front()->is_current ? services_.front()->services
                                                             : nullptr;
}

}  // namespace conclave::xds
