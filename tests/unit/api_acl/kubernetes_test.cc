#include "api/acl/kubernetes.h"

#include <gtest/gtest.h>

namespace conclave::api {
namespace {

JsonValue json(std::string_view text) { return parse_json(text).value(); }

/// Builds a TokenReview response for this user.
JsonValue review(std::string_view user, std::string_view more = R"("authenticated":true,)") {
  return json(R"({"kind":"TokenReview","status":{)" + std::string(more) +
              R"("user":{"username":")" + std::string(user) + R"(","uid":"7"}}})");
}

std::string validation_error(const JsonValue& answer) {
  const auto read = read_token_review(answer);
  return read ? "" : read.error().message;
}

TEST(Kubernetes, api_server_identifies_the_token) {
  const auto account = read_token_review(review("system:serviceaccount:prod:web"));
  ASSERT_TRUE(account) << account.error().message;
  EXPECT_EQ(account->name_space, "prod");
  EXPECT_EQ(account->name, "web");
  EXPECT_EQ(account->uid, "7");
  EXPECT_EQ(account_path(*account), "/api/v1/namespaces/prod/serviceaccounts/web");
}

TEST(Kubernetes, other_users_are_refused) {
  EXPECT_EQ(validation_error(json("{}")), "lookup failed: service account jwt not valid");
  EXPECT_EQ(validation_error(review("system:serviceaccount:a:b", R"("authenticated":false,)")),
            "lookup failed: service account jwt not valid");
  EXPECT_EQ(validation_error(review("system:serviceaccount:a:b", R"("error":"expired",)")),
            "lookup failed: expired");
  EXPECT_EQ(validation_error(review("admin")),
            "lookup failed: username returned is not a service account");
  for (const char* name : {"", "a", "a:", ":b", "a:b:c", "a:b/c", "a:..%2f", "A:b", "a:b?c"}) {
    EXPECT_EQ(validation_error(review("system:serviceaccount:" + std::string(name))),
              "lookup failed: unexpected username format")
        << name;
  }
}

TEST(Kubernetes, account_may_map_to_a_different_service_name) {
  ServiceAccount account{"prod", "web", "7"};
  rename_account(account, json(R"({"metadata":{"name":"web"}})"));
  EXPECT_EQ(account.name, "web");
  rename_account(account, json(R"({"metadata":{"annotations":
      {"consul.hashicorp.com/service-name":"shop"}}})"));
  EXPECT_EQ(account.name, "shop");
}

TEST(Kubernetes, configuration_errors_name_the_missing_field) {
  const auto read = [](std::string_view text) {
    const auto config = read_kubernetes_config(json(text));
    return config ? "" : config.error().message;
  };
  EXPECT_EQ(read("null"), "Config.Host is required");
  EXPECT_EQ(read(R"({"Host":"k8s:6443"})"), "Config.CACert is required");
  EXPECT_EQ(read(R"({"Host":"k8s:6443","CACert":"x"})"),
            "error parsing kubernetes ca cert: data does not contain any valid certificates");
  EXPECT_EQ(read(R"({"Host":5})"),
            "error decoding config: 1 error(s) decoding:\n\n* 'Host' expected type 'string', got "
            "number");
  EXPECT_EQ(read(R"({"Hots":"x"})"),
            "error decoding config: 1 error(s) decoding:\n\n* '' has invalid keys: Hots");
}

}  // namespace
}  // namespace conclave::api
