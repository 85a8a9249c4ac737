#include "api/acl/reasons.h"

#include <gtest/gtest.h>

#include "api/acl/permissions.h"
#include "base/core/rng.h"

namespace conclave::api {
namespace {

constexpr Level levels[] = {Level::deny, Level::read, Level::list, Level::write};

/// Random names over the letters a and b, so that many are prefixes of each other.
std::string any_name(Rng& random) {
  std::string name;
  for (std::uint64_t left = random.below(4); left > 0; --left) {
    name.push_back(random.below(2) == 0 ? 'a' : 'b');
  }
  return name;
}

TEST(Reasons, first_rule_agrees_with_permissions) {
  for (std::uint64_t seed = 1; seed <= 3000; ++seed) {
    Rng random(seed);
    std::vector<PolicyRule> rules;
    std::vector<Rule> plain;
    for (std::uint64_t left = random.below(6); left > 0; --left) {
      plain.push_back({.resource = Resource::key,
                       .is_prefix = random.below(2) == 0,
                       .name = any_name(random),
                       .level = levels[random.below(4)]});
      rules.push_back({.policy = "p", .rule = plain.back()});
    }
    const Permissions may(plain, Level::deny);
    const std::string name = any_name(random);
    const auto decided = [&](Extent extent) {
      const auto about = rules_about(rules, Resource::key, name, extent);
      return about.empty() ? Level::deny : about.front().rule.level;
    };
    for (const Level level : {Level::read, Level::list, Level::write}) {
      EXPECT_EQ(may.allow(Resource::key, level, name), decided(Extent::name) >= level) << seed;
    }
    EXPECT_EQ(may.allow_writing_below(name), decided(Extent::below) == Level::write) << seed;
  }
}

TEST(Reasons, mesh_falls_back_to_the_operator_rule) {
  const PolicyRule rule{.policy = "ops", .rule = {Resource::operator_, true, "", Level::write}};
  const auto about = rules_about({rule}, Resource::mesh, "");
  ASSERT_EQ(about.size(), 1u);
  EXPECT_EQ(about.front().policy, "ops");
  EXPECT_TRUE(rules_about({rule}, Resource::acl, "").empty());
}

}  // namespace
}  // namespace conclave::api
