// The renewal of the cluster's CA. Unlike a rotation it keeps the key, so it needs no phases, and
// no node has to be online for it.

#include <utility>

#include "base/run/log.h"
#include "daemon/cluster/security/certification.h"
#include "daemon/cluster/security/security_controller.h"

namespace conclave::daemon {

Task<JobResult> SecurityController::renew_ca_if_due() {
  api::ClusterSecurity security = read();
  const Nanos now = parts_.clock.wall_now();
  if (!ca_ends_before(security, now + ca_ttl / 2)) co_return JobResult();
  Result<void> done = renew_ca(security, *parts_.options.access.seal, now);
  if (done) done = co_await write(std::move(security));
  if (!done) co_return fail("cannot renew the cluster's CA", done.error());
  log_info("server",
           "renewed the cluster's CA: give TLS clients the new security/authorities.pem "
           "before their copies expire");
  co_return JobResult();
}

Result<void> SecurityController::bridge_expired_ca(api::ClusterSecurity& security, Nanos unix_now) {
  if (!ca_ends_before(security, unix_now + renewal_margin(security))) return {};
  if (bridged_.modify_index != security.modify_index) {
    CONCLAVE_TRY(renew_ca(security, *parts_.options.access.seal, unix_now));
    bridged_ = security;
  }
  security = bridged_;
  return {};
}

}  // namespace conclave::daemon
