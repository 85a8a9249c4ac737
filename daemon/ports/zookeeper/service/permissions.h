#pragma once

/// Conclave's access control for clients of the ZooKeeper tree. A client has the grants of the
/// tokens that its identities are bound to, or else the anonymous token's.

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/acl/grant.h"
#include "base/run/clock.h"
#include "base/run/seal.h"
#include "daemon/core/request/authorization/grants.h"
#include "daemon/ports/zookeeper/connection/host.h"

namespace conclave::daemon::zookeeper {

/// Allows what any of the grants allows, until that grant expires.
class GrantedPermissions final : public Permissions {
 public:
  GrantedPermissions(std::vector<api::SharedGrant> grants, const Clock& clock)
      : grants_(std::move(grants)), clock_(clock) {}

  bool allow(Need need, std::string_view path) const override;
  bool allow_any_node() const override;
  bool allow_monitoring() const override;
  bool is_superuser() const override;
  std::string_view accessor_id() const override;

 private:
  bool any(FunctionRef<bool(const api::Permissions&)> holds) const;

  const std::vector<api::SharedGrant> grants_;
  const Clock& clock_;
};

/// Finds clients' grants, and caches them until any ACL object changes.
class GrantFinder {
 public:
  /// `now` is Unix time. Requires that access control is on.
  std::vector<api::SharedGrant> grants_of(const ReadRows& rows, const Client& client,
                                          const GrantSettings& settings, const Seal& seal,
                                          Nanos now);
  void forget() { by_accessor_.clear(); }

 private:
  std::uint64_t acl_index_ = 0;
  std::map<std::string, api::SharedGrant, std::less<>> by_accessor_;  ///< nullptr = no token.
};

}  // namespace conclave::daemon::zookeeper
