#pragma once

/// Which wrapper an instance belongs to. Each run of a wrapper gives its TTL check a new ID, and
/// its registration replaces all other checks of the instance. So a new wrapper never inherits a
/// passing status or a drain, and an old wrapper's heartbeats never reach its successor.
/// A wrapper gives way only to a later run, because a restore brings back the checks of earlier
/// ones. Pure.

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "api/model/agent_service.h"
#include "api/model/catalog.h"
#include "cli/wrapper/wrapper_options.h"

namespace conclave::cli {

/// Names a run that begins at this Unix time. The names of later runs sort behind it.
std::string name_of_run(Nanos began, std::string_view random);

/// The instance with its TTL check, which is critical. `run` comes from name_of_run().
api::ServiceDefinition wrapped_service(const WrapperOptions& options, std::string_view run);

/// The reason for the maintenance that the wrapper with this check enables.
std::string drain_reason(std::string_view check_id);

/// `no_wrapper` includes the runs that began before this one.
enum class Owner : std::uint8_t { no_wrapper, this_wrapper, other_wrapper };

struct Ownership {
  Owner owner = Owner::no_wrapper;
  /// The instance is in this wrapper's maintenance. If it has another owner, that owner registered
  /// just before this wrapper enabled the maintenance.
  bool has_our_maintenance = false;
  /// The instance is in a maintenance that no wrapper has enabled, and that no wrapper may end.
  bool has_operator_maintenance = false;

  friend bool operator==(const Ownership&, const Ownership&) = default;
};

/// `checks` are those of the instance; none if it is not registered.
Ownership ownership_of(std::span<const api::HealthCheck> checks, std::string_view check_id);

/// Whether the catalog sends no traffic to the wrapper with this check. `checks` may include those
/// of other nodes, which can have instances with the same ID.
bool is_withdrawn(std::span<const api::HealthCheck> checks, std::string_view check_id);

}  // namespace conclave::cli
