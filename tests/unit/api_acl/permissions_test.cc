#include "api/acl/permissions.h"

#include <gtest/gtest.h>

namespace conclave::api {
namespace {

using enum Resource;
using enum Level;

Permissions made_of(std::string_view text, Level otherwise = deny) {
  const auto rules = parse_rules(text);
  EXPECT_TRUE(rules.has_value());
  return {*rules, otherwise};
}

TEST(Permissions, PreferTheExactNameThenTheLongestPrefix) {
  const Permissions may = made_of(R"(
    key_prefix "" { policy = "deny" }
    key_prefix "app/" { policy = "read" }
    key_prefix "app/db" { policy = "write" }
    key "app/db/password" { policy = "deny" }
  )");
  EXPECT_FALSE(may.allow(key, read, "other"));
  EXPECT_TRUE(may.allow(key, read, "app/a"));
  EXPECT_FALSE(may.allow(key, write, "app/a"));
  EXPECT_TRUE(may.allow(key, write, "app/db/user"));
  EXPECT_FALSE(may.allow(key, read, "app/db/password"));
}

TEST(Permissions, DenyWinsForOneNameThenTheHighestLevel) {
  const Permissions may = made_of(R"(
    key "a" { policy = "write" } key "a" { policy = "deny" }
    key "b" { policy = "write" } key "b" { policy = "read" }
  )");
  EXPECT_FALSE(may.allow(key, read, "a"));
  EXPECT_TRUE(may.allow(key, write, "b"));
}

TEST(Permissions, FallBackToTheDefault) {
  EXPECT_FALSE(made_of("").allow(node, read, "n"));
  EXPECT_TRUE(made_of("", write).allow(node, write, "n"));
  EXPECT_FALSE(made_of(R"(node "n" { policy = "read" })", write).allow(node, write, "n"));
  // A default policy of write does not include ACL permissions.
  EXPECT_FALSE(made_of("", write).allow(acl, read));
}

TEST(Permissions, MeshFallsBackToTheOperatorRule) {
  EXPECT_TRUE(made_of(R"(operator = "write")").allow(mesh, write));
  EXPECT_FALSE(made_of(R"(operator = "write" mesh = "read")").allow(mesh, write));
  EXPECT_FALSE(made_of(R"(operator = "write")").allow(keyring, read));
}

TEST(Permissions, KnowWhenPerNameChecksCanBeSkipped) {
  EXPECT_TRUE(made_of(R"(node_prefix "" { policy = "read" })").allow_all(node, read));
  EXPECT_FALSE(made_of(R"(node_prefix "" { policy = "read" } node "n" { policy = "deny" })")
                   .allow_all(node, read));
  EXPECT_FALSE(made_of(R"(node "n" { policy = "read" })").allow_all(node, read));
  EXPECT_TRUE(made_of("", write).allow_all(node, read));
}

// CVE-2019-12291
TEST(Permissions, AllowRemovingATreeOnlyIfAllOfItMayBeWritten) {
  const Permissions may = made_of(R"(
    key_prefix "app" { policy = "write" }
    key_prefix "app/secret" { policy = "read" }
    key "app/x/y" { policy = "deny" }
  )");
  EXPECT_TRUE(may.allow_writing_below("app/db"));
  EXPECT_FALSE(may.allow_writing_below("app/"));
  EXPECT_FALSE(may.allow_writing_below("app/x"));
  EXPECT_FALSE(may.allow_writing_below("app/secret/more"));
  EXPECT_FALSE(may.allow_writing_below(""));
  // A rule for the key itself does not cover the keys below it.
  EXPECT_FALSE(made_of(R"(key "a" { policy = "write" })").allow_writing_below("a"));
}

TEST(Permissions, list_the_allowed_prefixes) {
  const auto where = [](std::string_view rules, Level otherwise = Level::deny) {
    return Permissions(parse_rules(rules).value(), otherwise)
        .prefixes_with(Resource::key, Level::write);
  };
  using Names = std::vector<std::string>;
  EXPECT_EQ(where(""), Names{});
  EXPECT_EQ(where("", Level::write), Names{""});
  EXPECT_EQ(where(R"(key_prefix "b/" { policy = "write" } key "a" { policy = "write" }
                     key_prefix "b/c/" { policy = "write" } key_prefix "d/" { policy = "read" })"),
            (Names{"a", "b/"}));
}

}  // namespace
}  // namespace conclave::api
