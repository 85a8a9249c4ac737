// Key quotas per prefix.

#include "daemon/core/request/key_quotas.h"

#include "tests/unit/daemon_state/machine.h"

namespace conclave::daemon {
namespace {

class KeyQuotasTest : public Machine {
 protected:
  static KvOp setting(std::string key, std::string value) {
    return {.verb = KvVerb::set, .key = std::move(key), .value = {std::move(value)}};
  }
  /// Writes as a server does: checks the quota, then applies.
  bool write(const KvOp& op) {
    if (!quotas.admit(rows, op)) return false;
    EXPECT_TRUE(run(op).done);
    return true;
  }
  /// Supplies the result of the recount that runs a second later.
  void count(std::size_t quota, KeyUsage found) {
    quotas.begin_count(quota);
    quotas.end_count(quota, found);
  }

  KeyQuotas quotas{
      std::vector<api::KeyQuota>{{.prefix = "a/", .keys = 2}, {.prefix = "a/b/", .bytes = 10}}};
};

TEST_F(KeyQuotasTest, refuse_one_key_too_many_and_say_so) {
  EXPECT_TRUE(write(setting("a/1", "x")));
  EXPECT_TRUE(write(setting("a/2", "x")));
  EXPECT_FALSE(write(setting("a/3", "x")));
  const auto refused = quotas.admit(rows, setting("a/3", "x"));
  EXPECT_EQ(refused.error().code, ErrorCode::failed);
  EXPECT_EQ(refused.error().message,
            "quota exceeded for prefix \"a/\" (2 of 2 keys): delete keys, or raise "
            "storage.key_quotas");
}

TEST_F(KeyQuotasTest, allow_writes_that_add_nothing) {
  EXPECT_TRUE(write(setting("a/1", "x")));
  EXPECT_TRUE(write(setting("a/2", "x")));
  EXPECT_TRUE(write(setting("a/2", "longer")));
  EXPECT_TRUE(write(setting("b", "x")));
  EXPECT_TRUE(quotas.admit(rows, KvOp{.verb = KvVerb::remove, .key = "a/1"}).has_value());
  count(0, {.keys = 1});
  EXPECT_TRUE(write(setting("a/3", "x")));
}

TEST_F(KeyQuotasTest, count_bytes_of_keys_and_values) {
  EXPECT_TRUE(write(setting("a/b/1", "12345")));
  EXPECT_FALSE(write(setting("a/b/1", "123456")));
  EXPECT_TRUE(write(setting("a/b/1", "1")));
}

TEST_F(KeyQuotasTest, check_a_transaction_as_a_whole) {
  EXPECT_TRUE(
      quotas.admit(rows, Txn{.ops = {setting("a/1", "x"), setting("a/2", "x")}}).has_value());
  count(0, {});
  EXPECT_FALSE(quotas.admit(
      rows, Txn{.ops = {setting("a/1", "x"), setting("a/2", "x"), setting("a/3", "x")}}));
}

TEST_F(KeyQuotasTest, add_what_was_admitted_during_a_count) {
  quotas.begin_count(0);
  EXPECT_TRUE(write(setting("a/1", "x")));
  quotas.end_count(0, {.keys = 1});
  EXPECT_FALSE(write(setting("a/2", "x")));  // The quota behaves as if two keys already existed.
  count(0, {.keys = 1});
  EXPECT_TRUE(write(setting("a/2", "x")));
}

TEST_F(KeyQuotasTest, token_quota_covers_its_writable_keys_and_only_its_writes) {
  const std::string id = "b3b7a6f2-2b1c-4f0e-8d57-0f6a3e0f9d11";
  EXPECT_TRUE(run(SetFeatureLevel{access_control_level}).done);
  EXPECT_TRUE(run(WriteAcl{.objects = {api::AclPolicy{.id = "p", .name = "p", .rules = R"(
      key_prefix "a/" { policy = "write" } key_prefix "a/other/" { policy = "read" })"},
                                       api::AclToken{.accessor_id = id,
                                                     .secret_hash = {"hash"},
                                                     .policies = {{.id = "p", .name = {}}}}}})
                  .done);
  KeyQuotas of_tokens({{.prefix = {}, .token = id, .keys = 2}},
                      {.enabled = true, .otherwise = api::Level::deny, .datacenter = "dc1"});
  const QuotaArea area = of_tokens.area_of(0, rows, {});
  EXPECT_EQ(area.prefixes, std::vector<std::string>{"a/"});
  ASSERT_NE(area.writer, nullptr);
  EXPECT_FALSE(area.writer->allows(api::Resource::key, api::Level::write, "a/other/x"));
  of_tokens.begin_count(0);
  of_tokens.end_count(0, {.keys = 1});
  EXPECT_TRUE(of_tokens.admit(rows, setting("a/1", "x"), id));
  const auto refused = of_tokens.admit(rows, setting("a/2", "x"), id);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().message,
            "quota exceeded for this token (2 of 2 keys that it may write): delete keys, or "
            "raise storage.token_quotas");
  EXPECT_TRUE(of_tokens.admit(rows, setting("a/2", "x"), "another"));
  EXPECT_TRUE(of_tokens.admit(rows, setting("a/2", "x")));
}

}  // namespace
}  // namespace conclave::daemon
