#include "daemon/cluster/members/snapshot_archive.h"

#include <fcntl.h>

#include <tuple>

#include "base/run/file.h"

namespace conclave::daemon {

Task<Result<SnapshotArchive>> save_archive(SnapshotService* snapshots, ClusterOperations* cluster,
                                           bool for_consul, Nanos now, std::string datacenter) {
  auto saving = for_consul ? snapshots->save_for_consul() : snapshots->save();
  CONCLAVE_CO_TRY_ASSIGN(auto saved, co_await std::move(saving));
  CONCLAVE_CO_TRY_ASSIGN(auto file, open_file(saved.path, O_RDONLY));
  const RaftConfigurationView configuration = co_await cluster->raft_configuration();
  api::ArchiveMeta meta;
  meta.version = for_consul ? api::ArchiveMeta::consul_version : api::ArchiveMeta::own_version;
  meta.id = saved.id;
  meta.index = saved.index;
  meta.term = saved.term;
  meta.size = saved.size;
  if (!for_consul) {
    std::tie(meta.cluster_id, meta.recovery_epoch) = saved.cluster;
    meta.datacenter = std::move(datacenter);
  }
  meta.configuration_index = configuration.index;
  for (const RaftServerView& server : configuration.servers) {
    meta.configuration.servers.push_back(
        {.suffrage = server.voter ? 0u : 1u, .id = server.id, .address = server.address});
  }
  co_return SnapshotArchive{saved.index,
                            std::make_unique<api::ArchiveWriter>(std::move(meta), std::move(file),
                                                                 now / std::chrono::seconds(1)),
                            std::move(saved.hold)};
}

}  // namespace conclave::daemon
