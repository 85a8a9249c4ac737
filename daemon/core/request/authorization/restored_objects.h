#pragma once

/// Security never loosens in a restore without the operator being told. This names the objects of
/// access control that a restore brings back or changes, in all three protocols. Pure.

#include <string>
#include <vector>

#include "daemon/core/store/memory_rows.h"

namespace conclave::daemon {

/// Sets the rows of etcd's authentication and of ZooKeeper's identities in `restored`. They are the
/// snapshot's, unless its format has none, or they would turn etcd's authentication off.
void restore_protocol_access(const MemoryRows& snapshot, const MemoryRows& present,
                             bool is_consul_format, MemoryRows& restored,
                             std::vector<std::string>& notes);

/// Adds one note for each kind of object that `restored` has, and `present` lacks or has otherwise.
void note_returning_objects(const MemoryRows& restored, const MemoryRows& present,
                            std::vector<std::string>& notes);

/// Extends a list such as "keys (3)" by the counts of the objects that only `present` has.
void add_deleted_objects(const MemoryRows& restored, const MemoryRows& present, std::string& list);

}  // namespace conclave::daemon
