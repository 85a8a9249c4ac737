#pragma once

/// Reads of tables that are small enough to be read whole: sessions, coordinates, user events.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "api/model/coordinate.h"
#include "api/model/event.h"
#include "api/model/kv.h"
#include "base/core/result.h"
#include "daemon/core/store/rows.h"

namespace conclave::daemon {

struct SessionListing {
  std::vector<api::Session> sessions;
  std::uint64_t index = 0;  ///< The table's index.
};
SessionListing list_sessions(const ReadRows& rows);
SessionListing list_node_sessions(const ReadRows& rows, std::string_view node);
/// Returns at most one session.
SessionListing read_session(const ReadRows& rows, std::string_view id);

struct CoordinateListing {
  std::vector<api::NodeCoordinate> coordinates;  ///< Sorted by node.
  std::uint64_t index = 0;                       ///< The table's index.
};
CoordinateListing list_coordinates(const ReadRows& rows);
/// Returns at most one coordinate.
CoordinateListing read_coordinate(const ReadRows& rows, std::string_view node);

struct EventListing {
  std::vector<api::UserEvent> events;  ///< Oldest first.
  std::uint64_t index = 1;             ///< event_index() of the last event; not monotonic.
};
/// Lists the events whose node, service and tag filters match `node`; an unset filter matches all.
/// Consul evaluates filters when an event arrives, whereas Conclave evaluates them at read time. An
/// empty `name` selects events of any name.
EventListing list_events(const ReadRows& rows, std::string_view node, std::string_view name);

/// Validates an event filter. Fails with e.g. `Invalid node filter: ...` if it does not compile.
Result<void> check_event_filter(std::string_view what, const std::string& expression);

}  // namespace conclave::daemon
