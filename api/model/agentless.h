#pragma once

/// Services without an agent: the node that they live on, and what servers show of them.

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "api/model/catalog.h"
#include "api/model/field.h"

namespace conclave::api {

inline constexpr std::string_view agentless_node = "agentless";
/// Begins the output of a silent check while the mass-failure guard keeps its status.
inline constexpr std::string_view held_output_prefix = "Status kept during a mass failure: ";
/// These begin the check ID of `conclave run`, and the reason of its maintenance.
inline constexpr std::string_view wrapper_check_prefix = "conclave-run:";
inline constexpr std::string_view drain_reason_prefix = "The process is draining before it stops";
/// Tells the cluster's own node from one that had the name before it was reserved.
inline constexpr std::string_view agentless_node_id = "a6e471e5-5000-4000-8000-000000000000";

/// An instance with its own checks and those of its node.
struct AgentInstance {
  NodeService service;
  std::vector<HealthCheck> checks;

  static constexpr auto fields() {
    return FieldTable{field(1, "Service", &AgentInstance::service),
                      field(2, "Checks", &AgentInstance::checks)};
  }
};

/// A part of the object that /v1/agent/services or /v1/agent/checks returns.
struct AgentListing {
  /// Returns the row's JSON member, or "" to leave it out. It may be called on any thread.
  template <class Row>
  using Render = std::function<std::string(const Row&)>;

  std::string members;       ///< Separated by commas.
  bool is_filtered = false;  ///< The client may not read all rows.

  void add(std::string_view more) {
    if (!members.empty() && !more.empty()) members += ',';
    members += more;
  }
};

/// The checks of one node that the cluster should run, but cannot.
struct UnrunnableChecks {
  std::string node;
  std::uint64_t count = 0;
  std::string first_id;
  std::string why;  ///< Concerns the first check. It quotes nothing of a definition.
};

/// What the leader knows, for `doctor`.
struct AgentlessReport {
  bool is_name_taken = false;
  std::uint64_t held_deregistrations = 0;
  std::uint64_t held_statuses = 0;
  std::uint64_t moved_probes = 0;
  std::vector<UnrunnableChecks> unrunnable = {};
};

}  // namespace conclave::api
