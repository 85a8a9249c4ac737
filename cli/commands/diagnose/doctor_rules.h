#pragma once

/// The facts that `conclave doctor` collects, and the rules that turn them into findings. No I/O.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "api/etcd/reports.h"
#include "api/model/agent_member.h"
#include "api/model/backup.h"
#include "api/model/federation_report.h"
#include "api/model/field.h"
#include "api/model/operator.h"
#include "api/model/security_report.h"
#include "api/model/verification.h"
#include "api/zookeeper/reports.h"
#include "base/core/duration.h"
#include "cli/commands/diagnose/metric_readings.h"

namespace conclave::cli {

/// An element of /v1/internal/ui/services.
struct ServiceState {
  std::string name;
  std::uint64_t instances = 0;
  std::uint64_t critical = 0;  ///< Number of critical instances.

  static constexpr auto fields() {
    using S = ServiceState;
    return api::FieldTable{api::field(0, "Name", &S::name),
                           api::field(0, "InstanceCount", &S::instances),
                           api::field(0, "InstancesCritical", &S::critical)};
  }
};

/// A node whose HTTP API was queried directly.
struct NodeState {
  std::string name;
  MetricReadings metrics;
  /// How far the node's clock is ahead of ours, beyond what request latency can explain.
  Nanos clock_ahead{};
};

/// Results of inspecting this host's files. A field is "" if it could not be read.
struct LocalFiles {
  std::string configuration;        ///< Path of the file or directory.
  std::string configuration_error;  ///< Why the configuration is invalid.
  std::string data_dir;
  std::string owner;         ///< Owner of the data directory.
  std::string foreign_file;  ///< A file in the data directory with a different owner.
  std::optional<std::uint64_t> free_bytes;
};

/// Data that could not be read from an agent.
struct FailedRead {
  std::string what;
  std::string why;
  bool is_denied = false;  ///< The token lacks permission.
};

struct DoctorFacts {
  Nanos now{};              ///< Unix time.
  std::string agent;        ///< Address of the queried agent.
  std::string agent_error;  ///< Why the agent is not responding; "" if it is.
  std::string cut_off;      ///< Why the agent cannot reach a server; "" if it can.
  bool has_leader = true;
  std::vector<std::string> peers;  ///< Addresses of all servers.
  std::vector<api::AgentMember> members;
  std::optional<api::AutopilotState> servers;
  std::optional<api::SecurityReport> security;
  std::vector<api::SettingDifference> differences;  ///< Settings that differ by server.
  std::optional<api::FeatureLevelReport> feature_level;
  std::optional<api::etcd::StatusReport> etcd;
  std::optional<api::zookeeper::TreeReport> zookeeper;
  bool has_access_control = false;  ///< Only asked if the ZooKeeper protocol is in use.
  api::FederationReport federation;
  std::optional<api::BackupReport> backups;
  std::optional<api::VerificationReport> verification;
  std::vector<ServiceState> services;
  std::vector<std::string> nodes_shown_alive;  ///< Nodes whose serfHealth is passing.
  std::vector<NodeState> nodes;                ///< The agent first, then the queried servers.
  LocalFiles files;
  std::vector<FailedRead> failed_reads;
};

struct Finding {
  bool is_urgent = false;  ///< Something is broken, or will be after one more failure.
  std::string problem;     ///< Description, in full sentences.
  std::string command;     ///< Command that fixes the problem or helps to investigate it.

  friend bool operator==(const Finding&, const Finding&) = default;
  static constexpr auto fields() {
    return api::FieldTable{api::field(0, "Urgent", &Finding::is_urgent),
                           api::field(0, "Problem", &Finding::problem),
                           api::field(0, "Command", &Finding::command)};
  }
};

/// Returns the problems found, most urgent first.
std::vector<Finding> diagnose(const DoctorFacts& facts);

std::size_t count_servers(const DoctorFacts& facts);

/// Returns a summary such as "3 servers (1 may fail), 12 agents, 40 services".
std::string summary_of(const DoctorFacts& facts);

}  // namespace conclave::cli
