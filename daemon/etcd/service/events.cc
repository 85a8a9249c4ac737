#include "daemon/etcd/service/events.h"

#include <algorithm>
#include <utility>

#include "daemon/etcd/service/authorization.h"
#include "daemon/etcd/service/reading.h"

namespace conclave::daemon::etcd {

Task<GrpcResult<Events>> read_events(Keyspace* keyspace, const Client* client,
                                     Subscription* subscription, EventQuery query,
                                     std::int64_t target) {
  query.keys = subscription->keys();
  query.from = subscription->from();
  query.through = std::min(subscription->through(), target);
  query.header_revision = target;
  const auto may_read = [&](const Permissions& permissions, const ReadRows&) {
    return permissions.covers(PermissionType::read, query.keys);
  };
  if (!authorize_now(*keyspace, *client, may_read))
    co_return api::fail_call(GrpcCode::unavailable, "the permissions of this watch have changed");
  EventBatch batch;
  auto response =
      co_await render(keyspace, client, [&](const ReadRows& rows, ResponseWriter& writer) {
        batch = write_events(rows, query, writer);
        return EtcdError::none;
      });
  if (!response) co_return std::unexpected(response.error());
  subscription->advance(batch.next);
  co_return Events{batch, std::move(*response)};
}

}  // namespace conclave::daemon::etcd
