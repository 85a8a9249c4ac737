#pragma once

/// What ZooKeeper's commands cost, in rows that are read or written. From bounded_steps_level on, a
/// batch of writes and a session's end stop near `command_rows_max`. A multi is atomic, so it may
/// take longer: in proportion to its size, plus `multi_acl_bytes_max`.

#include <cstddef>
#include <cstdint>
#include <span>

#include "daemon/core/command/command.h"
#include "daemon/core/state/command_cost.h"
#include "daemon/core/store/rows.h"
#include "daemon/core/tables/zookeeper/clients.h"

namespace conclave::daemon::zookeeper {

/// A multi fails with QuotaExceeded once the nodes that it names, and their parents, have so many
/// bytes of ACLs.
inline constexpr std::uint64_t multi_acl_bytes_max = 8 << 20;

constexpr std::uint64_t weight_of_row(std::size_t bytes) { return 1 + bytes / bytes_per_row; }
/// About its size in a row.
std::size_t size_of_acl(std::span<const api::zookeeper::Acl> acl);

// The most rows, whatever their size.
std::uint64_t rows_of_ops(std::span<const api::zookeeper::NodeOp> ops);
std::uint64_t rows_of_session_end(const SessionRow& session);

/// At least the number of rows that the command reads and writes in this state. For their size, it
/// takes the command's first node as a sample. It reads only a few rows.
std::uint64_t expected_rows(const ZkCommand& command, const ReadRows& rows);

}  // namespace conclave::daemon::zookeeper
