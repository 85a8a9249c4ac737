#include "daemon/security/server_security.h"

#include <utility>

#include "daemon/members/seal_exchange.h"

namespace conclave::daemon {

ServerSecurity::ServerSecurity(MembershipParts& parts, api::RpcHandlers& handlers)
    : main_(parts.main), acl_(parts), controller_(parts, acl_), enrolment_(parts, controller_) {
  using api::RpcMethod;
  parts.security = this;
  handlers.add(exchange_seal, [this](api::RpcPeer peer, std::string body) {
    return acl_.on_exchange(std::move(peer), std::move(body));
  });
  handlers.add(RpcMethod::tell_security, [this](api::RpcPeer peer, std::string body) {
    return controller_.on_tell(std::move(peer), std::move(body));
  });
  handlers.add(RpcMethod::pass_security, [this](const api::RpcPeer&, std::string body) {
    return controller_.on_forwarded(std::move(body));
  });
  handlers.add(RpcMethod::list_security,
               [this](const api::RpcPeer&, const std::string&) { return controller_.on_list(); });
  handlers.add(RpcMethod::enrol, [this](const api::RpcPeer&, std::string body) {
    return enrolment_.on_forwarded(std::move(body));
  });
}

void ServerSecurity::set_leading(bool leading) {
  acl_.set_leading(leading);
  if (leading) main_.spawn("acl reconciler", acl_.round());
}

void ServerSecurity::start_round() {
  main_.spawn("acl reconciler", acl_.round());
  main_.spawn("security controller", controller_.round());
}

}  // namespace conclave::daemon
