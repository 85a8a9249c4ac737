#pragma once

/// Access-control commands. Like those in command.h, they are part of the log's schema.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "api/model/acl.h"
#include "api/model/field.h"
#include "api/model/security.h"
#include "daemon/core/command/feature_level.h"
#include "daemon/core/command/operation.h"

namespace conclave::daemon {

enum class AclKind : std::uint8_t {
  token = 0,
  policy = 1,
  role = 2,
  binding_rule = 3,
  auth_method = 4
};

}  // namespace conclave::daemon

template <>
inline constexpr std::uint64_t conclave::api::enum_end<conclave::daemon::AclKind> = 5;

namespace conclave::daemon {

struct AclRemoval {
  AclKind kind = AclKind::token;
  std::string id;  ///< For an auth method: its name.

  friend bool operator==(const AclRemoval&, const AclRemoval&) = default;
  static constexpr auto fields() {
    return api::FieldTable{api::field(1, "Kind", &AclRemoval::kind),
                           api::field(2, "ID", &AclRemoval::id)};
  }
};

/// Maximum number of ACL objects that one command writes or removes.
inline constexpr std::size_t acl_objects_max = 256;

/// Atomically writes some ACL objects and then removes others. The proposer has validated them.
/// Outcome::done is false if that validation may be out of date: an object's ModifyIndex differs
/// from the one in the command (0 = must not exist yet), its name or secret belongs to another
/// object, or an object it refers to is gone. The proposer then validates again. Removing an object
/// that does not exist is not a failure.
struct WriteAcl {
  static constexpr std::uint32_t record_tag = 20;
  static constexpr CommandMetrics metrics = {};
  static constexpr std::uint64_t feature_level() { return access_control_level; }
  SpaceClass space_class() const { return data_if(!objects.empty()); }

  std::vector<api::AclObject> objects;
  std::vector<AclRemoval> removed;
  /// If set, the command is the ACL bootstrap, and applies only if Meta::acl_bootstrap_index equals
  /// this value.
  std::optional<std::uint64_t> bootstrap;
  /// Drop the Consul ACL records that a restore preserved, because `objects` were built from them.
  bool replaces_consul_records = false;

  friend bool operator==(const WriteAcl&, const WriteAcl&) = default;
  static constexpr auto fields() {
    using W = WriteAcl;
    return api::FieldTable{api::field(1, "Objects", &W::objects),
                           api::field(2, "Removed", &W::removed),
                           api::field(3, "Bootstrap", &W::bootstrap),
                           api::field(4, "ReplacesConsulRecords", &W::replaces_consul_records)};
  }
};

/// Writes the cluster's security state. Outcome::done is false unless the stored state has the
/// ModifyIndex `security.modify_index` (0 = it does not exist yet).
struct SetSecurity {
  static constexpr std::uint32_t record_tag = 21;
  static constexpr CommandMetrics metrics = {};
  std::uint64_t feature_level() const {
    return security.rotated_at != 0 ? release_0_3_level : access_control_level;
  }
  static constexpr SpaceClass space_class() { return SpaceClass::removal; }

  api::ClusterSecurity security;

  friend bool operator==(const SetSecurity&, const SetSecurity&) = default;
  static constexpr auto fields() {
    return api::FieldTable{api::field(1, "Security", &SetSecurity::security)};
  }
};

}  // namespace conclave::daemon
