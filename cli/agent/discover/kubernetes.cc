#include <fmt/format.h>

#include "api/codec/json_path.h"
#include "api/http/client.h"
#include "api/http/target.h"
#include "base/core/host_port.h"
#include "base/core/parse_bool.h"
#include "base/core/text.h"
#include "cli/agent/discover/kubeconfig.h"
#include "cli/agent/discover/providers.h"

namespace conclave::cli::discover {
namespace {

/// A number, or the name of a container's port.
constexpr std::string_view port_annotation = "consul.hashicorp.com/auto-join-port";

/// The port that the pod asks to be joined at; nullopt for the default.
std::optional<std::int64_t> join_port_of(const api::JsonValue& pod, bool on_host) {
  const std::string wanted = text_at(pod, {"metadata", "annotations", port_annotation});
  if (wanted.empty()) return std::nullopt;
  for (const api::JsonValue& container : items_at(pod, {"spec", "containers"})) {
    for (const api::JsonValue& port : items_at(container, {"ports"})) {
      if (text_at(port, {"name"}) != wanted) continue;
      return parse_i64(text_at(port, {on_host ? "hostPort" : "containerPort"}));
    }
  }
  return parse_i64(wanted);
}

Hosts hosts_of_pods(const api::JsonValue& list, bool on_host) {
  Hosts hosts;
  for (const api::JsonValue& pod : items_at(list, {"items"})) {
    const std::string host = text_at(pod, {"status", on_host ? "hostIP" : "podIP"});
    if (host.empty() || text_at(pod, {"status", "phase"}) != "Running") continue;
    const auto port = join_port_of(pod, on_host);
    hosts.push_back(port ? join_host_port(host, *port) : host);
  }
  return hosts;
}

Task<Result<KubeAccess>> with_plugin_credentials(Loop* loop, KubeAccess access) {
  const auto output = co_await output_of(loop, access.plugin, access.plugin_environment);
  if (!output) co_return fail("credential plugin " + access.plugin.front(), output.error());
  const api::JsonValue given = api::parse_json(*output).value_or(api::JsonValue());
  access.token = text_at(given, {"status", "token"});
  access.tls.certificate_text = text_at(given, {"status", "clientCertificateData"});
  access.tls.key_text = text_at(given, {"status", "clientKeyData"});
  co_return access;
}

api::ClientRequest pods_request(const Source& source, const KubeAccess& access) {
  const std::string space = source.argument("namespace");
  api::ClientRequest request;
  request.url = fmt::format("{}/api/v1/namespaces/{}/pods?labelSelector={}&fieldSelector={}",
                            access.server.substr(0, access.server.find_last_not_of('/') + 1),
                            api::percent_encode(space.empty() ? "default" : space),
                            api::percent_encode(source.argument("label_selector")),
                            api::percent_encode(source.argument("field_selector")));
  request.headers = {api::user_agent(), {"Accept", "application/json"}};
  if (!access.token.empty()) {
    request.headers.push_back(
        {"Authorization", fmt::format("Bearer {}", trim_spaces(access.token))});
  }
  request.proxies = api::proxies_of_environment();
  request.tls = std::make_shared<TlsContext>(access.tls);
  request.tls_server_name = access.server_name;
  return request;
}

}  // namespace

Task<Result<Hosts>> find_in_kubernetes(Loop* loop, Source source) {
  Result<KubeAccess> access = find_kube_access(source.argument("kubeconfig"));
  if (access && !access->plugin.empty()) access = co_await with_plugin_credentials(loop, *access);
  if (!access) co_return std::unexpected(access.error());
  CONCLAVE_CO_TRY_ASSIGN(const auto response,
                         co_await api::http_call(*loop, pods_request(source, *access)));
  const auto list = api::parse_json(response.body);
  if (response.status != 200 || !list) {
    co_return fail(ErrorCode::failed,
                   fmt::format("{} answered {}: {}", access->server, response.status,
                               list ? text_at(*list, {"message"}) : "not JSON"));
  }
  co_return hosts_of_pods(*list, parse_bool(source.argument("host_network")).value_or(false));
}

}  // namespace conclave::cli::discover
