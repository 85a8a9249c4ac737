#include "daemon/ports/http/federation/failover.h"

#include <algorithm>

#include "api/codec/writer.h"
#include "api/http/target.h"
#include "daemon/cluster/federation/federation.h"
#include "daemon/ports/http/federation/routing.h"

namespace conclave::daemon {
namespace {

constexpr std::size_t instances_bytes_max = 48 << 20;

std::vector<const api::DatacenterStatus*> failover_order(const FederationView& view,
                                                         const api::QueryFailover& failover) {
  std::vector<const api::DatacenterStatus*> order;
  const auto add = [&](const api::DatacenterStatus* one) {
    if (one != nullptr && std::ranges::count(order, one) == 0) order.push_back(one);
  };
  for (const api::DatacenterStatus& other : view.others) {
    if (std::ssize(order) < failover.nearest_n) add(&other);
  }
  for (const std::string& name : failover.datacenters) add(view.find(name));
  for (const api::QueryFailoverTarget& target : failover.targets) add(view.find(target.datacenter));
  return order;
}

}  // namespace

bool has_failover(const api::ServiceQuery& query) { return query.failover != api::QueryFailover{}; }

Task<FailedOver> fail_over(ServerContext* context, const api::Request* client,
                           api::ServiceQuery query, std::string token) {
  FailedOver result{.datacenter = context->settings->datacenter};
  const auto view = context->federation.view();
  const auto order = failover_order(*view, std::exchange(query.failover, {}));
  const auto ask = [&](const std::string& datacenter) {
    api::Request request = request_for(*context, *client, datacenter, api::Method::get,
                                       remote_query_path + query.service);
    request.set_header("x-consul-token", token);
    api::set_parameter(request, client->has_parameter("consistent") ? "consistent" : "stale", "");
    api::set_parameter(request, "limit", client->parameter("limit").value_or(""));
    api::set_parameter(request, "query", api::to_json(query));
    return context->ask_self(std::move(request));
  };
  std::vector<std::string> silent;
  for (const api::DatacenterStatus* other : order) {
    ++result.attempts;
    result.datacenter = other->name;
    Result<std::string> nodes = std::unexpected(unreachable_error());
    if (other->is_up) nodes = co_await body_of(co_await ask(other->name), instances_bytes_max);
    if (!nodes) silent.push_back(other->name);
    if (nodes.value_or("[]") != "[]") {
      co_return FailedOver{other->name, std::move(*nodes), result.attempts};
    }
  }
  for (const std::string& name : silent) {
    auto nodes = co_await body_of(co_await ask(name), instances_bytes_max);
    if (nodes.value_or("[]") != "[]") {
      co_return FailedOver{name, std::move(*nodes), result.attempts};
    }
  }
  co_return result;
}

}  // namespace conclave::daemon
