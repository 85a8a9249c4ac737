#pragma once

/// Explains an authorization decision: which rule of which policy allows or denies the access.

#include <string>
#include <string_view>
#include <vector>

#include "api/acl/rules.h"

namespace conclave::api {

struct PolicyRule {
  std::string policy;  ///< Name of the policy that contains the rule.
  Rule rule;
};

/// The scope of an access: one name, or all keys with that prefix.
enum class Extent : std::uint8_t { name, below };

/// The rules that match the access, in the precedence order of Permissions, so the first one
/// decides. Empty if the default policy applies.
std::vector<PolicyRule> rules_about(const std::vector<PolicyRule>& rules, Resource resource,
                                    std::string_view name, Extent extent = Extent::name);

}  // namespace conclave::api
