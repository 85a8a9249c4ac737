#pragma once

/// Restoring a part: the keys below a prefix, or a subtree of znodes. The command line lists the
/// part in a snapshot and in the cluster, and sends the differences as conditional writes. So the
/// servers keep no state for it, and a run that broke off is resumed by running it again. Pure.

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "api/model/key_quota.h"
#include "base/core/result.h"
#include "daemon/core/command/command.h"
#include "daemon/core/command/part_entry.h"
#include "daemon/core/store/rows.h"

namespace conclave::daemon {

/// Followed by the name of a keyspace. Both directions carry PartEntries as a record.
inline constexpr std::string_view part_path = "/v1/internal/restore-part/";
/// The limits of one write. A single entry may exceed the second.
inline constexpr std::size_t part_writes_max = 128;
inline constexpr std::size_t part_write_bytes = 512 << 10;

struct PartEntries {
  std::vector<PartEntry> entries = {};

  static constexpr auto fields() {
    return api::FieldTable{api::field(1, "Entries", &PartEntries::entries)};
  }
};

/// In the ZooKeeper tree, `prefix` is the path of the subtree's root.
struct StatePart {
  api::KeyspaceId keyspace = {};
  std::string prefix = {};
};
Result<api::KeyspaceId> parse_keyspace(std::string_view name);
Result<void> check_part(const StatePart& part);

/// Visits the entries after the key `after` ("" = all), until the visitor returns false. Keys come
/// in ascending order, and znodes before their children.
void visit_part(const ReadRows& rows, const StatePart& part, std::string_view after,
                FunctionRef<bool(PartEntry)> visit);
std::string digest_of(const PartContent& content);
/// The next entries, with digests and ACLs in the place of their contents; none after the last.
PartEntries list_part(const ReadRows& rows, const StatePart& part, std::string_view after);
/// Only the first entry, if there is one, with both its digest and its content.
PartEntries first_of_part(const ReadRows& rows, const StatePart& part);

/// The command that makes all of these writes, or none if a key has another version.
Result<CommandBody> part_command(api::KeyspaceId keyspace, std::vector<PartEntry> writes);
/// Whether that command has made its writes.
bool has_written_part(api::KeyspaceId keyspace, const Outcome& outcome);

}  // namespace conclave::daemon
