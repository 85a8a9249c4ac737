#include "cli/run/rejoin.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <chrono>
#include <sstream>

#include "base/run/clock.h"
#include "base/run/file.h"
#include "base/run/log.h"
#include "daemon/store/set_aside.h"
#include "raft/core/configuration.h"
#include "raft/wal/recovery.h"

namespace conclave::cli {
namespace {

constexpr std::size_t note_bytes_max = 64 << 10;

std::string note_path(const std::string& data_dir) { return data_dir + "/rejoin"; }

struct LastKnown {
  raft::LogIdentity identity;
  std::vector<std::string> other_voters;  ///< Their addresses.
};

/// What the damaged log still says about the cluster.
LastKnown ask_log(const std::string& data_dir, const std::string& node_id) {
  const auto log = raft::salvage_log(data_dir + "/raft/wal", raft::Index{});
  if (!log) return {};
  LastKnown known{.identity = log->contents.identity, .other_voters = {}};
  const raft::LogSummary& summary = log->contents.summary;
  const std::string bytes = summary.configuration_at(summary.last_index()).bytes;
  const auto configuration = raft::decode_configuration(bytes);
  if (bytes.empty() || !configuration) return known;
  for (const raft::Server& server : configuration->servers) {
    const bool votes = server.suffrage == raft::Suffrage::voter;
    if (votes && server.id.value != node_id) known.other_voters.push_back(server.address);
  }
  return known;
}

}  // namespace

Result<std::optional<std::vector<std::string>>> rejoin_addresses(const std::string& data_dir) {
  if (!path_exists(note_path(data_dir))) return std::nullopt;
  CONCLAVE_TRY_ASSIGN(const std::string text, read_file(note_path(data_dir), note_bytes_max));
  std::vector<std::string> addresses;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) addresses.push_back(line);
  return addresses;
}

Result<void> begin_anew(const std::string& data_dir, Introducer introducer, const Error& damage) {
  const auto [cluster, others] = ask_log(data_dir, introducer.self.node_id);
  if (others.empty()) return std::unexpected(damage);
  log_error("server",
            "{}. This server cannot continue with its data. It keeps the data and waits until the "
            "other servers elect a leader",
            damage.message);
  introducer.self.cluster_id = cluster.cluster_id;
  introducer.self.recovery_epoch = cluster.recovery_epoch;
  std::vector<std::string> addresses = std::move(introducer.join_lists);
  addresses.insert(addresses.end(), others.begin(), others.end());
  CONCLAVE_TRY(wait_for_cluster(introducer.self, addresses, std::move(introducer.tls)));
  log_warn("server", "This server is restarting with empty state and will resync from {}",
           fmt::join(others, ", "));
  CONCLAVE_TRY(
      write_file_atomically(note_path(data_dir), fmt::format("{}\n", fmt::join(others, "\n"))));
  const auto now = std::chrono::duration_cast<std::chrono::seconds>(system_clock().wall_now());
  CONCLAVE_TRY_ASSIGN(const std::string aside, daemon::set_aside(data_dir, "damaged", now.count()));
  return {};
}

Result<void> end_rejoin(const std::string& data_dir) {
  if (!path_exists(note_path(data_dir))) return {};
  return remove_file(note_path(data_dir));
}

}  // namespace conclave::cli
