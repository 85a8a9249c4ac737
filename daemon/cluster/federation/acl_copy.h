#pragma once

/// How a secondary datacenter follows the policies, roles and global tokens of the primary. Tokens
/// travel as hashes. Nothing is deleted but copies: what a datacenter had before it was linked
/// stays, as local objects. Pure.

#include <set>
#include <string>
#include <vector>

#include "api/model/acl.h"
#include "daemon/core/command/acl_commands.h"
#include "daemon/core/store/rows.h"

namespace conclave::daemon {

inline constexpr const char* acl_export_path = "/v1/internal/acl-export";

struct AclExport {
  std::string datacenter;
  std::string cluster_id;  ///< The receiver makes an origin of it (acl_succession.h).
  bool is_primary = false;
  std::vector<api::AclPolicy> policies;
  std::vector<api::AclRole> roles;
  std::vector<api::AclToken> tokens;
  std::uint64_t index = 0;  ///< Of the last change of any of them.

  static constexpr auto fields() {
    using api::field;
    using S = AclExport;
    return api::FieldTable{field(1, "Datacenter", &S::datacenter),
                           field(2, "ClusterID", &S::cluster_id),
                           field(3, "IsPrimary", &S::is_primary),
                           field(4, "Policies", &S::policies),
                           field(5, "Roles", &S::roles),
                           field(6, "Tokens", &S::tokens),
                           field(7, "Index", &S::index)};
  }
};

/// Adds the objects to `source`, which names this datacenter. `now` is Unix time.
void export_acl(const ReadRows& rows, Nanos now, AclExport& source);

struct AclCopyPlan {
  /// To be applied in order. Plan again afterwards: they may free a name that a copy wants.
  std::vector<WriteAcl> commands;
  std::vector<std::string> clashes;  ///< One sentence each.
  std::vector<std::string> revoked;  ///< The accessors of the tokens that are deleted.
};

/// `relatives`: the cluster IDs of the linked datacenters. Policies and roles that were copied
/// from other clusters count as local objects. Tokens never do, or none could revoke them.
AclCopyPlan plan_acl_copy(const ReadRows& rows, const AclExport& source,
                          const std::set<std::string>& relatives, Nanos now);

}  // namespace conclave::daemon
