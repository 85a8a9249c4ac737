// What a ServerPart finds in its data directory, and the first log that it creates there.

#include <fmt/format.h>

#include <utility>

#include "base/core/assert.h"
#include "base/core/format_head.h"
#include "base/run/log.h"
#include "cli/agent/process/client_part.h"
#include "cli/agent/process/data_dir.h"
#include "daemon/server/rejoin.h"
#include "daemon/server/server.h"
#include "daemon/state/state_machine.h"
#include "raft/core/configuration.h"

namespace conclave::cli {
namespace {

raft::WalOptions wal_options(const AgentConfig& config, const Identity& identity) {
  raft::WalOptions options;
  options.directory = identity.data_dir + "/raft/wal";
  options.segment_bytes = static_cast<std::uint64_t>(config.log_segment_bytes);
  return options;
}

/// nullopt: there is none, and no state that would need one.
Result<std::optional<raft::Wal::Opened>> open_log(const AgentConfig& config,
                                                  const Identity& identity,
                                                  const daemon::GenerationStore& store, Loop& main,
                                                  Metrics& metrics) {
  const daemon::AppliedPosition applied = store.applied();
  const raft::WalOptions options = wal_options(config, identity);
  if (raft::Wal::exists(options.directory)) {
    CONCLAVE_TRY_ASSIGN(const auto base, daemon::installed_base(store));
    CONCLAVE_TRY_ASSIGN(auto log,
                        raft::Wal::open(options, raft::Index{applied.index}, main, metrics, base));
    if (log.recovered.was_behind) {
      log_info("raft", "the log was behind the state; restarting it after the state's snapshot");
    }
    return log;
  }
  if (applied.index > 0) {
    return fail(ErrorCode::corrupt,
                fmt::format("{} has state data but no Raft log ({} is missing): restore the log, "
                            "or start with an empty data directory",
                            identity.data_dir, options.directory));
  }
  return std::nullopt;
}

Introducer introducer(const AgentConfig& config, const Identity& identity, NodeTls tls) {
  Introducer result;
  result.self.node_id = identity.node_id;
  result.self.name = config.node_name;
  result.self.datacenter = config.datacenter;
  result.self.is_server = true;
  result.join_lists = join_addresses_now(config).addresses;
  result.bootstraps_alone = config.bootstrap;
  result.tls = std::move(tls);
  return result;
}

/// Rows of a later version would be kept, and not understood.
Result<void> check_feature_level(const Identity& identity, daemon::GenerationStore& store) {
  if (store.applied().index == 0) return {};
  const std::uint64_t level = daemon::feature_level(store.make_reader()->open().rows());
  if (level <= daemon::supported_feature_level) return {};
  return fail(identity.data_dir + "/state",
              fail_later_version(fmt::format("it has feature level {}", level)).error());
}

}  // namespace

Result<ServerPart::Files> ServerPart::open_files(const AgentConfig& config,
                                                 const Identity& identity, Loop& main,
                                                 Metrics& metrics) {
  Files files;
  CONCLAVE_TRY_ASSIGN(files.store,
                      daemon::Store::open(store_options(config, identity), main, metrics));
  CONCLAVE_TRY(check_feature_level(identity, *files.store));
  CONCLAVE_TRY_ASSIGN(files.snapshots,
                      daemon::Snapshots::open({.directory = identity.data_dir + "/snapshots"}, main,
                                              metrics, *files.store));
  CONCLAVE_TRY_ASSIGN(files.log, open_log(config, identity, *files.store, main, metrics));
  return files;
}

Result<std::unique_ptr<ServerPart>> ServerPart::open(
    const AgentConfig& config, const Identity& identity, ClusterPorts ports, JobRunner& jobs,
    TlsPart& tls, std::function<void(const std::string&)> give_up) {
  Loop& main = jobs.loop();
  Metrics& metrics = jobs.metrics();
  CONCLAVE_TRY(check_no_unfinished_rebuild(identity.data_dir));
  CONCLAVE_TRY_ASSIGN(const auto keyring,
                      api::ClusterKeyring::open(config.encrypt, keyring_path(config)));
  const auto introduce = [&] {
    return introducer(config, identity, {keyring ? keyring->tls() : nullptr, tls.nodes()});
  };
  CONCLAVE_TRY(end_quarantine(identity.data_dir, introduce));
  auto files = open_files(config, identity, main, metrics);
  if (!files && files.error().code == ErrorCode::corrupt) {
    CONCLAVE_TRY(begin_anew(identity.data_dir, introduce(), files.error()));
    files = open_files(config, identity, main, metrics);
  }
  if (!files) return std::unexpected(files.error());
  if (files->log) CONCLAVE_TRY(end_rejoin(identity.data_dir));
  CONCLAVE_TRY_ASSIGN(files->rejoin, rejoin_addresses(identity.data_dir));
  files->keyring = keyring;
  CONCLAVE_TRY_ASSIGN(files->seal, Seal::open(identity.data_dir + "/seal.key"));
  return std::unique_ptr<ServerPart>(new ServerPart(config, identity, std::move(ports), jobs, tls,
                                                    std::move(*files), std::move(give_up)));
}

/// This server's first log: from now on it belongs to that cluster.
Result<void> ServerPart::initialise(const daemon::NewLog& made) {
  CONCLAVE_ASSERT_WHY(!consensus_, "a server must belong to only one cluster");
  const raft::LogIdentity identity{made.cluster_id, made.incarnation,
                                   static_cast<std::uint32_t>(made.recovery_epoch)};
  std::vector<raft::Entry> first;
  if (made.first) first.push_back(raft::first_entry(*made.first));
  CONCLAVE_TRY_ASSIGN(auto log, raft::Wal::create(wal_options(config_, identity_), identity, first,
                                                  main_, metrics_));
  log_identity_ = identity;
  CONCLAVE_TRY(end_rejoin(identity_.data_dir));
  enter(std::move(log));
  return {};
}

}  // namespace conclave::cli
