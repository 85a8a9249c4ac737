#include <fmt/format.h>

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/core/text.h"
#include "cli/agent/config/load_steps.h"

namespace conclave::cli {
namespace {

/// A configuration key and its name before Consul 1.4 ("" if it had none).
struct AclKey {
  std::string_view path;
  std::string_view older;
};

constexpr AclKey default_policy_key{"acl.default_policy", "acl_default_policy"};
constexpr AclKey down_policy_key{"acl.down_policy", "acl_down_policy"};
constexpr AclKey token_ttl_key{"acl.token_ttl", "acl_ttl"};
constexpr AclKey key_list_key{"acl.enable_key_list_policy", "acl_enable_key_list_policy"};

struct TokenKey {
  agent::TokenUse use;
  std::string_view path;
};

/// If several keys set the same token, the last one in this table wins.
constexpr TokenKey token_keys[] = {
    {agent::TokenUse::initial_management, "acl_master_token"},
    {agent::TokenUse::initial_management, "acl.tokens.master"},
    {agent::TokenUse::initial_management, "acl.tokens.initial_management"},
    {agent::TokenUse::standard, "acl_token"},
    {agent::TokenUse::standard, "acl.tokens.default"},
    {agent::TokenUse::agent, "acl_agent_token"},
    {agent::TokenUse::agent, "acl.tokens.agent"},
    {agent::TokenUse::agent_recovery, "acl_agent_master_token"},
    {agent::TokenUse::agent_recovery, "acl.tokens.agent_master"},
    {agent::TokenUse::agent_recovery, "acl.tokens.agent_recovery"},
    {agent::TokenUse::dns, "acl.tokens.dns"},
    {agent::TokenUse::replication, "acl_replication_token"},
    {agent::TokenUse::replication, "acl.tokens.replication"},
    {agent::TokenUse::config_files, "acl.tokens.config_file_service_registration"},
};

/// Returns the key name that the configuration actually uses: the current or the legacy one.
std::string_view set_path(const Settings& settings, const AclKey& key) {
  const bool is_new = settings.text(key.path).has_value() || !settings.text(key.older).has_value();
  return is_new ? key.path : key.older;
}

Result<bool> read_default_policy(const Settings& settings) {
  const std::string_view path = set_path(settings, default_policy_key);
  const std::string policy = settings.text(path).value_or("");
  if (policy.empty() || policy == "allow") return true;
  if (policy == "deny") return false;
  return refuse(
      fmt::format("{}: Unsupported default ACL policy: {}; it must be \"allow\" or "
                  "\"deny\"",
                  settings.place_of(path), policy));
}

Result<agent::DownPolicy> read_down_policy(const Settings& settings) {
  constexpr std::pair<std::string_view, agent::DownPolicy> policies[] = {
      {"", agent::DownPolicy::extend_cache},
      {"extend-cache", agent::DownPolicy::extend_cache},
      {"async-cache", agent::DownPolicy::async_cache},
      {"allow", agent::DownPolicy::allow},
      {"deny", agent::DownPolicy::deny},
  };
  const std::string_view path = set_path(settings, down_policy_key);
  const std::string policy = settings.text(path).value_or("");
  for (const auto& [name, value] : policies) {
    if (policy == name) return value;
  }
  return refuse(
      fmt::format("{}: Unsupported down ACL policy: {}; it must be \"extend-cache\", "
                  "\"async-cache\", \"allow\" or \"deny\"",
                  settings.place_of(path), policy));
}

/// Before acl.enabled existed, setting acl_datacenter enabled ACLs.
bool is_acl_enabled(const Settings& settings) {
  const bool by_datacenter = !settings.text("acl_datacenter").value_or("").empty();
  return settings.boolean("acl.enabled").value_or(by_datacenter);
}

}  // namespace

Result<void> fill_acl(const Settings& settings, AgentConfig& config) {
  agent::AccessOptions& options = config.acl;
  options.enabled = is_acl_enabled(settings);
  CONCLAVE_TRY_ASSIGN(options.allow_by_default, read_default_policy(settings));
  CONCLAVE_TRY_ASSIGN(options.down, read_down_policy(settings));
  CONCLAVE_TRY_ASSIGN(const auto ttl, settings.duration(set_path(settings, token_ttl_key)));
  options.token_ttl = ttl.value_or(options.token_ttl);
  options.key_list_policy = settings.boolean(key_list_key.path)
                                .value_or(settings.boolean(key_list_key.older).value_or(false));
  options.token_persistence = settings.boolean("acl.enable_token_persistence").value_or(false);
  for (const TokenKey& key : token_keys) {
    std::string secret = settings.text(key.path).value_or("");
    if (!secret.empty()) options.tokens[key.use] = std::move(secret);
  }
  return {};
}

}  // namespace conclave::cli
