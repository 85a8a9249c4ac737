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
#include "daemon/acl/acl_view.h"
#include "daemon/acl/validation.h"
#include "daemon/command/command.h"
#include "daemon/http/context.h"
#include "daemon/store/rows.h"

namespace conclave::daemon {

/// A body in JSON; nullopt: there is no such thing (404 without a body).
using AclAnswer = Result<std::optional<std::string>>;
using AclRead = std::function<AclAnswer(const AclView& view)>;
/// Waits for a change if the request says so.
Task<api::Response> serve_acl_read(ServerContext* context, Requester requester,
                                   api::Request request, AclNeed need, AclRead read);

/// The answer about the first object that was written.
using AclShow = std::function<std::string(const api::AclObject& written)>;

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

// Objects as clients see them. `rows` have the names in links.
std::string acl_json(const ReadRows& rows, api::AclToken token, std::string_view secret);
/// For a token whose links are complete.
std::string acl_json(const api::AclToken& token, std::string_view secret);
std::string acl_json(const ReadRows& rows, api::AclRole role);
std::string acl_json(const api::AclPolicy& policy);
/// `seal`: nullptr = without the secrets in its Config.
std::string acl_json(const api::AclAuthMethod& method, const Seal* seal);
/// The members of a token one by one, for those who add some.
void add_token_members(api::JsonObject& object, const api::AclToken& token,
                       std::string_view secret);

/// Shows a token with its secret.
AclShow show_acl_token(ServerContext* context);

}  // namespace conclave::daemon
