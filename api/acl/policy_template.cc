#include "api/acl/policy_template.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <utility>

#include "base/core/printable.h"

namespace conclave::api {

namespace {

constexpr std::string_view name_variable = "{{.Name}}";

constexpr TemplateRule api_gateway_rules[] = {{"mesh", nullptr, "read"},
                                              {"node_prefix", "", "read"},
                                              {"service_prefix", "", "read"},
                                              {"service", "{{.Name}}", "write"}};
constexpr TemplateRule dns_rules[] = {
    {"node_prefix", "", "read"}, {"service_prefix", "", "read"}, {"query_prefix", "", "read"}};
constexpr TemplateRule node_rules[] = {{"node", "{{.Name}}", "write"},
                                       {"service_prefix", "", "read"}};
constexpr TemplateRule nomad_client_rules[] = {{"agent_prefix", "", "read"},
                                               {"node_prefix", "", "read"},
                                               {"service_prefix", "", "write"},
                                               {"key_prefix", "", "read"}};
constexpr TemplateRule nomad_server_rules[] = {{"acl", nullptr, "write"},
                                               {"agent_prefix", "", "read"},
                                               {"node_prefix", "", "read"},
                                               {"service_prefix", "", "write"}};
constexpr TemplateRule service_rules[] = {{"service", "{{.Name}}", "write"},
                                          {"service", "{{.Name}}-sidecar-proxy", "write"},
                                          {"service_prefix", "", "read"},
                                          {"node_prefix", "", "read"}};
/// Consul uses `identity` rules for an experimental catalog. Conclave ignores them (rules.h).
constexpr TemplateRule workload_identity_rules[] = {{"identity", "{{.Name}}", "write"}};

constexpr PolicyTemplate templates[] = {
    {"builtin/api-gateway", "Lets an API gateway register itself and find services and nodes",
     api_gateway_rules},
    {"builtin/dns", "Lets DNS find services, nodes and prepared queries", dns_rules},
    {"builtin/node", "Lets an agent register its node and find services", node_rules},
    {"builtin/nomad-client", "Lets a Nomad client register services", nomad_client_rules},
    {"builtin/nomad-server", "Lets a Nomad server register services and create tokens",
     nomad_server_rules},
    {"builtin/service", "Lets a service and its sidecar register themselves and find others",
     service_rules},
    {"builtin/workload-identity", "Has no effect: Conclave does not support workload identities",
     workload_identity_rules},
};

std::unexpected<Error> invalid(const AclTemplatedPolicy& policy, std::string_view why) {
  return fail(ErrorCode::failed, fmt::format("validation error for templated policy {}: {}",
                                             in_quotes(policy.template_name), why));
}

}  // namespace

bool PolicyTemplate::needs_name() const {
  return std::ranges::any_of(rules, [](const TemplateRule& rule) {
    return rule.name != nullptr && std::string_view(rule.name).starts_with(name_variable);
  });
}

std::string_view PolicyTemplate::schema() const {
  if (!needs_name()) return {};
  return R"({"type":"object","properties":{"name":{"type":"string","minLength":1}},)"
         R"("required":["name"]})";
}

std::string PolicyTemplate::text() const {
  std::string text;
  for (const TemplateRule& rule : rules) {
    if (rule.name == nullptr) {
      text += fmt::format("\n{} = \"{}\"", rule.resource, rule.level);
    } else {
      text += fmt::format("\n{} \"{}\" {{\n\tpolicy = \"{}\"\n}}", rule.resource, rule.name,
                          rule.level);
    }
  }
  return text;
}

std::string PolicyTemplate::text_for(std::string_view value) const {
  std::string filled = text();
  for (std::size_t at = 0; (at = filled.find(name_variable, at)) != filled.npos;) {
    filled.replace(at, name_variable.size(), value);
    at += value.size();
  }
  return filled;
}

std::span<const PolicyTemplate> policy_templates() { return templates; }

const PolicyTemplate* find_policy_template(std::string_view name) {
  const auto* found = std::ranges::find(templates, name, &PolicyTemplate::name);
  return found == std::end(templates) ? nullptr : found;
}

Result<void> check_templated_policy(const AclTemplatedPolicy& policy) {
  const std::string& template_name = policy.template_name;
  if (template_name.empty()) {
    return fail(ErrorCode::failed,
                "templated policy is missing the template name field on this token");
  }
  const PolicyTemplate* found = find_policy_template(template_name);
  if (found == nullptr) {
    return fail(ErrorCode::failed,
                "no such ACL templated policy with Name " + in_quotes(template_name));
  }
  if (!found->needs_name()) return {};
  const std::string name = policy.variables ? policy.variables->name : "";
  if (name.empty()) return invalid(policy, "name is required");
  // The name is substituted into rule text, so its characters are restricted.
  if (is_bindable("service", name)) return {};
  return invalid(policy, in_quotes(name) +
                             " has an invalid name. Only lowercase alphanumeric characters, '-' "
                             "and '_' are allowed");
}

Result<AclTemplatedPolicy> bind_template(const AclBindingRule& rule,
                                         const BindVariables& variables) {
  AclTemplatedPolicy policy{.template_name = rule.bind_name};
  if (rule.bind_vars) {
    CONCLAVE_TRY_ASSIGN(std::string name, fill_bind_name(rule.bind_vars->name, variables));
    policy.variables = AclTemplateVariables{.name = std::move(name)};
  }
  CONCLAVE_TRY(check_templated_policy(policy));
  return policy;
}

}  // namespace conclave::api
