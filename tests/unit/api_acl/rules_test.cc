#include "api/acl/rules.h"

#include <gtest/gtest.h>

namespace conclave::api {
namespace {

using enum Resource;

std::string error_of(std::string_view text) {
  const auto rules = parse_rules(text);
  return rules ? "accepted" : rules.error().message;
}

TEST(Rules, ReadsHclAndJsonAlike) {
  const std::vector<Rule> expected = {{key, false, "a", Level::read}};
  EXPECT_EQ(parse_rules(R"(key "a" { policy = "read" })"), expected);
  EXPECT_EQ(parse_rules(R"(KEY "a" { policy = "READ" })"), expected);
  EXPECT_EQ(parse_rules(R"({"key": {"a": {"policy": "read"}}})"), expected);
  EXPECT_EQ(parse_rules(R"({"key": [{"a": {"policy": "read"}}]})"), expected);
}

TEST(Rules, ReadsEachKind) {
  const auto rules = parse_rules(R"(
    operator = "read"
    key_prefix "" { policy = "list" }
    node "n" { policy = "deny" }
  )");
  const std::vector<Rule> expected = {{key, true, "", Level::list},
                                      {node, false, "n", Level::deny},
                                      {operator_, true, "", Level::read}};
  EXPECT_EQ(rules, expected);
}

TEST(Rules, ServiceReadImpliesIntentionRead) {
  const auto rules = parse_rules(R"(service "web" { policy = "write" })");
  const std::vector<Rule> expected = {{service, false, "web", Level::write},
                                      {intention, false, "web", Level::read}};
  EXPECT_EQ(rules, expected);
  const auto said = parse_rules(R"(service "web" { policy = "read" intentions = "write" })");
  ASSERT_TRUE(said.has_value());
  EXPECT_EQ(said->back(), (Rule{intention, false, "web", Level::write}));
}

TEST(Rules, IgnoreUnsupportedResources) {
  for (const char* text :
       {"", " ", "# nothing", "{}", R"(keys "a" { policy = "read" })", R"(unknown = "read")",
        R"(namespace "a" { policy = "read" })", R"(operator = "")"}) {
    const auto rules = parse_rules(text);
    ASSERT_TRUE(rules.has_value()) << text << ": " << rules.error().message;
    EXPECT_TRUE(rules->empty()) << text;
  }
}

TEST(Rules, RefuseInvalidLevelsInConsulWording) {
  EXPECT_EQ(error_of(R"(key "a" { policy = "other" })"),
            "Invalid key policy: &acl.KeyRule{Prefix:\"a\", Policy:\"other\", "
            "EnterpriseRule:acl.EnterpriseRule{}}");
  EXPECT_EQ(error_of(R"(key "a" {})"),
            "Invalid key policy: &acl.KeyRule{Prefix:\"a\", Policy:\"\", "
            "EnterpriseRule:acl.EnterpriseRule{}}");
  EXPECT_EQ(error_of(R"(service_prefix "" { policy = "x" })"),
            "Invalid service_prefix policy: &acl.ServiceRule{Name:\"\", Policy:\"x\", "
            "Intentions:\"\", EnterpriseRule:acl.EnterpriseRule{}}");
  EXPECT_EQ(error_of(R"(service "a" { policy = "read" intentions = "list" })"),
            "Invalid service intentions policy: &acl.ServiceRule{Name:\"a\", Policy:\"read\", "
            "Intentions:\"list\", EnterpriseRule:acl.EnterpriseRule{}}");
  EXPECT_EQ(error_of(R"(session "a" { policy = "list" })"),
            "Invalid session policy: &acl.SessionRule{Node:\"a\", Policy:\"list\"}");
  EXPECT_EQ(error_of(R"(operator = "list")"), "Invalid operator policy: \"list\"");
}

TEST(Rules, ReportParseErrors) {
  EXPECT_TRUE(error_of(R"(key "a" {)").starts_with("Failed to parse ACL rules: At 1:"));
  EXPECT_TRUE(error_of("acl = true").starts_with("Failed to parse ACL rules: "));
  EXPECT_TRUE(error_of(R"({"key": 5})").starts_with("Failed to parse ACL rules: "));
}

TEST(Rules, APrefixRuleWithoutANameAllowsNoOtherName) {
  constexpr std::string_view allows = R"(key_prefix { policy = "write" })";
  EXPECT_EQ(parse_rules(allows), (std::vector<Rule>{{key, false, "", Level::write}}));
  EXPECT_EQ(parse_rules(R"(key_prefix { policy = "deny" })"),
            (std::vector<Rule>{{key, true, "", Level::deny}}));
  EXPECT_FALSE(check_new_rules(allows));
  EXPECT_TRUE(check_new_rules(R"(key_prefix "" { policy = "write" })"));
}

TEST(Rules, JsonMayHaveTrailingCommas) {
  EXPECT_EQ(parse_rules(R"({"key_prefix": {"a\",}": {"policy": "deny"},},})"),
            (std::vector<Rule>{{key, true, "a\",}", Level::deny}}));
}

TEST(Rules, WarnAboutRulesWithoutEffect) {
  EXPECT_EQ(
      rule_warnings(R"(key_prefx "a" { policy = "deny" } key "b/*" { policy = "read" })").size(),
      2u);
  EXPECT_TRUE(rule_warnings(R"(key_prefix "a" { policy = "deny" } acl = "read")").empty());
}

}  // namespace
}  // namespace conclave::api
