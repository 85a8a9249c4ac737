#include "api/acl/built_in.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/acl/policy_template.h"
#include "api/acl/rules.h"

namespace conclave::api {
namespace {

TEST(BuiltIn, service_identity_has_the_same_policy_as_in_consul) {
  const AclPolicy policy = policy_of(AclServiceIdentity{.service_name = "db"});
  EXPECT_EQ(policy.rules,
            "\nservice \"db\" {\n\tpolicy = \"write\"\n}\nservice \"db-sidecar-proxy\" {\n\tpolicy "
            "= \"write\"\n}\nservice_prefix \"\" {\n\tpolicy = \"read\"\n}\nnode_prefix \"\" "
            "{\n\tpolicy = \"read\"\n}");
  EXPECT_TRUE(policy.id.starts_with("0a7365727669636520226462"));
  EXPECT_TRUE(policy.id.ends_with("7d6c62272e07bb014262b821756295c58d"));
}

TEST(BuiltIn, hash_depends_only_on_the_content) {
  AclToken token{.accessor_id = "a", .description = "d"};
  set_hash(token);
  AclToken other{.accessor_id = "b", .description = "d", .modify_index = 7};
  set_hash(other);
  EXPECT_EQ(other.hash, token.hash);
  other.policies = {{.id = "p"}};
  set_hash(other);
  EXPECT_NE(other.hash, token.hash);
}

TEST(BuiltIn, a_templated_policy_is_the_policy_of_its_template) {
  const AclTemplatedPolicy named{.template_name = "builtin/node", .variables = {{.name = "n"}}};
  const AclPolicy policy = policy_of(named);
  EXPECT_EQ(policy.rules, policy_of(AclNodeIdentity{"n", "dc1"}).rules);
  EXPECT_EQ(policy.description, "synthetic policy generated from templated policy: builtin/node");
  EXPECT_EQ(policy_of(AclTemplatedPolicy{.template_name = "builtin/later"}).rules, "");
}

TEST(BuiltIn, every_template_has_valid_rules) {
  std::vector<std::string_view> names;
  for (const PolicyTemplate& one : policy_templates()) {
    names.push_back(one.name);
    const auto rules = parse_rules(one.text_for("web"));
    ASSERT_TRUE(rules) << one.name;
    // Rules for identities are parsed but have no effect.
    const bool is_moot = one.name == "builtin/workload-identity";
    EXPECT_GE(rules->size(), is_moot ? 0 : one.rules.size()) << one.name;
    EXPECT_EQ(one.needs_name(), one.schema().contains("name")) << one.name;
    EXPECT_EQ(find_policy_template(one.name), &one);
  }
  EXPECT_TRUE(std::ranges::is_sorted(names));
  EXPECT_EQ(names.size(), 7u);
}

TEST(BuiltIn, template_accepts_only_single_word_names) {
  const auto check = [](std::string name, std::string variable) {
    const auto checked = check_templated_policy(
        {.template_name = std::move(name), .variables = {{.name = std::move(variable)}}});
    return checked ? "" : checked.error().message;
  };
  EXPECT_EQ(check("builtin/service", "web-2"), "");
  EXPECT_EQ(check("builtin/dns", ""), "");
  EXPECT_EQ(check("", ""), "templated policy is missing the template name field on this token");
  EXPECT_EQ(check("web", ""), "no such ACL templated policy with Name \"web\"");
  EXPECT_EQ(check("builtin/service", ""),
            "validation error for templated policy \"builtin/service\": name is required");
  for (const char* name : {"Web", "a b", "a\" { policy = \"write\" } acl = \"write", "-a"}) {
    EXPECT_TRUE(check("builtin/api-gateway", name).contains("has an invalid name")) << name;
  }
}

TEST(BuiltIn, rules_can_be_parsed) {
  EXPECT_TRUE(parse_rules(management_policy().rules));
  EXPECT_TRUE(parse_rules(read_only_policy().rules));
  EXPECT_TRUE(parse_rules(policy_of(AclNodeIdentity{"n", "dc1"}).rules));
}

}  // namespace
}  // namespace conclave::api
