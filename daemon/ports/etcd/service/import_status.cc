#include "daemon/ports/etcd/service/import_status.h"

#include <algorithm>

#include "daemon/core/request/authorization/permissions.h"
#include "daemon/core/request/key_quotas.h"
#include "daemon/core/state/state_machine.h"
#include "daemon/ports/etcd/service/authorization.h"
#include "daemon/ports/etcd/service/reading.h"

namespace conclave::daemon::etcd {

Task<GrpcResult<ImportStatus>> import_status(Keyspace* keyspace, const Client* client,
                                             EmptyMessage) {
  CONCLAVE_CO_TRY(co_await await_leader(keyspace, client));
  CONCLAVE_CO_TRY(co_await authorize(keyspace, client, needs_root));
  const Summary summary = keyspace->summary();
  const ServerSettings& settings = *keyspace->context.settings;
  const std::uint64_t capacity = keyspace->facts.capacity_bytes;
  ImportStatus status{
      .header = keyspace->header(summary.revision),
      .keys = summary.keys,
      .leases = summary.leases,
      .import_source = summary.is_importing() ? summary.import_source : 0,
      .import_revision = summary.import_revision,
      .request_bytes_max = static_cast<std::uint64_t>(keyspace->options.request_bytes_max),
      .free_bytes = capacity - std::min(capacity, keyspace->facts.used_bytes.load()),
      .has_quota = keyspace->facts.quota_bytes != 0,
      .is_at_level_9 = feature_level(whole_state(keyspace->context).rows()) >= bounded_steps_level,
      .has_access_control = settings.acl.enabled,
      .trusts_certificates = keyspace->options.trusts_certificates};
  if (settings.key_quotas == nullptr) co_return status;
  for (const api::KeyQuota& quota : settings.key_quotas->quotas()) {
    if (quota.keyspace == api::KeyspaceId::etcd)
      status.quotas.push_back({quota.prefix, quota.keys, quota.bytes});
  }
  co_return status;
}

}  // namespace conclave::daemon::etcd
