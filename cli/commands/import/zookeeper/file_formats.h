#pragma once

/// Readers for ZooKeeper's snapshots and transaction logs, format version 2. They do no I/O.

#include <cstdint>
#include <string_view>

#include "base/core/result.h"
#include "cli/commands/import/zookeeper/data_tree.h"

namespace conclave::cli {

/// `bytes` are not compressed. `zxid` is the one in the file's name.
Result<DataTree> read_zookeeper_snapshot(std::string_view bytes, std::uint64_t zxid);

/// Applies the transactions after tree.zxid(). A log may end with a part of a record, and with
/// zeros. Other damage is ErrorCode::corrupt, and a gap is ErrorCode::not_found. The transactions
/// before an error stay applied, and are counted in `applied`.
Result<void> replay_zookeeper_log(std::string_view bytes, DataTree& tree, std::uint64_t& applied);

/// Fails with ErrorCode::not_found if there are transactions between the two.
Result<void> check_no_gap(std::uint64_t last_zxid, std::uint64_t next_zxid);

}  // namespace conclave::cli
