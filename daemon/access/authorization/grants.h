#pragma once

/// Whom a secret makes its holder: the one place where tokens are looked up. Everything that a
/// requester reads or writes is decided by the Grant that comes out of here.

#include <functional>
#include <optional>
#include <string_view>
#include <vector>

#include "api/acl/grant.h"
#include "api/acl/rules.h"
#include "api/model/acl.h"
#include "base/core/duration.h"
#include "base/core/result.h"
#include "daemon/store/rows.h"

namespace conclave::daemon {

struct GrantSettings {
  bool enabled = false;                      ///< False: everybody may do everything.
  api::Level otherwise = api::Level::write;  ///< deny or write: for names without a rule.
  bool key_list_policy = false;              ///< Listing keys needs `list`, not `read`.
  std::string_view datacenter;               ///< Policies may be for some datacenters only.
  /// Knows the recovery token of this server's own agent; nullptr: there is none.
  const std::function<bool(std::string_view secret)>* is_recovery = nullptr;
};

/// Consul's clients match on this text.
inline std::unexpected<Error> token_not_found() {
  return fail(ErrorCode::denied, Reason::token_not_found, "ACL not found");
}

/// What the token with this secret grants, as of `rows`; "" = the anonymous token. Depends on its
/// arguments only, so that a blocking query can decide again after each change. `now` is Unix time.
/// ErrorCode::denied `ACL not found` for a secret that nobody has, or whose time is over.
Result<api::SharedGrant> grant_of(const ReadRows& rows, std::string_view secret,
                                  const GrantSettings& settings, Nanos now);

/// The same for the token that an object of the state names: daemon/tables/acl.h,
/// token_reference().
Result<api::SharedGrant> grant_of_reference(const ReadRows& rows, std::string_view kept,
                                            const GrantSettings& settings, Nanos now);

/// The same for a token by its AccessorID.
Result<api::SharedGrant> grant_of_accessor(const ReadRows& rows, std::string_view accessor_id,
                                           const GrantSettings& settings, Nanos now);

/// The token with this secret, if it is good for anything: its time is not over, and the auth
/// method by which its holder logged in is still there.
std::optional<api::AclToken> live_token(const ReadRows& rows, std::string_view secret, Nanos now);
bool is_live(const ReadRows& rows, const api::AclToken& token, Nanos now);

/// All that a token links to, each once, for every datacenter: its own policies and those of its
/// roles, then what their identities stand for.
struct TokenParts {
  std::vector<api::AclPolicy> policies;
  std::vector<api::AclRole> roles;
};
TokenParts parts_of(const ReadRows& rows, const api::AclToken& token);
bool applies_in(const api::AclPolicy& policy, std::string_view datacenter);

}  // namespace conclave::daemon
