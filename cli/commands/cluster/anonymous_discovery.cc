#include "cli/commands/cluster/anonymous_discovery.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>

#include "api/acl/built_in.h"
#include "api/codec/writer.h"
#include "api/model/acl.h"
#include "base/core/text.h"

namespace conclave::cli {
namespace {

using api::see_services;

std::string anonymous_token_path() {
  return fmt::format("/v1/acl/token/{}", api::anonymous_token_id);
}

}  // namespace

Result<void> show_services_to_all(const AgentClient& client) {
  const std::string path = anonymous_token_path();
  CONCLAVE_TRY_ASSIGN(auto anonymous, client.get<api::AclToken>(path));
  if (std::ranges::find(anonymous.policies, see_services, &api::AclLink::name) !=
      anonymous.policies.end()) {
    return {};
  }
  std::string policy;
  api::JsonObject(policy)
      .add("Name", see_services)
      .add("Description", std::string_view("Find nodes and services"))
      .add("Rules", api::see_services_rules)
      .end();
  const auto created = client.expect_ok("PUT", "/v1/acl/policy", {}, std::move(policy));
  const auto found =
      created ? created
              : client.expect_ok("GET", fmt::format("/v1/acl/policy/name/{}", see_services));
  if (!found) return std::unexpected(created.error());
  anonymous.policies.push_back({.id = {}, .name = std::string(see_services)});
  std::string token = api::to_json(anonymous);
  CONCLAVE_TRY(client.expect_ok("PUT", path, {}, std::move(token)));
  return {};
}

Result<void> hide_services(const AgentClient& client) {
  const std::string path = anonymous_token_path();
  CONCLAVE_TRY_ASSIGN(auto anonymous, client.get<api::AclToken>(path));
  const auto is_ours = [](const api::AclLink& link) { return link.name == see_services; };
  if (std::erase_if(anonymous.policies, is_ours) == 0) return {};
  CONCLAVE_TRY(client.expect_ok("PUT", path, {}, api::to_json(anonymous)));
  return {};
}

Result<void> check_services_hidden(const AgentClient& client) {
  for (const char* kind : {"services", "nodes"}) {
    CONCLAVE_TRY_ASSIGN(const auto answer,
                        client.without_token().call("GET", fmt::format("/v1/catalog/{}", kind)));
    if (answer.status == 403) continue;
    if (answer.status != 200) return std::unexpected(unexpected_response(answer));
    const std::string_view list = trim_spaces(answer.body);
    if (list == "{}" || list == "[]") continue;
    return fail(ErrorCode::failed,
                fmt::format("a request without a token still finds {}: check the policies in "
                            "`conclave acl token read -accessor-id {}`, and the agent's default "
                            "token",
                            kind, api::anonymous_token_id));
  }
  return {};
}

}  // namespace conclave::cli
