// A secondary's copies of the primary's ACL objects.

#include "daemon/federation/acl_copy.h"

#include "daemon/tables/acl.h"
#include "tests/unit/daemon_federation/two_states.h"

namespace conclave::daemon {
namespace {

class AclCopy : public TwoStates {
 protected:
  void add_policy(std::string id, std::string name) {
    api::AclPolicy policy{.id = id, .name = std::move(name)};
    policy.hash = {std::move(id)};
    ASSERT_TRUE(run(WriteAcl{.objects = {std::move(policy)}}).done);
  }
  void add_token(const std::string& id, const std::string& secret, bool is_local = false) {
    api::AclToken token{.accessor_id = id, .secret_hash = {hash_of_secret(secret)}};
    token.sealed_secret = {"sealed"};
    token.local = is_local;
    ASSERT_TRUE(run(WriteAcl{.objects = {std::move(token)}}).done);
  }
  /// Returns the clashes.
  std::vector<std::string> copy() {
    AclExport objects;
    objects.datacenter = "dc1";
    objects.cluster_id = "id-dc1";
    export_acl(source, {}, objects);
    const AclCopyPlan plan = plan_acl_copy(rows, objects, {}, {});
    for (const WriteAcl& command : plan.commands) EXPECT_TRUE(run(command).done);
    EXPECT_TRUE(plan_acl_copy(rows, objects, {}, {}).commands.empty());
    return plan.clashes;
  }
};

TEST_F(AclCopy, global_tokens_arrive_as_hashes_and_go_with_their_originals) {
  at_source([&] {
    add_token("global", "a");
    add_token("local", "b", true);
  });
  EXPECT_TRUE(copy().empty());
  EXPECT_EQ(find_acl_token_by_secret(rows, "a").value().sealed_secret.data, "");
  EXPECT_FALSE(find_acl_token_by_secret(rows, "b"));
  at_source([&] { run(WriteAcl{.removed = {{AclKind::token, "global"}}}); });
  copy();
  EXPECT_FALSE(find_acl_token_by_secret(rows, "a"));
}

TEST_F(AclCopy, what_was_here_before_stays_as_local) {
  add_policy("ours", "web");
  add_token("old", "a");
  at_source([&] { add_policy("theirs", "web"); });
  EXPECT_EQ(copy().size(), 1U);
  EXPECT_EQ(find_acl_policy_by_name(rows, "web").value().id, "ours");
  EXPECT_EQ(find_acl_policy_by_name(rows, "web-dc1").value().id, "theirs");
  EXPECT_TRUE(find_acl_token_by_secret(rows, "a").value().local);
}

TEST_F(AclCopy, a_local_token_is_not_replaced_by_one_with_its_secret) {
  add_token("ours", "a", true);
  at_source([&] { add_token("theirs", "a"); });
  EXPECT_EQ(copy().size(), 1U);
  EXPECT_EQ(find_acl_token_by_secret(rows, "a").value().accessor_id, "ours");
}

TEST_F(AclCopy, a_primary_that_steps_down_keeps_the_tokens_of_logins_as_local) {
  ASSERT_TRUE(run(WriteAcl{.objects = {api::AclAuthMethod{.name = "ci"}}}).done);
  api::AclToken token{.accessor_id = "login", .secret_hash = {hash_of_secret("a")}};
  token.auth_method = "ci";
  ASSERT_TRUE(run(WriteAcl{.objects = {token}}).done);
  for (const WriteAcl& command : plan_acl_copy(rows, {}, {""}, {}).commands) run(command);
  token = find_acl_token_by_secret(rows, "a").value();
  EXPECT_TRUE(token.local);
  EXPECT_EQ(token.auth_method, "ci");
}

TEST_F(AclCopy, a_secondary_cannot_be_bootstrapped) {
  at_source([&] { add_token("global", "a"); });
  copy();
  EXPECT_FALSE(run(WriteAcl{.bootstrap = 0}).done);
}

}  // namespace
}  // namespace conclave::daemon
