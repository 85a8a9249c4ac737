#pragma once

/// When a host counts as dead before its lease ends: it has answered the leader's probes, and now
/// no server gets any sign of life from it. Every doubt leaves the decision to the lease. Pure.
/// docs/internals/dead-hosts.md gives the reasons for the times.

#include <chrono>
#include <cstdint>
#include <span>

#include "base/core/duration.h"

namespace conclave::daemon {

/// How long the leader probes alone, before it asks the other servers.
inline constexpr Nanos first_probe_time = std::chrono::milliseconds(500);

struct SilenceTimes {
  Nanos round{};        ///< The period of the leader's rounds over all hosts.
  Nanos silence{};      ///< A dead host is silent for this long, including first_probe_time.
  Nanos renewal_gap{};  ///< A server has a renewal of a running agent within this time.
  Nanos overdue{};      ///< The leader has learnt of that renewal within this time.
};
/// The times grow with the lease, and are never shorter than those of the default lease.
SilenceTimes silence_times(Nanos lease);

/// What one server has found. The numbers are part of the protocol.
enum class HostSign : std::uint8_t {
  unknown = 0,  ///< The server could not probe, or has not replied.
  alive = 1,
  silent = 2,
};
/// One sign of life decides. Silence must be unanimous.
HostSign combine_signs(std::span<const HostSign> signs);

/// What the leader's probes prove about a host.
enum class HostState : std::uint8_t {
  /// The probes may not reach it, so its silence means nothing. An answer leads to `answering`, as
  /// it does from every state.
  unproven,
  answering,  ///< A missed probe leads to `suspect`.
  suspect,    ///< The servers' verdict leads to `dead`, or to `unproven`.
  dead,
};
/// `may_suspect` is false for an agent of a large fleet whose renewal is not overdue.
HostState state_after_probe(HostState state, HostSign sign, bool may_suspect);
HostState state_after_verdict(HostSign verdict);

}  // namespace conclave::daemon
