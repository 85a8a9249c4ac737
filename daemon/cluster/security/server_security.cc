#include "daemon/cluster/security/server_security.h"

#include <chrono>
#include <utility>

#include "daemon/cluster/members/seal_exchange.h"

namespace conclave::daemon {

ServerSecurity::ServerSecurity(MembershipDependencies& deps, api::RpcHandlers& handlers)
    : acl_(deps), controller_(deps, acl_), enrolment_(deps, controller_) {
  deps.security = this;
  handlers.add(exchange_seal_rpc, [this](api::RpcPeer peer, std::string body) {
    return acl_.on_exchange(std::move(peer), std::move(body));
  });
  api::serve(handlers, tell_security_rpc, [this](const api::RpcPeer& peer, SecurityCall call) {
    return controller_.on_tell(peer, std::move(call));
  });
  api::serve(handlers, pass_security_rpc, [this](const api::RpcPeer&, SecurityCall call) {
    return controller_.on_forwarded(std::move(call));
  });
  api::serve(handlers, list_security_rpc,
             [this](const api::RpcPeer&, api::NoRequest) { return controller_.on_list(); });
  api::serve(handlers, enrol_rpc, [this](const api::RpcPeer&, EnrolCall call) {
    return enrolment_.on_forwarded(std::move(call));
  });
  using namespace std::chrono_literals;
  deps.jobs.add({.name = "acl_reconciliation",
                 .scope = JobScope::term,
                 .period = 1s,
                 .backoff_max = 1s,
                 .log_as = "acl",
                 .begin = [this] { acl_.begin_term(); },
                 .run = [this](JobRun run) { return acl_.reconcile(run); }});
  Job& status = deps.jobs.add({.name = "security_status", .period = 250ms, .run = [this] {
                                 return controller_.refresh();
                               }});
  // A forced leave revokes a node's certificate, and then removes the node or its token. Notice
  // the revocation at that point, before the command returns.
  deps.replica.on_changes([&status](const std::shared_ptr<const ChangeSet>& changes) {
    for (const Topic& topic : changes->topics) {
      if (topic.kind == TopicKind::members || topic.kind == TopicKind::acl) return status.wake();
    }
  });
  deps.jobs.add({.name = "ca_renewal",
                 .scope = JobScope::term,
                 .period = 10s,
                 .log_as = "server",
                 .run = [this](JobRun) { return controller_.renew_ca_if_due(); }});
  deps.jobs.add({.name = "node_token_expiry",
                 .scope = JobScope::term,
                 .period = NodeTokens::sweep_period,
                 .run = [this](JobRun) { return acl_.node_tokens().end_departed(); }});
  if (!deps.options.certifies_agents) return;
  deps.jobs.add({.name = "auto_encrypt_ca",
                 .scope = JobScope::term,
                 .period = 1s,
                 .backoff_max = 1s,
                 .log_as = "server",
                 .run = [this](JobRun) { return controller_.ensure_ca(); }});
}

}  // namespace conclave::daemon
