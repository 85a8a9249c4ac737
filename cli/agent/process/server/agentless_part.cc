#include "cli/agent/process/server/agentless_part.h"

#include <type_traits>
#include <utility>

#include "agent/checks/probes.h"
#include "base/run/condition.h"
#include "base/run/run_on.h"
#include "daemon/core/request/path.h"
#include "daemon/ports/http/parameters.h"
#include "daemon/services/agentless/operations.h"

namespace conclave::cli {
namespace {

namespace agentless = daemon::agentless;

template <class T, class... Arguments>
using AgentlessOperation = Task<Result<T>> (*)(agentless::Access, Arguments...);

class FrontRegistry final : public agent::ClusterRegistry {
 public:
  FrontRegistry(daemon::AccessContext& front, agentless::Heartbeats& heartbeats)
      : front_(front), heartbeats_(heartbeats), is_on_(front.settings->agentless_services) {}

  bool is_on() const override { return is_on_; }
  Task<bool> takes_registrations() override { return on_front(takes_registrations_here()); }
  Task<Result<void>> check_claim(Request request, api::Claim claim) override {
    return on_front(check_claim_here(request->caller, std::move(claim)));
  }
  Task<std::vector<std::string>> known_among(std::vector<IdAndName> services) override {
    return on_front(known_here(std::move(services)));
  }

  Task<Result<std::string>> register_service(Request request, api::ServiceDefinition service,
                                             bool replace_checks) override {
    return run(request, agentless::register_service, std::move(service), replace_checks);
  }
  Task<Result<void>> register_check(Request request, api::CheckDefinition check) override {
    return run(request, agentless::register_check, std::move(check));
  }
  Task<Result<void>> remove_service(Request request, std::string id) override {
    return run(request, agentless::remove_service, std::move(id));
  }
  Task<Result<void>> remove_check(Request request, std::string id) override {
    return run(request, agentless::remove_check, std::move(id));
  }
  Task<Result<void>> set_maintenance(Request request, std::string service_id, bool enable,
                                     std::string reason, std::string output) override {
    return run(request, agentless::set_maintenance, std::move(service_id), enable,
               std::move(reason), std::move(output));
  }
  Task<Result<void>> report(Request request, std::string check_id,
                            agent::CheckResult result) override {
    return on_front(report_here(request, std::move(check_id), std::move(result)));
  }
  Task<Result<std::optional<api::AgentInstance>>> instance(Request request,
                                                           std::string id) override {
    return run(request, agentless::read_instance, std::move(id));
  }
  Task<Result<std::vector<api::AgentInstance>>> instances(Request request,
                                                          std::string name) override {
    return run(request, agentless::read_instances, std::move(name));
  }
  Task<Result<api::AgentListing>> services(Request request,
                                           Render<api::NodeService> render) override {
    return run(request, agentless::list_services, request->target, std::move(render));
  }
  Task<Result<api::AgentListing>> checks(Request request,
                                         Render<api::HealthCheck> render) override {
    return run(request, agentless::list_checks, request->target, std::move(render));
  }
  Task<Result<void>> await_change(Request request, api::NodeService known, Nanos timeout) override {
    return run(request, agentless::await_change, std::move(known), timeout);
  }

 private:
  template <class T>
  Task<T> on_front(Task<T> task) {
    return front_.loop.is_here() ? std::move(task) : run_on(front_.loop, std::move(task));
  }
  template <class T, class... Arguments>
  Task<Result<T>> run(Request request, AgentlessOperation<T, Arguments...> operation,
                      std::type_identity_t<Arguments>... arguments) {
    return on_front(run_here<T, Arguments...>(request, operation, std::move(arguments)...));
  }

  // The rest runs on the front's loop.

  daemon::Requester requester_of(Request request) {
    daemon::Requester requester = daemon::requester_of(*request, *front_.settings);
    requester.datacenter.clear();
    return requester;
  }
  template <class T, class... Arguments>
  Task<Result<T>> run_here(Request request, AgentlessOperation<T, Arguments...> operation,
                           Arguments... arguments) {
    const daemon::Requester requester = requester_of(request);
    CONCLAVE_CO_TRY(co_await daemon::await_turn(&front_, &requester));
    co_return co_await operation({&front_, &requester}, std::move(arguments)...);
  }
  /// A heartbeat never waits for its client's turn.
  Task<Result<void>> report_here(Request request, std::string check_id, agent::CheckResult result) {
    const daemon::Requester requester = requester_of(request);
    co_return co_await agentless::send_heartbeat({&front_, &requester}, &heartbeats_,
                                                 std::move(check_id), std::move(result));
  }
  Task<Result<void>> check_claim_here(api::SharedGrant caller, api::Claim claim) {
    co_return agentless::check_local_claim(front_, *caller, claim);
  }
  Task<bool> takes_registrations_here() { co_return agentless::takes_registrations(front_); }
  Task<std::vector<std::string>> known_here(std::vector<IdAndName> services) {
    std::vector<std::string> ids;
    for (const auto& [id, name] : services) {
      const auto known = agentless::stored_service(front_, id);
      if (known && known->id == id && known->service == name) ids.push_back(id);
    }
    co_return ids;
  }

  daemon::AccessContext& front_;
  agentless::Heartbeats& heartbeats_;
  const bool is_on_;
};

Task<void> publish_probe(agent::Probe probe, agent::Publish publish) { publish(co_await probe()); }

/// Unlike run_on(), it leaves nothing of one loop with the other: a probe may outlast a shutdown.
Task<agent::CheckResult> probe_on(Loop* there, Loop* here, agent::Probe probe) {
  struct Reply {
    explicit Reply(Loop& loop) : arrived(loop) {}
    std::optional<agent::CheckResult> result;
    Condition arrived;
  };
  const auto reply = std::make_shared<Reply>(*here);
  const auto publish = [here, weak = std::weak_ptr(reply)](agent::CheckResult result) {
    here->post([weak, result = std::move(result)] {
      if (const auto waiting = weak.lock()) {
        waiting->result = result;
        waiting->arrived.notify_all();
      }
    });
  };
  there->post([there, probe = std::move(probe), publish] {
    there->spawn("probe", publish_probe(probe, publish));
  });
  while (!reply->result) co_await reply->arrived.wait_for(std::chrono::minutes(1));
  co_return std::move(*reply->result);
}

std::vector<std::string> other_voters(const daemon::MembershipParts& server) {
  std::vector<std::string> addresses;
  const raft::Configuration configuration = server.raft.configuration();
  for (const raft::Server& one : configuration.servers) {
    if (one.suffrage == raft::Suffrage::voter && one.id.value != server.card().node.id)
      addresses.push_back(one.address);
  }
  return addresses;
}

}  // namespace

std::unique_ptr<agent::ClusterRegistry> make_cluster_registry(daemon::AccessContext& front,
                                                              agentless::Heartbeats& heartbeats) {
  agentless::address_changes(front.metrics);
  return std::make_unique<FrontRegistry>(front, heartbeats);
}

void connect_probes(agentless::CheckLeader& leader, const daemon::MembershipParts& server,
                    AgentPart& agent) {
  Loop& main = server.main;
  const auto start = [&leader, &main, &agent](const std::string& key, std::uint64_t version,
                                              api::CheckDefinition check,
                                              std::optional<agent::CheckStatus> inherited) {
    agent::Publish publish = [&leader, &main, key, version](agent::CheckResult result) {
      main.post([&leader, key, version, result = std::move(result)] {
        leader.take_result(key, version, result);
      });
    };
    const Nanos timeout = agent::timeout_of(check, agent::network_timeout);
    const auto doubt = [&leader, &main, &agent, key, version,
                        timeout](const agent::CheckResult& silence) {
      return probe_on(&main, &agent.loop(),
                      [=, &leader] { return leader.doubt(key, version, timeout, silence); });
    };
    agent.loop().post([&agent, key, check = std::move(check), inherited, doubt, publish] {
      agent.cluster_probes().start(key, check, inherited, doubt, publish);
    });
  };
  const auto stop = [&agent](const std::string& key) {
    agent.loop().post([&agent, key] { agent.cluster_probes().stop(key); });
  };
  const auto run_once = [&main, &agent](const api::CheckDefinition& check) {
    return probe_on(&agent.loop(), &main,
                    [&agent, check] { return agent.cluster_probes().run_once(check); });
  };
  leader.connect({start, stop, run_once, [&server] { return other_voters(server); }});
}

}  // namespace conclave::cli
