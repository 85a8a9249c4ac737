#include "api/acl/reasons.h"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

namespace conclave::api {

namespace {

/// Keeps only the winning rule for each name.
std::vector<PolicyRule> without_overruled(std::vector<PolicyRule> rules) {
  const auto subject = [](const PolicyRule& one) {
    return std::tuple(one.rule.resource, std::string_view(one.rule.name), one.rule.is_prefix);
  };
  const auto strength = [](const PolicyRule& one) {
    return std::pair(one.rule.level == Level::deny, one.rule.level);
  };
  std::ranges::sort(rules, [&](const PolicyRule& a, const PolicyRule& b) {
    if (subject(a) != subject(b)) return subject(a) < subject(b);
    return strength(a) > strength(b);
  });
  const auto rest = std::ranges::unique(rules, {}, subject);
  rules.erase(rest.begin(), rest.end());
  return rules;
}

}  // namespace

std::vector<PolicyRule> rules_about(const std::vector<PolicyRule>& rules, Resource resource,
                                    std::string_view name, Extent extent) {
  // True for an exact rule for this name or, with Extent::below, a rule that restricts part of the
  // subtree.
  const auto is_particular = [&](const Rule& rule) {
    if (extent == Extent::below) return rule.name.starts_with(name) && rule.level != Level::write;
    return !rule.is_prefix && rule.name == name;
  };
  const auto is_about = [&](const PolicyRule& one) {
    const bool covers = one.rule.is_prefix && name.starts_with(one.rule.name);
    return one.rule.resource == resource && (covers || is_particular(one.rule));
  };
  const auto rank = [&](const PolicyRule& one) {
    const std::string_view of = one.rule.name;
    return std::tuple(is_particular(one.rule), of.size(), of);
  };
  std::vector<PolicyRule> found;
  std::ranges::copy_if(without_overruled(rules), std::back_inserter(found), is_about);
  std::ranges::sort(found, std::ranges::greater(), rank);
  // `mesh` falls back to `operator`; see Permissions::allow().
  if (found.empty() && resource == Resource::mesh) {
    return rules_about(rules, Resource::operator_, "");
  }
  return found;
}

}  // namespace conclave::api
