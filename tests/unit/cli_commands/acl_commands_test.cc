// The ACL commands. Output, errors and exit codes match Consul's.

#include <filesystem>
#include <fstream>

#include "tests/unit/cli_commands/shell.h"

namespace conclave::cli {
namespace {

namespace fs = std::filesystem;

constexpr const char* accessor = "4be56c77-8244-4c7d-b08c-667b8c71baed";
constexpr const char* token_answer = R"({"CreateIndex":7,"ModifyIndex":9,
    "AccessorID":"4be56c77-8244-4c7d-b08c-667b8c71baed",
    "SecretID":"b52fc3de-5aa5-4c9b-9f4d-0b7d9d6f3a11","Description":"shop","Local":false,
    "Policies":[{"ID":"06acc965-df4b-5a99-58cb-3250930c6324","Name":"kv"}],
    "ServiceIdentities":[{"ServiceName":"db"},{"ServiceName":"web","Datacenters":["dc1","dc2"]}],
    "NodeIdentities":[{"NodeName":"n1","Datacenter":"dc1"}],
    "CreateTime":"2026-01-31T12:00:00.5Z","Hash":"/w=="})";

TEST_F(Shell, a_token_is_shown_as_consul_shows_it) {
  answer(200, token_answer);
  EXPECT_EQ(run({"acl", "token", "read", "-id", accessor, "-meta"}), 0) << err();
  EXPECT_EQ(out(),
            "AccessorID:       4be56c77-8244-4c7d-b08c-667b8c71baed\n"
            "SecretID:         b52fc3de-5aa5-4c9b-9f4d-0b7d9d6f3a11\n"
            "Description:      shop\n"
            "Local:            false\n"
            "Create Time:      2026-01-31 12:00:00.5 +0000 UTC\n"
            "Hash:             ff\n"
            "Create Index:     7\n"
            "Modify Index:     9\n"
            "Policies:\n"
            "   06acc965-df4b-5a99-58cb-3250930c6324 - kv\n"
            "Service Identities:\n"
            "   db (Datacenters: all)\n"
            "   web (Datacenters: dc1, dc2)\n"
            "Node Identities:\n"
            "   n1 (Datacenter: dc1)\n"
            "\n");
  EXPECT_EQ(asked_.url, std::string("http://127.0.0.1:8500/v1/acl/token/") + accessor);
  EXPECT_EQ(run({"acl", "token", "read", "-id", accessor, "-format=json"}), 0) << err();
  EXPECT_TRUE(
      out().starts_with("{\n    \"CreateIndex\": 7,\n    \"ModifyIndex\": 9,\n"
                        "    \"AccessorID\": \"4be56c77"))
      << out();
}

TEST_F(Shell, templated_policies_are_shown_with_their_variables) {
  answer(200, R"({"ID":"4be56c77","Name":"ops","Description":"","TemplatedPolicies":[
      {"TemplateName":"builtin/service","TemplateVariables":{"name":"web"},"Datacenters":["dc1"]},
      {"TemplateName":"builtin/dns"}]})");
  EXPECT_EQ(run({"acl", "role", "read", "-name=ops"}), 0) << err();
  EXPECT_EQ(out(),
            "ID:           4be56c77\n"
            "Name:         ops\n"
            "Description:  \n"
            "Templated Policies:\n"
            "   builtin/service web (Datacenters: dc1)\n"
            "   builtin/dns (Datacenters: all)\n"
            "\n");
}

TEST_F(Shell, templates_are_listed_read_and_previewed) {
  answer(200, R"({"builtin/dns":{"TemplateName":"builtin/dns"},"builtin/node":{}})");
  EXPECT_EQ(run({"acl", "templated-policy", "list"}), 0) << err();
  EXPECT_EQ(out(), "builtin/dns\nbuiltin/node\n");
  answer(200, R"({"TemplateName":"builtin/node","Description":"d","Schema":"s","Template":"t"})");
  EXPECT_EQ(run({"acl", "templated-policy", "read", "-name=builtin/node", "-meta"}), 0) << err();
  EXPECT_EQ(out(),
            "Name:            builtin/node\nDescription:     d\nInput variables: name\n"
            "Schema:\ns\nRaw Template:\nt\n");
  EXPECT_TRUE(asked_.url.ends_with("/v1/acl/templated-policy/name/builtin/node")) << asked_.url;
  answer(200, R"({"ID":"1","Name":"n","Rules":"r"})");
  EXPECT_EQ(run({"acl", "templated-policy", "preview", "-name=builtin/node", "-var=name:n1"}), 0);
  EXPECT_TRUE(asked_.url.ends_with("/v1/acl/templated-policy/preview/builtin/node")) << asked_.url;
  EXPECT_EQ(asked_.body, R"({"name":"n1"})");
  EXPECT_TRUE(out().contains("Name:         n\n")) << out();
  EXPECT_EQ(run({"acl", "templated-policy", "preview"}), 1);
  EXPECT_EQ(err(), "Cannot preview a templated policy without specifying -name or -file\n");
}

TEST_F(Shell, a_file_may_name_several_templates) {
  const fs::path file = fs::path(testing::TempDir()) / "templates.hcl";
  std::ofstream(file) << "TemplatedPolicy \"builtin/service\" { Name = \"web\" }\n"
                         "TemplatedPolicy \"builtin/service\" { Name = \"db\" }\n"
                         "TemplatedPolicy \"builtin/dns\" {}\n";
  answer(200, "{}");
  EXPECT_EQ(run({"acl", "token", "create", "-templated-policy-file", file}), 0) << err();
  EXPECT_EQ(asked_.body, R"({"TemplatedPolicies":[{"TemplateName":"builtin/service",)"
                         R"("TemplateVariables":{"name":"web"}},{"TemplateName":"builtin/service",)"
                         R"("TemplateVariables":{"name":"db"}},{"TemplateName":"builtin/dns"}]})");
  EXPECT_EQ(run({"acl", "templated-policy", "preview", "-file", file}), 1);
  EXPECT_EQ(err(), "Can only preview a single templated policy at a time.\n");
}

TEST_F(Shell, rules_from_before_consul_1_4_are_rewritten_in_place) {
  const std::pair<const char*, const char*> cases[] = {
      {"key \"a\" { policy = \"read\" }", "key_prefix \"a\" { policy = \"read\" }\n"},
      {"# all\nkey \"\" {\n  policy = \"write\"\n}\nservice \"key\" { policy = \"deny\" }\n",
       "# all\nkey_prefix \"\" {\n  policy = \"write\"\n}\nservice_prefix \"key\" { policy = "
       "\"deny\" }\n"},
      {"operator = \"read\"\nnode \"n\" { policy = \"read\" }",
       "operator = \"read\"\nnode_prefix \"n\" { policy = \"read\" }\n"},
      {R"({"key": {"key": {"policy": "read"}}, "keyring": "read", "event": {}})",
       R"({"key_prefix": {"key": {"policy": "read"}}, "keyring": "read", "event_prefix": {}})"
       "\n"},
  };
  for (const auto& [old, translated] : cases) {
    EXPECT_EQ(run({"acl", "translate-rules", "-"}, old), 0) << err();
    EXPECT_EQ(out(), translated);
  }
  EXPECT_EQ(run({"acl", "translate-rules", "-"}, "key {"), 1);
  EXPECT_TRUE(err().starts_with("Error translating rules: ")) << err();
  EXPECT_EQ(run({"acl", "translate-rules"}), 1);
  EXPECT_EQ(err(), "Error! Missing TRANSLATE argument\n");
}

TEST_F(Shell, policies_are_shown_alone_and_listed) {
  answer(200, R"({"ID":"06acc965-df4b-5a99-58cb-3250930c6324","Name":"kv","Description":"d",
      "Rules":"key \"a\" {\n\tpolicy = \"read\"\n}","Hash":"/w=="})");
  EXPECT_EQ(run({"acl", "policy", "read", "-name=kv"}), 0) << err();
  EXPECT_EQ(out(),
            "ID:           06acc965-df4b-5a99-58cb-3250930c6324\n"
            "Name:         kv\n"
            "Description:  d\n"
            "Datacenters:  \n"
            "Rules:\n"
            "key \"a\" {\n"
            "\tpolicy = \"read\"\n"
            "}\n");
  EXPECT_TRUE(asked_.url.ends_with("/v1/acl/policy/name/kv"));
  EXPECT_EQ(run({"acl", "policy", "read", "-name=kv", "-format=json"}), 0) << err();
  EXPECT_TRUE(out().contains("    \"Datacenters\": null,\n")) << out();
  answer(200, R"([{"ID":"1","Name":"a","Description":"","Datacenters":["dc1"]},
                  {"ID":"2","Name":"b\u001b","Description":"","Datacenters":null}])");
  EXPECT_EQ(run({"acl", "policy", "list"}), 0) << err();
  EXPECT_EQ(out(),
            "a:\n"
            "   ID:           1\n"
            "   Description:  \n"
            "   Datacenters:  dc1\n"
            "b\\x1b:\n"
            "   ID:           2\n"
            "   Description:  \n"
            "   Datacenters:  \n"
            "\n");
}

TEST_F(Shell, auth_method_configuration_is_shown_in_alphabetical_order) {
  answer(200, R"({"Name":"m","Type":"jwt","Description":"","MaxTokenTTL":"5m0s",
                  "Config":{"b":{"d":1,"c":[2]},"a":"x"}})");
  EXPECT_EQ(run({"acl", "auth-method", "read", "-name=m"}), 0) << err();
  EXPECT_EQ(out(),
            "Name:          m\n"
            "Type:          jwt\n"
            "Description:   \n"
            "MaxTokenTTL:   5m0s\n"
            "Config:\n"
            "{\n"
            "  \"a\": \"x\",\n"
            "  \"b\": {\n"
            "    \"c\": [\n"
            "      2\n"
            "    ],\n"
            "    \"d\": 1\n"
            "  }\n"
            "}\n");
}

TEST_F(Shell, flags_build_the_request_objects) {
  const std::tuple<Arguments, const char*, const char*> cases[] = {
      {{"token", "create", "-description=t", "-policy-name=kv", "-service-identity=web:dc1,dc2",
        "-node-identity=n1:dc1", "-local", "-expires-ttl=10m"},
       "PUT /v1/acl/token",
       R"({"Description":"t","Local":true,"ExpirationTTL":"10m","Policies":[{"Name":"kv"}],)"
       R"("ServiceIdentities":[{"ServiceName":"web","Datacenters":["dc1","dc2"]}],)"
       R"("NodeIdentities":[{"NodeName":"n1","Datacenter":"dc1"}]})"},
      {{"policy", "create", "-name=p", "-rules=-", "-valid-datacenter=dc1"},
       "PUT /v1/acl/policy",
       R"({"Name":"p","Rules":"acl = \"read\"","Datacenters":["dc1"]})"},
      {{"auth-method", "create", "-type=kubernetes", "-name=k", "-kubernetes-host=https://k",
        "-kubernetes-service-account-jwt=j"},
       "PUT /v1/acl/auth-method",
       R"({"Type":"kubernetes","Name":"k","Config":{"Host":"https://k","ServiceAccountJWT":"j"}})"},
      {{"binding-rule", "create", "-method=m", "-bind-name=${value.user}"},
       "PUT /v1/acl/binding-rule",
       R"({"BindType":"service","AuthMethod":"m","BindName":"${value.user}"})"},
      {{"binding-rule", "create", "-method=m", "-bind-type=templated-policy",
        "-bind-name=builtin/node", "-bind-vars=name=${value.user}"},
       "PUT /v1/acl/binding-rule",
       R"({"BindType":"templated-policy","AuthMethod":"m","BindName":"builtin/node",)"
       R"("BindVars":{"name":"${value.user}"}})"},
      {{"role", "create", "-name=r", "-templated-policy=builtin/service", "-var=name:web"},
       "PUT /v1/acl/role",
       R"({"Name":"r","TemplatedPolicies":[{"TemplateName":"builtin/service",)"
       R"("TemplateVariables":{"name":"web"}}]})"},
      {{"token", "clone", "-id", accessor, "-description=twin"},
       "PUT /v1/acl/token/4be56c77-8244-4c7d-b08c-667b8c71baed/clone",
       R"({"Description":"twin"})"},
  };
  answer(200, "{}");
  for (const auto& [words, request, body] : cases) {
    Arguments arguments = {"acl"};
    arguments.insert(arguments.end(), words.begin(), words.end());
    EXPECT_EQ(run(arguments, "acl = \"read\""), 0) << err();
    EXPECT_EQ(asked_.method + " " + asked_.url.substr(asked_.url.find("/v1/")), request);
    EXPECT_EQ(asked_.body, body);
  }
}

// Consul 1.12 removes all policies when only the description is changed.
TEST_F(Shell, update_keeps_fields_without_a_flag) {
  const std::string path = std::string("/v1/acl/token/") + accessor;
  const std::pair<Arguments, const char*> cases[] = {
      {{"-description=new"},
       R"("Policies":[{"ID":"06acc965-df4b-5a99-58cb-3250930c6324","Name":"kv"}])"},
      {{"-policy-name=b"}, R"("Policies":[{"Name":"b"}])"},
      {{"-append-policy-name=b"}, R"("Name":"kv"},{"Name":"b"}])"},
      {{"-policy-name=b", "-merge-policies"}, R"("Name":"kv"},{"Name":"b"}])"},
      {{"-append-service-identity=web"},
       R"("ServiceIdentities":[{"ServiceName":"db"},{"ServiceName":"web"}])"},
  };
  for (const auto& [flags, sent] : cases) {
    Arguments arguments = {"acl", "token", "update", "-id", accessor};
    arguments.insert(arguments.end(), flags.begin(), flags.end());
    answer(200, token_answer);
    EXPECT_EQ(run(arguments), 0) << err();
    EXPECT_EQ(asked_.method + asked_.url, "PUThttp://127.0.0.1:8500" + path);
    EXPECT_TRUE(asked_.body.contains(sent)) << asked_.body;
    EXPECT_FALSE(asked_.body.contains("SecretID")) << asked_.body;
  }
}

TEST_F(Shell, no_merge_replaces_and_roles_are_added) {
  constexpr const char* role = R"({"ID":"4be56c77-8244-4c7d-b08c-667b8c71baed","Name":"ops",
      "Description":"d","Policies":[{"ID":"1","Name":"a"}]})";
  answer(200, role);
  EXPECT_EQ(run({"acl", "role", "update", "-id", accessor, "-policy-name=b"}), 0) << err();
  EXPECT_TRUE(asked_.body.contains(R"("Policies":[{"ID":"1","Name":"a"},{"Name":"b"}])"))
      << asked_.body;
  EXPECT_EQ(run({"acl", "role", "update", "-id", accessor, "-policy-name=b", "-no-merge"}), 0);
  EXPECT_EQ(asked_.body, R"({"ID":"4be56c77-8244-4c7d-b08c-667b8c71baed","Name":"ops",)"
                         R"("Policies":[{"Name":"b"}]})");
}

TEST_F(Shell, id_prefix_is_enough) {
  answer_once(200, R"([{"AccessorID":"4be56c77-8244"},{"AccessorID":"4be50000-1111"}])");
  answer(200, "true");
  EXPECT_EQ(run({"acl", "token", "delete", "-id=4be56"}), 0) << err();
  EXPECT_EQ(out(), "Token \"4be56c77-8244\" deleted successfully\n");
  answer(200, R"([{"AccessorID":"4be56c77-8244"},{"AccessorID":"4be50000-1111"}])");
  EXPECT_EQ(run({"acl", "token", "delete", "-id=4be5"}), 1);
  EXPECT_EQ(err(), "Error determining token ID: Partial token ID is not unique\n");
  EXPECT_EQ(run({"acl", "token", "read", "-id=zz"}), 1);
  EXPECT_EQ(err(), "Error determining token ID: No such token ID with prefix: zz\n");
  EXPECT_EQ(run({"acl", "binding-rule", "read", "-id=zz"}), 1);
  EXPECT_EQ(err(), "Error determining binding rule ID: No such rule ID with prefix: zz\n");
  answer(200, "true");
  EXPECT_EQ(run({"acl", "token", "delete", "-id=anonymous"}), 0);
  EXPECT_TRUE(asked_.url.ends_with("/00000000-0000-0000-0000-000000000002"));
}

TEST_F(Shell, access_control_errors) {
  const std::tuple<Arguments, int, const char*, const char*> cases[] = {
      {{"token", "list"},
       403,
       "no",
       "Failed to retrieve the token list: Unexpected response code: "
       "403 (no)\n"},
      {{"token", "read", "-self"},
       403,
       "ACL not found",
       "Error reading token: Unexpected response code: 403 (ACL not found)\n"},
      {{"token", "read"}, 200, "", "Must specify the -id parameter\n"},
      {{"token", "update"},
       200,
       "",
       "Cannot update a token without specifying the -id parameter\n"},
      {{"token", "create"},
       200,
       "",
       "Cannot create a token without specifying -policy-name, -policy-id, -role-name, -role-id, "
       "-service-identity, or -node-identity at least once\n"},
      {{"token", "create", "-node-identity=n1"},
       200,
       "",
       "Malformed -node-identity argument: \"n1\"\n"},
      {{"token", "list", "-format=xml"}, 200, "", "Unknown format: xml; use pretty or json\n"},
      {{"policy", "read"}, 200, "", "Must specify either the -id or -name parameters\n"},
      {{"policy", "create"}, 200, "", "Missing required '-name' flag\n"},
      {{"policy", "read", "-name=x"},
       403,
       "ACL not found",
       "Error reading policy \"name:x\": Failed to find policy with name x: Unexpected response "
       "code: 403 (ACL not found)\n"},
      {{"role", "read", "-name=x"}, 404, "", "Role not found with name \"x\"\n"},
      {{"role", "delete", "-name=x"},
       404,
       "",
       "Error determining role ID: No such role with name x\n"},
      {{"role", "update", "-name=x"},
       200,
       "",
       "Cannot update a role without specifying the -id parameter\n"},
      {{"auth-method", "update", "-name=x"}, 404, "", "Auth method not found with name \"x\"\n"},
      {{"auth-method", "delete"}, 200, "", "Must specify the -name parameter\n"},
  };
  for (const auto& [words, status, body, complaint] : cases) {
    Arguments arguments = {"acl"};
    arguments.insert(arguments.end(), words.begin(), words.end());
    answer(status, body);
    EXPECT_EQ(run(arguments), 1);
    EXPECT_EQ(err(), complaint);
    EXPECT_EQ(out(), "");
  }
}

TEST_F(Shell, bootstrap_shows_the_first_token) {
  answer(200, token_answer);
  EXPECT_EQ(run({"acl", "bootstrap"}), 0) << err();
  EXPECT_TRUE(out().contains("\nSecretID:         b52fc3de")) << out();
  EXPECT_EQ(asked_.method, "PUT");
  answer(403, "Permission denied: ACL bootstrap no longer allowed (reset index: 14)");
  EXPECT_EQ(run({"acl", "bootstrap"}), 1);
  EXPECT_EQ(err(),
            "Failed ACL bootstrapping: Unexpected response code: 403 (Permission denied: "
            "ACL bootstrap no longer allowed (reset index: 14))\n");
}

TEST_F(Shell, the_agent_gets_its_tokens) {
  answer(200, "");
  EXPECT_EQ(run({"acl", "set-agent-token", "recovery", "-"}, "secret\n"), 0) << err();
  EXPECT_EQ(out(), "ACL token \"recovery\" set successfully\n");
  EXPECT_TRUE(asked_.url.ends_with("/v1/agent/token/agent_recovery")) << asked_.url;
  EXPECT_EQ(asked_.body, R"({"Token":"secret"})");
  EXPECT_EQ(run({"acl", "set-agent-token", "other", "x"}), 1);
  EXPECT_EQ(err(), "Unknown token type\n");
  EXPECT_EQ(run({"acl", "set-agent-token", "default"}), 1);
  EXPECT_EQ(err(), "Error! Missing TOKEN argument\n");
}

TEST_F(Shell, login_writes_the_secret_to_an_owner_only_file) {
  const fs::path folder = fs::path(testing::TempDir()) / "login";
  fs::create_directories(folder);
  std::ofstream(folder / "jwt") << "proof\n";
  const std::string sink = folder / "token";
  environment_ = {{"CONSUL_HTTP_TOKEN", "old"}};
  answer(200, token_answer);
  EXPECT_EQ(run({"login", "-method=m", "-bearer-token-file", folder / "jwt", "-token-sink-file",
                 sink, "-meta=a=b"}),
            0)
      << err();
  EXPECT_EQ(out() + err(), "");
  EXPECT_EQ(asked_.body, R"({"AuthMethod":"m","BearerToken":"proof","Meta":{"a":"b"}})");
  for (const auto& header : asked_.headers) EXPECT_NE(header.name, "X-Consul-Token");
  std::string secret;
  std::ifstream(sink) >> secret;
  EXPECT_EQ(secret, "b52fc3de-5aa5-4c9b-9f4d-0b7d9d6f3a11");
  EXPECT_EQ(fs::status(sink).permissions(), fs::perms::owner_read | fs::perms::owner_write);
  EXPECT_EQ(run({"login", "-method=m", "-token-sink-file=x"}), 1);
  EXPECT_EQ(err(), "Missing required '-bearer-token-file' flag\n");
  EXPECT_EQ(run({"logout", "-token-file", sink}), 0) << err();
  EXPECT_EQ(asked_.method + asked_.url, "POSThttp://127.0.0.1:8500/v1/acl/logout");
}

}  // namespace
}  // namespace conclave::cli
