#include "daemon/zookeeper/service/administration.h"

#include <algorithm>
#include <set>
#include <utility>

#include "api/zookeeper/acl.h"
#include "api/zookeeper/passwords.h"
#include "base/core/printable.h"
#include "base/core/text.h"
#include "base/core/uuid.h"
#include "daemon/request/authorization/permissions.h"
#include "daemon/request/path.h"
#include "daemon/request/write.h"
#include "daemon/tables/acl.h"
#include "daemon/tables/key.h"

namespace conclave::daemon::zookeeper {
namespace {

constexpr std::size_t identity_name_bytes_max = 1024;
/// Revisions must stay exact as numbers in JSON, with room for restores.
constexpr std::uint64_t imported_zxid_max = std::uint64_t{1} << 52;
constexpr std::uint64_t imported_duration_ms_max = std::uint64_t{1} << 40;

/// Brings this server's state up to date, and checks the permission.
Task<Result<void>> begin_administration(AccessContext* context, const Requester* requester) {
  CONCLAVE_CO_TRY(co_await catch_up(context, requester));
  co_return check_permission(*context, *requester, api::Resource::acl, api::Level::write);
}

Task<Result<Outcome>> commit_zookeeper(AccessContext* context, const Requester* requester,
                                       ZkChange change) {
  return commit(context, requester, {.body = ZkCommand{std::move(change)}},
                {.is_authorized = true});
}

/// "" for the schemes that have no password.
Result<std::string> secret_of_identity(std::string_view name, const std::string& password) {
  const std::size_t colon = name.find(':');
  const std::string_view scheme = name.substr(0, colon);
  const std::string id(colon == name.npos ? "" : name.substr(colon + 1));
  const bool has_password = scheme == "sasl" || (scheme == "digest" && !id.contains(':'));
  const bool is_known =
      has_password || (scheme == "ip" && is_network(id)) || (scheme == "x509" && id.contains('='));
  if (!is_known || id.empty() || name.size() > identity_name_bytes_max || printable(name) != name) {
    return refuse(
        in_quotes(name) +
        " is no identity: write sasl:USER, digest:USER, x509:SUBJECT or ip:ADDRESS[/BITS]");
  }
  if (const std::size_t space = id.find(", ");
      scheme == "x509" && space != id.npos && space > 0 && id[space - 1] != '\\')
    return refuse("write the subject as `whoami` shows it, without spaces between its parts");
  if (has_password == password.empty()) {
    return refuse(in_quotes(name) +
                  (has_password ? " needs a password" : " cannot have a password"));
  }
  if (scheme == "digest") return digest_id(id + ":" + password);
  if (scheme != "sasl") return "";
  // Clients disagree on how other characters are hashed.
  const auto is_ascii = [](char c) { return static_cast<unsigned char>(c) < 0x80; };
  if (!std::ranges::all_of(id + password, is_ascii))
    return refuse("a SASL user and its password must be ASCII");
  return sasl_secret(id, password);
}

Result<ZkSetIdentity> plan_identity(const AccessContext& context, std::string name,
                                    const IdentityRequest& request) {
  CONCLAVE_TRY_ASSIGN(std::string secret, secret_of_identity(name, request.password));
  const std::string accessor_id = to_lower_ascii(request.accessor_id);
  if (accessor_id.empty() && !name.starts_with("sasl:"))
    return refuse(in_quotes(name) + " has no effect without the AccessorID of a token");
  if (!accessor_id.empty() &&
      (!is_uuid(accessor_id) || !find_acl_token(whole_state(context).rows(), accessor_id))) {
    return refuse("no token has that AccessorID");
  }
  // Servers share the keys of their seals only with access control.
  if (context.settings->acl.enabled && !secret.empty()) {
    CONCLAVE_TRY_ASSIGN(secret, context.seal->close_text(secret));
  }
  return ZkSetIdentity{std::move(name), std::move(secret), accessor_id};
}

Result<void> check_import(const ImportRequest& request) {
  if (request.nodes.size() > import_items_max || request.sessions.size() > import_items_max)
    return refuse("the request has too many nodes or sessions");
  if (request.finishes_at > imported_zxid_max) return refuse("the zxid is too high");
  for (const ImportedNode& node : request.nodes) {
    const NodeState& state = node.state;
    const int kinds = int{state.owner != 0} + int{state.is_container} + int{state.ttl_ms != 0};
    const bool is_system = std::ranges::count(system_paths, node.path) > 0;
    if (!is_valid_path(node.path) || kinds > (is_system ? 0 : 1) ||
        state.ttl_ms > imported_duration_ms_max) {
      return refuse("the node " + in_quotes(node.path) + " is not valid");
    }
  }
  for (const ImportedSession& session : request.sessions) {
    if (session.id == 0 || session.timeout_ms == 0 || session.timeout_ms > imported_duration_ms_max)
      return refuse("a session needs an id and a timeout");
  }
  return {};
}

ZkImport plan_import(const ReadRows& rows, ImportRequest request) {
  ZkImport plan{.begins = request.begins,
                .overwrites = request.overwrites,
                .sessions = std::move(request.sessions),
                .finishes_at = request.finishes_at};
  std::set<std::string, std::less<>> kept;
  for (const std::string_view path : system_paths) kept.insert(locator_of(path));
  for (ImportedNode& node : request.nodes) {
    const std::string& locator = *kept.insert(locator_of(node.path)).first;
    const auto known = find_node_at(rows, locator);
    const bool is_equal = known && known->state == node.state && known->acl == node.acl &&
                          data_at(rows, locator) == node.data.data;
    if (!is_equal) plan.nodes.push_back(std::move(node));
  }
  if (!request.range) return plan;
  const std::string& until = request.range->until.data;
  rows.scan_prefix_from(table_key(Table::znodes),
                        node_key(request.range->from.data).substr(0, row_key_bytes_max),
                        [&](std::string_view key, std::string_view) {
                          const std::string_view locator = key.substr(1);
                          if (!until.empty() && locator >= until) return false;
                          if (!kept.contains(locator)) plan.removed.emplace_back(locator);
                          return plan.removed.size() < import_items_max;
                        });
  return plan;
}

}  // namespace

Task<Result<void>> set_identity(AccessContext* context, const Requester* requester,
                                std::string name, IdentityRequest request) {
  if (auto begun = co_await begin_administration(context, requester); !begun) co_return begun;
  CONCLAVE_CO_TRY_ASSIGN(auto change, plan_identity(*context, std::move(name), request));
  const auto outcome = co_await commit_zookeeper(context, requester, std::move(change));
  co_return outcome ? Result<void>() : std::unexpected(outcome.error());
}

Task<Result<void>> remove_identity(AccessContext* context, const Requester* requester,
                                   std::string name) {
  if (auto begun = co_await begin_administration(context, requester); !begun) co_return begun;
  CONCLAVE_CO_TRY_ASSIGN(
      const auto outcome,
      co_await commit_zookeeper(context, requester, ZkSetIdentity{.name = name, .removes = true}));
  if (!outcome.done)
    co_return fail(ErrorCode::not_found, "there is no identity " + in_quotes(name));
  co_return Result<void>();
}

Task<Result<ImportResponse>> import_part(AccessContext* context, const Requester* requester,
                                         ImportRequest request) {
  auto ready = co_await begin_administration(context, requester);
  if (ready) ready = check_import(request);
  if (!ready) co_return std::unexpected(ready.error());
  ZkImport plan = plan_import(whole_state(*context).rows(), std::move(request));
  const ImportResponse response{plan.nodes.size(), plan.removed.size(),
                                plan.removed.size() < import_items_max};
  if (plan == ZkImport{}) co_return response;
  CONCLAVE_CO_TRY(co_await commit_zookeeper(context, requester, std::move(plan)));
  co_return response;
}

}  // namespace conclave::daemon::zookeeper
