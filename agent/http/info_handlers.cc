// /v1/agent/self, members, version, host, metrics, and /metrics.

#include <algorithm>
#include <thread>
#include <utility>
#include <vector>

#include "agent/http/handlers.h"
#include "agent/http/machine.h"
#include "agent/http/parameters.h"
#include "api/codec/writer.h"
#include "api/model/agent_member.h"
#include "api/rest/respond.h"
#include "base/core/text.h"
#include "base/core/version.h"
#include "base/run/metrics/output.h"

namespace conclave::agent {

namespace {

/// The coordinate of a node that has not measured any round trips.
constexpr std::string_view coordinate =
    R"({"Adjustment":0,"Error":1.5,"Height":0.00001,"Vec":[0,0,0,0,0,0,0,0]})";
/// Go's name for the architecture.
#if defined(__x86_64__)
constexpr std::string_view architecture = "amd64";
#elif defined(__aarch64__)
constexpr std::string_view architecture = "arm64";
#else
constexpr std::string_view architecture = "unknown";
#endif

/// Members do not publish their serf_wan port; all are assumed to use the same as this node.
api::AgentMember as_serf_shows(const api::Member& member, const AgentHttpOptions& options) {
  api::AgentMember shown;
  shown.name = member.name;
  shown.address = member.address;
  shown.port = member.port;
  shown.tags = member.tags;
  shown.status = member.status;
  const auto wan_port = shown.tags.find("wan_join_port");
  if (wan_port != shown.tags.end()) wan_port->second = std::to_string(options.wan_port);
  return shown;
}

/// The entry for this node while the member table lacks it.
api::AgentMember own_member(const AgentContext& context) {
  const api::Node& node = context.local.image().node;
  api::AgentMember member;
  member.name = node.node;
  member.address = node.address;
  member.port = context.options.lan_port;
  member.status = static_cast<std::uint64_t>(api::MemberStatus::alive);
  member.tags = {{"role", context.options.server ? "consul" : "node"},
                 {"dc", node.datacenter},
                 {"id", node.id},
                 {"build", std::string(compatible_version) + ":" + context.options.revision}};
  return member;
}

bool is_own(const AgentContext& context, const api::AgentMember& member) {
  return equal_ignoring_case(member.name, context.local.image().node.node);
}

/// All members, including this node.
Task<std::vector<api::AgentMember>> all_members(AgentContext* context) {
  std::vector<api::AgentMember> members;
  for (const api::Member& member : co_await context->host.members()) {
    members.push_back(as_serf_shows(member, context->options));
  }
  const bool has_own = std::ranges::any_of(
      members, [&](const api::AgentMember& member) { return is_own(*context, member); });
  if (!has_own) members.push_back(own_member(*context));
  co_return members;
}

/// The servers of all datacenters, at their WAN addresses.
Task<std::vector<api::AgentMember>> wan_members(AgentContext* context) {
  const std::string datacenter = context->local.image().node.datacenter;
  std::vector<api::AgentMember> members = co_await all_members(context);
  std::erase_if(members, [](api::AgentMember& member) { return member.tags["role"] != "consul"; });
  for (api::AgentMember& member : members) {
    member.port = context->options.wan_port;
    member.tags["dc"] = datacenter;
    member.tags.erase("wan_join_port");
  }
  for (const api::Member& server : co_await context->host.wan_servers()) {
    const auto own = std::ranges::find_if(
        members, [&](api::AgentMember& member) { return member.tags["id"] == server.id; });
    if (own != members.end()) {
      own->address = server.address;
      own->port = server.port;
    } else if (server.tags.at("dc") != datacenter) {
      members.push_back(as_serf_shows(server, context->options));
    }
  }
  co_return members;
}

std::string config_json(const AgentContext& context) {
  const api::Node& node = context.local.image().node;
  const AgentHttpOptions& options = context.options;
  std::string out;
  api::JsonObject object(out);
  object.add("Datacenter", node.datacenter);
  object.add("PrimaryDatacenter",
             options.primary_datacenter.empty() ? node.datacenter : options.primary_datacenter);
  object.add("NodeName", node.node);
  object.add("NodeID", node.id);
  object.add("Revision", options.revision);
  object.add("Server", options.server);
  object.add("Version", compatible_version);
  object.add("BuildDate", options.build_date);
  object.end();
  return out;
}

std::string_view bool_text(bool value) { return value ? "true" : "false"; }

std::size_t count_status(const std::vector<api::AgentMember>& members, api::MemberStatus status) {
  return static_cast<std::size_t>(std::ranges::count_if(members, [&](const auto& member) {
    return member.status == static_cast<std::uint64_t>(status);
  }));
}

std::map<std::string, api::StringMap> stats_of(const AgentContext& context,
                                               const ServerStats& server,
                                               const std::vector<api::AgentMember>& members) {
  const auto number = [](std::size_t value) { return std::to_string(value); };
  const std::string processors = number(std::thread::hardware_concurrency());
  std::map<std::string, api::StringMap> stats;
  stats["agent"] = {{"checks", number(context.local.checks().size())},
                    {"services", number(context.local.services().size())},
                    {"check_monitors", number(context.checks.monitors())},
                    {"check_ttls", number(context.checks.ttls())}};
  stats["build"] = {{"version", std::string(compatible_version)},
                    {"conclave_version", std::string(conclave_version)},
                    {"revision", context.options.revision},
                    {"prerelease", ""}};
  stats["runtime"] = {{"arch", std::string(architecture)},
                      {"os", "linux"},
                      {"version", "c++23"},
                      {"goroutines", "0"},
                      {"cpu_count", processors},
                      {"max_procs", processors}};
  stats["serf_lan"] = {{"members", number(members.size())},
                       {"failed", number(count_status(members, api::MemberStatus::failed))},
                       {"left", number(count_status(members, api::MemberStatus::left))},
                       {"health_score", "0"}};
  if (context.options.server) {
    stats["consul"] = {{"server", "true"},
                       {"leader", std::string(bool_text(server.leader))},
                       {"leader_addr", server.leader_address},
                       {"bootstrap", std::string(bool_text(context.options.bootstrap))},
                       {"known_datacenters", number(server.datacenters)}};
    stats["raft"] = server.raft;
  } else {
    stats["consul"] = {{"server", "false"}, {"known_servers", number(server.known_servers)}};
  }
  return stats;
}

api::StringMap meta_of(const AgentContext& context) {
  api::StringMap meta = context.local.image().node.meta;
  meta.try_emplace("consul-network-segment", "");
  meta.try_emplace("consul-version", std::string(compatible_version));
  return meta;
}

api::Response prometheus_response(std::string text) {
  api::Response response = api::text_response(200, std::move(text));
  response.content_type = prometheus_content_type;
  return response;
}

}  // namespace

Task<Result<api::Response>> read_self(AgentContext* context, CallerRequest, std::string) {
  const std::vector<api::AgentMember> members = co_await all_members(context);
  const ServerStats server = co_await context->host.stats();
  const auto own = std::ranges::find_if(
      members, [&](const api::AgentMember& member) { return is_own(*context, member); });
  std::string out;
  api::JsonObject object(out);
  object.add_raw("Config", config_json(*context));
  object.add("DebugConfig", context->host.debug_config());
  object.add_raw("Coord", coordinate);
  object.add("Member", *own);
  object.add("Stats", stats_of(*context, server, members));
  object.add("Meta", meta_of(*context));
  object.end();
  co_return api::json_response(std::move(out));
}

Task<Result<api::Response>> list_members(AgentContext* context, CallerRequest request,
                                         std::string) {
  CONCLAVE_CO_TRY_ASSIGN(const auto filter, filter_parameter<api::AgentMember>(request));
  const bool is_wan = !request.parameter("wan").value_or("").empty();
  auto listing = is_wan ? wan_members(context) : all_members(context);
  std::vector<api::AgentMember> members = co_await std::move(listing);
  const std::size_t filtered = std::erase_if(members, [&](const api::AgentMember& member) {
    return !request.caller->allows(api::Resource::node, api::Level::read, member.name);
  });
  for (api::AgentMember& member : members) {
    if (is_wan) member.name += "." + member.tags["dc"];
  }
  filter.keep_accepted(members);
  api::Response response = api::json_response(api::to_json(members));
  mark_filtered(response, request, filtered > 0);
  co_return response;
}

Task<Result<api::Response>> read_version(AgentContext* context, CallerRequest, std::string) {
  std::string out;
  api::JsonObject object(out);
  object.add("SHA", context->options.revision);
  object.add("BuildDate", context->options.build_date);
  object.add("HumanVersion", compatible_version);
  object.add("FIPS", "");
  object.add("ConclaveVersion", conclave_version);
  object.end();
  co_return api::json_response(std::move(out));
}

Task<Result<api::Response>> read_host(AgentContext* context, CallerRequest, std::string) {
  co_return api::json_response(host_json(context->options.data_dir));
}

Task<Result<api::Response>> prometheus_metrics(AgentContext* context, CallerRequest request,
                                               std::string) {
  co_return prometheus_response(request.has_parameter("unfiltered")
                                    ? unfiltered_prometheus_text(context->metrics)
                                    : context->metrics.prometheus_text());
}

Task<Result<api::Response>> conventional_metrics(AgentContext* context, CallerRequest,
                                                 std::string) {
  co_return prometheus_response(conventional_prometheus_text(context->metrics));
}

Task<Result<api::Response>> read_metrics(AgentContext* context, CallerRequest request,
                                         std::string rest) {
  if (!wants_prometheus(request)) {
    const GaugeNames& names = context->options.gauge_names;
    co_return api::json_response(request.has_parameter("unfiltered")
                                     ? unfiltered_consul_json(context->metrics, names)
                                     : context->metrics.consul_json(names));
  }
  co_return co_await prometheus_metrics(context, std::move(request), std::move(rest));
}

}  // namespace conclave::agent
