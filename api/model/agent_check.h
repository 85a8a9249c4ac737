#pragma once

/// The definition of a health check: the body of /v1/agent/check/register, `Check` and
/// `Checks` in a service registration, `check` in configuration files, and the agent's
/// own files. agent/checks runs it; the catalog stores its result as an
/// api::HealthCheck.
///
/// An alias is a second spelling of the same member. Where two *names* mean the same thing (ID and
/// CheckID; ScriptArgs and Args), both are members here, and normalise() of agent/rules merges them
/// after decoding.

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/model/field.h"
#include "base/core/duration.h"

namespace conclave::api {

struct CheckDefinition {
  /// For the service mesh, which Conclave does not have.
  static constexpr std::array<std::string_view, 2> ignored = {"ProxyHTTP", "ProxyGRPC"};
  std::string id;        ///< ID of check/register; normalise() fills it from check_id.
  std::string check_id;  ///< CheckID, the spelling inside a service.
  std::string name;
  std::string notes;
  std::string status;      ///< Initial status, "" = critical.
  std::string service_id;  ///< "" = a check of the node.
  std::string token;
  std::vector<std::string> args;  ///< Program and arguments; normalise() merges all spellings here.
  std::vector<std::string> script_args;  ///< ScriptArgs: wins over Args.
  std::string http;                      ///< URL.
  std::string method;                    ///< "" = GET.
  std::map<std::string, std::vector<std::string>> header;
  std::string body;
  bool disable_redirects = false;
  std::string tcp;  ///< host:port.
  bool tcp_use_tls = false;
  std::string udp;
  std::string grpc;
  bool grpc_use_tls = false;
  std::string h2ping;
  std::optional<bool> h2ping_use_tls;  ///< Unset = true.
  std::string tls_server_name;
  bool tls_skip_verify = false;
  Nanos interval{};
  Nanos timeout{};  ///< 0 = the default of the type.
  Nanos ttl{};
  std::string docker_container_id;
  std::string shell;
  std::string alias_node;
  std::string alias_service;
  std::string os_service;
  std::int64_t output_max_size = 0;  ///< Bytes, 0 = the agent's limit.
  std::int64_t success_before_passing = 0;
  std::int64_t failures_before_warning = 0;
  std::int64_t failures_before_critical = 0;
  Nanos deregister_critical_service_after{};  ///< 0 = never.

  friend bool operator==(const CheckDefinition&, const CheckDefinition&) = default;
  static constexpr auto fields() {
    using D = CheckDefinition;
    constexpr Show omit = Show::omit_empty;
    return FieldTable{
        field(1, "ID", &D::id, omit),
        field(2, "CheckID", &D::check_id, omit, "check_id"),
        field(3, "Name", &D::name, omit),
        field(4, "Notes", &D::notes, omit),
        field(5, "Status", &D::status, omit),
        field(6, "ServiceID", &D::service_id, omit, "service_id"),
        field(7, "Token", &D::token, omit),
        field(8, "Args", &D::args, omit),
        field(9, "ScriptArgs", &D::script_args, omit, "script_args"),
        field(10, "HTTP", &D::http, omit),
        field(11, "Method", &D::method, omit),
        field(12, "Header", &D::header, omit),
        field(13, "Body", &D::body, omit),
        field(14, "DisableRedirects", &D::disable_redirects, omit, "disable_redirects"),
        field(15, "TCP", &D::tcp, omit),
        field(16, "TCPUseTLS", &D::tcp_use_tls, omit, "tcp_use_tls"),
        field(17, "UDP", &D::udp, omit),
        field(18, "GRPC", &D::grpc, omit),
        field(19, "GRPCUseTLS", &D::grpc_use_tls, omit, "grpc_use_tls"),
        field(20, "H2PING", &D::h2ping, omit),
        field(21, "H2PingUseTLS", &D::h2ping_use_tls, omit, "h2ping_use_tls"),
        field(22, "TLSServerName", &D::tls_server_name, omit, "tls_server_name"),
        field(23, "TLSSkipVerify", &D::tls_skip_verify, omit, "tls_skip_verify"),
        field(24, "Interval", &D::interval, omit),
        field(25, "Timeout", &D::timeout, omit),
        field(26, "TTL", &D::ttl, omit),
        field(27, "DockerContainerID", &D::docker_container_id, omit, "docker_container_id"),
        field(28, "Shell", &D::shell, omit),
        field(29, "AliasNode", &D::alias_node, omit, "alias_node"),
        field(30, "AliasService", &D::alias_service, omit, "alias_service"),
        field(31, "OSService", &D::os_service, omit, "os_service"),
        field(32, "OutputMaxSize", &D::output_max_size, omit, "output_max_size"),
        field(33, "SuccessBeforePassing", &D::success_before_passing, omit,
              "success_before_passing"),
        field(34, "FailuresBeforeWarning", &D::failures_before_warning, omit,
              "failures_before_warning"),
        field(35, "FailuresBeforeCritical", &D::failures_before_critical, omit,
              "failures_before_critical"),
        field(36, "DeregisterCriticalServiceAfter", &D::deregister_critical_service_after, omit,
              "deregister_critical_service_after"),
    };
  }
};

/// The body of /v1/agent/check/update/:id.
struct CheckUpdate {
  std::string status;
  std::string output;

  static constexpr auto fields() {
    return FieldTable{field(0, "Status", &CheckUpdate::status),
                      field(0, "Output", &CheckUpdate::output)};
  }
};

}  // namespace conclave::api
