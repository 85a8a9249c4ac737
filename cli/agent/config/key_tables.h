#pragma once

/// The parts of the table in cli/agent/config/key_entry.h, with one function and one file per
/// subject.

#include <span>
#include <string_view>

#include "cli/agent/config/key_entry.h"

namespace conclave::cli {

/// Why a key has no effect, for reasons that keys of several subjects have.
inline constexpr std::string_view enterprise = "it is a feature of Consul Enterprise";
inline constexpr std::string_view fixed_timing = "the time is fixed";
inline constexpr std::string_view no_grpc = "there is no gRPC";
inline constexpr std::string_view no_mesh = "there is no service mesh";
inline constexpr std::string_view other_program = "it belongs to another program";

std::span<const KeyEntry> identity_keys();
std::span<const KeyEntry> network_keys();
std::span<const KeyEntry> cluster_keys();
std::span<const KeyEntry> server_keys();
std::span<const KeyEntry> agent_keys();
std::span<const KeyEntry> dns_keys();
std::span<const KeyEntry> etcd_keys();
std::span<const KeyEntry> zookeeper_keys();
std::span<const KeyEntry> backup_keys();
std::span<const KeyEntry> security_keys();
std::span<const KeyEntry> tls_keys();
std::span<const KeyEntry> telemetry_keys();
std::span<const KeyEntry> mesh_keys();

}  // namespace conclave::cli
