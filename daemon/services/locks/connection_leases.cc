#include "daemon/services/locks/connection_leases.h"

#include <utility>

#include "base/run/random.h"
#include "daemon/core/request/cluster_state.h"
#include "daemon/core/request/write.h"
#include "daemon/core/tables/locks.h"

namespace conclave::daemon {
namespace {

class OwnLeaseCalls final : public api::LeaseCalls {
 public:
  explicit OwnLeaseCalls(AccessContext& context) : context_(context) {}
  Task<Result<std::string>> open() override { return open_connection_lease(&context_); }
  Task<Result<bool>> renew(std::string lease) override {
    return Guard::open(context_.renewals).renew(std::move(lease));
  }

 private:
  AccessContext& context_;
};

}  // namespace

Task<Result<std::string>> open_connection_lease(AccessContext* context) {
  const std::string& node = context->settings->node_name;
  const std::string ttl = format_duration(api::connection_lease_ttl);
  std::string id = random_uuid();
  Command command{.request_id = id};
  if (current_feature_level(*context) >= release_0_3_level) {
    id.insert(0, connection_lease_prefix);
    command = {.body = OpenConnectionLease{id, ttl}, .request_id = server_request_id()};
  } else {
    command.body = SessionCreate{{.id = id,
                                  .name = "locks of connections to " + node,
                                  .node = node,
                                  .behavior = "release",
                                  .ttl = ttl}};
  }
  CONCLAVE_CO_TRY(co_await commit(context, as_server, std::move(command)));
  co_return id;
}

std::unique_ptr<api::LeaseCalls> lease_calls(AccessContext& context) {
  return std::make_unique<OwnLeaseCalls>(context);
}

Task<Result<bool>> renew_lease_for_agent(AccessContext* context, std::string id) {
  if (!is_connection_lease(id)) co_return false;
  co_return co_await Guard::open(context->renewals).renew(std::move(id));
}

}  // namespace conclave::daemon
