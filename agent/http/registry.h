#pragma once

/// Where the handlers of /v1/agent keep services and checks: in this agent's local state, or on a
/// server in the cluster. A request outlives the task that it is passed to. Unknown IDs are
/// ErrorCode::not_found. Agent loop, unless noted.

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "agent/http/permission.h"
#include "agent/rules/status.h"
#include "api/model/agent_check.h"
#include "api/model/agent_service.h"
#include "api/model/agentless.h"
#include "base/core/result.h"
#include "base/run/loop.h"

namespace conclave::agent {

class Registry {
 public:
  using Request = const CallerRequest*;
  template <class Row>
  using Render = api::AgentListing::Render<Row>;

  virtual ~Registry() = default;

  // Writes return when the catalog shows them, as far as a leader can be reached.
  /// Returns a warning for the client, or "".
  virtual Task<Result<std::string>> register_service(Request request,
                                                     api::ServiceDefinition service,
                                                     bool replace_checks) = 0;
  virtual Task<Result<void>> register_check(Request request, api::CheckDefinition check) = 0;
  virtual Task<Result<void>> remove_service(Request request, std::string id) = 0;
  virtual Task<Result<void>> remove_check(Request request, std::string id) = 0;
  /// `output` names the author, or is "".
  virtual Task<Result<void>> set_maintenance(Request request, std::string service_id, bool enable,
                                             std::string reason, std::string output) = 0;
  /// Takes the heartbeat of a TTL check. The cluster's may also be called on the connection's loop.
  virtual Task<Result<void>> report(Request request, std::string check_id, CheckResult result) = 0;

  virtual Task<Result<std::optional<api::AgentInstance>>> instance(Request request,
                                                                   std::string id) = 0;
  virtual Task<Result<std::vector<api::AgentInstance>>> instances(Request request,
                                                                  std::string name) = 0;
  virtual Task<Result<api::AgentListing>> services(Request request,
                                                   Render<api::NodeService> render) = 0;
  virtual Task<Result<api::AgentListing>> checks(Request request,
                                                 Render<api::HealthCheck> render) = 0;
  /// Returns when the instance may have changed, or after `timeout`.
  virtual Task<Result<void>> await_change(Request request, api::NodeService known,
                                          Nanos timeout) = 0;
};

/// The services without an agent. It authorizes each request itself.
class ClusterRegistry : public Registry {
 public:
  using IdAndName = std::pair<std::string, std::string>;

  /// The setting agentless.services. Without it, the registry only serves known IDs. Any loop.
  virtual bool is_on() const = 0;
  virtual Task<bool> takes_registrations() = 0;
  /// Checks a local registration, whose IDs would hide those of the cluster on this server.
  virtual Task<Result<void>> check_claim(Request request, api::Claim claim) = 0;
  /// Returns the IDs of those services that the cluster has under the same name.
  virtual Task<std::vector<std::string>> known_among(std::vector<IdAndName> services) = 0;
};

/// The route has authorized what the path names.
class LocalRegistry final : public Registry {
 public:
  explicit LocalRegistry(AgentContext& context) : context_(context) {}

  Task<Result<std::string>> register_service(Request request, api::ServiceDefinition service,
                                             bool replace_checks) override;
  Task<Result<void>> register_check(Request request, api::CheckDefinition check) override;
  Task<Result<void>> remove_service(Request request, std::string id) override;
  Task<Result<void>> remove_check(Request request, std::string id) override;
  /// `service_id` "" = the node.
  Task<Result<void>> set_maintenance(Request request, std::string service_id, bool enable,
                                     std::string reason, std::string output) override;
  Task<Result<void>> report(Request request, std::string check_id, CheckResult result) override;
  Task<Result<std::optional<api::AgentInstance>>> instance(Request request,
                                                           std::string id) override;
  Task<Result<std::vector<api::AgentInstance>>> instances(Request request,
                                                          std::string name) override;
  Task<Result<api::AgentListing>> services(Request request,
                                           Render<api::NodeService> render) override;
  Task<Result<api::AgentListing>> checks(Request request, Render<api::HealthCheck> render) override;
  Task<Result<void>> await_change(Request request, api::NodeService known, Nanos timeout) override;

 private:
  Task<Result<void>> authorize(Request request, api::Claim claim);
  void confine(Request request, api::CheckDefinition& check, const std::string& address) const;
  Task<Result<void>> pushed(Result<void> change);

  AgentContext& context_;
};

}  // namespace conclave::agent
