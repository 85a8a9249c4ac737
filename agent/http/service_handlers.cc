// /v1/agent/service*, /v1/agent/services: registration and local reads.

#include <map>
#include <utility>

#include "agent/http/handlers.h"
#include "agent/http/ignored_fields.h"
#include "agent/http/parameters.h"
#include "agent/rules/definitions.h"
#include "api/codec/reader.h"
#include "api/codec/writer.h"
#include "api/model/agent_service.h"
#include "api/rest/respond.h"
#include "base/core/parse_bool.h"

namespace conclave::agent {

namespace {

/// True if the parameter has no value or is true.
bool replace_checks_wanted(const api::Request& request) {
  const std::optional<std::string_view> value = request.parameter("replace-existing-checks");
  return value && (value->empty() || parse_bool(*value).value_or(false));
}

/// ?wait with its default, limit and jitter.
Result<Nanos> wait_of(AgentContext& context, const api::Request& request) {
  Nanos wait = Nanos::zero();
  const std::string_view text = request.parameter("wait").value_or("");
  if (!text.empty()) {
    const Result<Nanos> given = parse_duration(text);
    if (!given) return fail(ErrorCode::bad_request, "Invalid wait time");
    wait = *given;
  }
  const api::WaitLimits& limits = context.options.waits;
  if (wait <= Nanos::zero()) wait = limits.default_wait;
  return api::with_jitter(std::min(wait, limits.max_wait), context.rng.next());
}

api::AgentService shown(const AgentContext& context, const api::NodeService& row) {
  return agent_service(row, context.local.image().node.datacenter);
}

}  // namespace

Task<api::Response> register_service(AgentContext* context, CallerRequest request,
                                     std::string rest) {
  static_cast<void>(rest);
  auto service = api::decode_body<api::ServiceDefinition>(request.body, api::request_rules);
  if (!service) co_return api::error_response(service.error());
  note_change(request, "service.register", service->id.empty() ? service->name : service->id);
  const auto allowed = check_registration(*request.caller, context->local, *service);
  if (!allowed) co_return api::error_response(allowed.error());
  store_token(*context, request, *service);
  const Result<void> done = context->local.register_service(std::move(*service), Origin::api,
                                                            replace_checks_wanted(request));
  if (!done) co_return api::error_response(done.error());
  // So that the client finds the service in the catalog after this response.
  co_await context->syncer.push();
  co_return warn_of_ignored_fields(api::empty_response(), request.body);
}

Task<api::Response> deregister_service(AgentContext* context, CallerRequest request,
                                       std::string rest) {
  note_change(request, "service.deregister", rest);
  const Result<void> done = context->local.remove_service(rest);
  if (!done) co_return api::error_response(done.error());
  co_await context->syncer.push();
  co_return api::empty_response();
}

Task<api::Response> list_services(AgentContext* context, CallerRequest request, std::string rest) {
  static_cast<void>(rest);
  const auto filter = filter_parameter<api::AgentService>(request);
  if (!filter) co_return api::error_response(filter.error());
  const auto& rows = context->local.image().services;
  std::map<std::string, api::AgentService> services;
  for (const auto& [id, row] : rows) {
    if (may_see(*request.caller, row.service)) services.emplace(id, shown(*context, row.service));
  }
  const bool filtered = services.size() < rows.size();
  filter->keep_accepted(services);
  api::Response response = api::json_response(api::to_json(services));
  mark_filtered(response, request, filtered);
  co_return response;
}

Task<api::Response> read_service(AgentContext* context, CallerRequest request, std::string rest) {
  const Result<Nanos> wait = wait_of(*context, request);
  if (!wait) co_return api::error_response(wait.error());
  const std::string known_hash(request.parameter("hash").value_or(""));
  const Nanos deadline = context->clock.boot_now() + *wait;
  for (;;) {
    const auto& services = context->local.image().services;
    const auto row = services.find(rest);
    if (row == services.end()) {
      co_return api::text_response(404, "unknown service ID: " + rest);
    }
    api::AgentService service = shown(*context, row->second.service);
    service.content_hash = content_hash(service);
    const Nanos left = deadline - context->clock.boot_now();
    if (service.content_hash != known_hash || left <= Nanos::zero()) {
      api::Response response = api::json_response(api::to_json(service));
      response.set_header("X-Consul-ContentHash", service.content_hash);
      co_return response;
    }
    co_await context->local.changes_of(rest).wait_for(left);
    const auto permitted = co_await permit(context, service_read, request.token, rest);
    if (!permitted) co_return api::error_response(permitted.error());
  }
}

}  // namespace conclave::agent
