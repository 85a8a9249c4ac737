#pragma once

/// What the endpoints of /v1/acl share. Each is a plain function of an AclView: the state as it is,
/// and what the requester may do in it. It answers 401 without access control.

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/acl/grant.h"
#include "api/codec/reader.h"
#include "api/http/message.h"
#include "api/rest/respond.h"
#include "base/core/result.h"
#include "daemon/access/requester.h"
#include "daemon/command/command.h"
#include "daemon/http/context.h"
#include "daemon/store/rows.h"

namespace conclave::daemon {

struct AclView {
  const ReadRows& rows;
  const api::Grant& caller;
  const std::string& secret;  ///< The requester's; "" = none.
  const ServerContext& context;
  Nanos now;  ///< Unix time.
};

/// What a request needs. `nothing`: any token, or none.
enum class AclNeed : std::uint8_t { nothing, read, write };

/// A body in JSON; nullopt: there is no such thing (404 without a body).
using AclAnswer = Result<std::optional<std::string>>;
using AclRead = std::function<AclAnswer(const AclView& view)>;
/// Waits for a change if the request says so.
Task<api::Response> serve_acl_read(ServerContext* context, Requester requester,
                                   api::Request request, AclNeed need, AclRead read);

/// Makes the command that is asked for of what is there now. It is asked again if somebody else was
/// faster.
using AclChange = std::function<Result<WriteAcl>(const AclView& view)>;
/// The answer about the first object that was written. `rows` have what it links to.
using AclShow = std::function<std::string(const ReadRows& rows, const api::AclObject& written)>;

/// Returns what was written, with its indexes.
Task<Result<WriteAcl>> change_acl(ServerContext* context, const Requester* requester, AclNeed need,
                                  AclChange change);
/// Answers with the object that was written, or with `true` if something was removed.
Task<api::Response> serve_acl_change(ServerContext* context, Requester requester,
                                     api::Request request, AclNeed need, AclChange change,
                                     AclShow show = {});

/// The body of a request as a T, strictly. `what` is at the beginning of errors: "Policy decoding
/// failed". Members that clients send back as they read them are passed over.
Result<api::JsonValue> parse_acl_body(std::string_view what, std::string_view body);
template <class T>
Result<T> read_acl_body(std::string_view what, std::string_view body) {
  CONCLAVE_TRY_ASSIGN(const api::JsonValue json, parse_acl_body(what, body));
  T out{};
  if (const auto read = api::read_json(json, out, api::request_rules); !read) {
    return fail(what, read.error());
  }
  return out;
}

/// ErrorCode::failed in Consul's words, `doing: index error: UUID must be 36 characters`.
Result<void> check_acl_id(std::string_view doing, std::string_view id);
/// Letters, digits, '-' and '_', as Consul has it for names of policies, roles and auth methods.
bool is_acl_name(std::string_view name, std::size_t bytes_max);
/// The same in small letters, not beginning or ending with a mark: names of services and nodes in
/// identities.
bool is_identity_name(std::string_view name);

/// How long tokens that end may live. The upper limit only keeps times countable.
inline constexpr Nanos acl_ttl_min = std::chrono::minutes(1);
inline constexpr Nanos acl_ttl_max = std::chrono::hours(24 * 365 * 100);

/// In place of a secret for those who may not see it, or when it cannot be opened here.
inline constexpr std::string_view hidden_secret = "<hidden>";

/// What is in a token's seal, or hidden_secret.
std::string reveal_secret(const ServerContext& context, const api::AclToken& token);
/// The same for a caller who may see it; hidden_secret for others.
std::string secret_for(const AclView& view, const api::AclToken& token);

// Objects as clients see them. `rows` have the names in links.
std::string acl_json(const ReadRows& rows, api::AclToken token, std::string_view secret);
std::string acl_json(const ReadRows& rows, api::AclRole role);
std::string acl_json(const api::AclPolicy& policy);
/// `seal`: nullptr = without the secrets in its Config.
std::string acl_json(const api::AclAuthMethod& method, const Seal* seal);
/// The members of a token one by one, for those who add some.
void add_token_members(api::JsonObject& object, const ReadRows& rows, api::AclToken token,
                       std::string_view secret);

/// Replaces names and ids of policies and roles by links that are there, each once.
Result<void> settle_policies(const ReadRows& rows, std::vector<api::AclLink>& links);
Result<void> settle_roles(const ReadRows& rows, std::vector<api::AclLink>& links);
/// Checks identities, sorts them and leaves each once. `holder`: "token" or "role".
Result<void> settle_identities(std::vector<api::AclServiceIdentity>& identities,
                               std::string_view holder, bool is_local);
Result<void> settle_identities(std::vector<api::AclNodeIdentity>& identities,
                               std::string_view holder);
/// Checks them and leaves each once.
Result<void> settle_templated_policies(std::vector<api::AclTemplatedPolicy>& policies);

}  // namespace conclave::daemon
