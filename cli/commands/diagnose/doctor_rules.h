#pragma once

/// What `conclave doctor` knows, as plain data, and what it concludes from it. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "api/model/agent_member.h"
#include "api/model/field.h"
#include "api/model/operator.h"
#include "api/model/security_report.h"
#include "base/core/duration.h"
#include "cli/commands/diagnose/metric_readings.h"

namespace conclave::cli {

/// An element of /v1/internal/ui/services.
struct ServiceState {
  std::string name;
  std::uint64_t instances = 0;
  std::uint64_t critical = 0;  ///< Instances.

  static constexpr auto fields() {
    using S = ServiceState;
    return api::FieldTable{api::field(0, "Name", &S::name),
                           api::field(0, "InstanceCount", &S::instances),
                           api::field(0, "InstancesCritical", &S::critical)};
  }
};

/// A node whose own HTTP API was asked.
struct NodeState {
  std::string name;
  MetricReadings metrics;
  /// How far its clock is ahead of ours, as far as the time that the answer took cannot explain it.
  Nanos clock_ahead{};
};

/// What was found in the files of this host. What could not be read is "".
struct LocalFiles {
  std::string configuration;        ///< The file or directory.
  std::string configuration_error;  ///< Why an agent would refuse it.
  std::string data_dir;
  std::string owner;     ///< Of the data directory.
  std::string stranger;  ///< A file in it that belongs to somebody else.
  std::optional<std::uint64_t> free_bytes;
};

/// What an agent did not tell.
struct Unseen {
  std::string what;
  std::string why;
  bool is_denied = false;  ///< By access control.
};

struct DoctorFacts {
  Nanos now{};          ///< Unix time.
  std::string agent;    ///< Its address.
  std::string silence;  ///< Why it does not answer.
  std::string cut_off;  ///< Why it reaches no server.
  bool has_leader = true;
  std::vector<std::string> peers;  ///< Addresses of all servers.
  std::vector<api::AgentMember> members;
  std::optional<api::AutopilotState> servers;
  std::optional<api::SecurityReport> security;
  std::vector<api::SettingDifference> differences;  ///< Of the servers' configuration.
  std::optional<api::FeatureLevelReport> feature_level;
  std::vector<ServiceState> services;
  std::vector<std::string> nodes_shown_alive;  ///< Their serfHealth is passing.
  std::vector<NodeState> nodes;  ///< The agent first, then the servers that were asked.
  LocalFiles files;
  std::vector<Unseen> unseen;
};

struct Finding {
  bool is_urgent = false;  ///< Something does not work, or stops with the next failure.
  std::string problem;     ///< Whole sentences.
  std::string command;     ///< What mends it, or leads on.

  friend bool operator==(const Finding&, const Finding&) = default;
  static constexpr auto fields() {
    return api::FieldTable{api::field(0, "Urgent", &Finding::is_urgent),
                           api::field(0, "Problem", &Finding::problem),
                           api::field(0, "Command", &Finding::command)};
  }
};

/// What is wrong, the most urgent first.
std::vector<Finding> diagnose(const DoctorFacts& facts);

std::size_t count_servers(const DoctorFacts& facts);

/// "3 servers (1 may fail), 12 agents, 40 services"
std::string summary_of(const DoctorFacts& facts);

}  // namespace conclave::cli
