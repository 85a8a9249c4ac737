#pragma once

/// How a node tells the cluster where Prometheus can scrape it.

namespace conclave::daemon {

/// In a node's metadata: "host:port" of its metrics port, if other hosts can reach that. A server
/// that autopilot removes as dead loses its node, so the leader keeps the value as a member tag of
/// the same name. Every release can store both.
inline constexpr const char* metrics_target_key = "conclave-metrics";

}  // namespace conclave::daemon
