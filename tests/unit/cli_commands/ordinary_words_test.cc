// Common variants of flags, addresses and files are accepted, or refused with a correction.

#include <filesystem>
#include <fstream>

#include "tests/unit/cli_commands/shell.h"

namespace conclave::cli {
namespace {

namespace fs = std::filesystem;

TEST_F(Shell, common_agent_address_formats) {
  const std::pair<const char*, const char*> cases[] = {
      {":8501", "http://127.0.0.1:8501"},
      {"http:8500", "http://http:8500"},
      {"HTTP://host:1", "http://host:1"},
      {"HTTPS://host", "https://host"},
      {" host:1/ ", "http://host:1"},
      {"tcp://[::1]:1", "http://[::1]:1"},
      {"http://u:p@host:1/below", "http://u:p@host:1/below"},
  };
  answer(200, "[]");
  for (const auto& [written, url] : cases) {
    EXPECT_EQ(run({"kv", "export", std::string("-http-addr=") + written}), 0) << err();
    EXPECT_EQ(asked_.url, std::string(url) + "/v1/kv/?recurse");
  }
  EXPECT_EQ(run({"kv", "export", "-http-addr=UNIX:///run/C.sock"}), 0) << err();
  EXPECT_EQ(asked_.url, "unix:///run/C.sock");
}

// Old resolvers parse each of these as another host's address, which would receive the request and
// its token.
TEST_F(Shell, bare_number_is_rejected_as_an_address) {
  for (const std::string written :
       {"8501", "127.1:8501", "0x7f000001:8500", "http://2130706433:80", "010.0.0.1:8500", "::1",
        "ftp://host", "http://", "http:/host:8500", "HTTPS//host"}) {
    EXPECT_EQ(run({"kv", "get", "-token=secret", "-http-addr=" + written, "k"}), 1) << written;
    EXPECT_TRUE(err().contains("is not an agent address: ")) << err();
  }
  EXPECT_TRUE(all_asked_.empty());
  EXPECT_EQ(run({"kv", "get", "-http-addr=8501", "k"}), 1);
  EXPECT_EQ(err(), "Error! \"8501\" is not an agent address: expected host:port\n");
}

TEST_F(Shell, plain_words_switch_tls_too) {
  answer(200, "[]");
  environment_ = {{"CONSUL_HTTP_SSL", "no"}};
  EXPECT_EQ(run({"kv", "export"}), 0) << err();
  EXPECT_TRUE(asked_.url.starts_with("http://"));
  environment_ = {{"CONSUL_HTTP_SSL", "yes"}, {"CONSUL_HTTP_SSL_VERIFY", "off"}};
  EXPECT_EQ(run({"kv", "export"}), 0) << err();
  EXPECT_TRUE(asked_.url.starts_with("https://"));
  EXPECT_FALSE(asked_.tls->options().verify);
}

TEST_F(Shell, unknown_word_gets_a_suggestion) {
  EXPECT_EQ(run({"kv", "putt", "a", "b"}), 1);
  EXPECT_TRUE(err().starts_with("There is no command \"kv putt\". Did you mean \"kv put\"?\n"))
      << err();
  EXPECT_EQ(run({"memebers"}), 127);
  EXPECT_TRUE(err().starts_with("There is no command \"memebers\". Did you mean \"members\"?\n"));
  EXPECT_EQ(run({"jion"}), 127);
  EXPECT_TRUE(err().starts_with("There is no command \"jion\". Did you mean \"join\"?\n"));
  EXPECT_EQ(run({"operator", "raft", "list-peer"}), 1);
  EXPECT_TRUE(err().contains("Did you mean \"operator raft list-peers\"?"));
  EXPECT_EQ(run({"frobnicate"}), 127);
  EXPECT_TRUE(err().starts_with("There is no command \"frobnicate\".\n"));
  EXPECT_EQ(run({"kv", "get", "-recurs", "a"}), 1);
  EXPECT_TRUE(
      err().starts_with("flag provided but not defined: -recurs (did you mean -recurse?)\n"));
}

TEST_F(Shell, stored_names_cannot_inject_terminal_escapes) {
  answer(200, R"({"web\u001b[2J\r\nfake":["a\u001b"]})");
  EXPECT_EQ(run({"catalog", "services"}), 0);
  EXPECT_EQ(out(), "web\\x1b[2J\\r\\nfake\n");
  EXPECT_EQ(run({"catalog", "services", "-tags"}), 0);
  EXPECT_EQ(out(), "web\\x1b[2J\\r\\nfake      a\\x1b\n");
  answer(200, R"([{"Node":"n\nx","ID":"1-2","Address":"a","Datacenter":"d"}])");
  EXPECT_EQ(run({"catalog", "nodes"}), 0);
  EXPECT_EQ(out(), "Node  ID  Address  DC\nn\\nx  1   a        d\n");
  answer(200, R"(["k\u001b]0;x"])");
  EXPECT_EQ(run({"kv", "get", "-keys", "k"}), 0);
  EXPECT_EQ(out(), "k\\x1b]0;x\n");
  answer(500, "no service \x1b[31mweb");
  EXPECT_EQ(run({"kv", "get", "k"}), 1);
  EXPECT_FALSE(err().contains('\x1b'));
}

// Ruby's client and the tool `base64` wrap lines.
TEST_F(Shell, base64_may_be_wrapped) {
  answer(200, "true");
  EXPECT_EQ(run({"kv", "put", "-base64", "k", "Zm9v\nYmE=\n"}), 0) << err();
  EXPECT_EQ(asked_.body, "fooba");
  EXPECT_EQ(run({"kv", "import", "-"}, R"([{"key":"k","flags":0,"value":"Zm9v\nYmE=\n"}])"), 0)
      << err();
  EXPECT_EQ(asked_.body, "fooba");
}

TEST_F(Shell, an_import_that_is_not_utf8_is_refused_whole) {
  EXPECT_EQ(
      run({"kv", "import", "-"},
          "[{\"key\":\"m\xfcr\",\"value\":\"MQ==\"},{\"key\":\"m\xf6r\",\"value\":\"Mg==\"}]"),
      1);
  EXPECT_TRUE(err().contains("1:11: invalid UTF-8, possibly Latin-1")) << err();
  EXPECT_TRUE(all_asked_.empty());
  answer(200, "true");
  EXPECT_EQ(run({"kv", "import", "-"}, "\xef\xbb\xbf[{\"key\":\"k\",\"value\":\"MQ==\"}]\r\n"), 0)
      << err();
}

TEST_F(Shell, services_are_registered_from_directories) {
  const fs::path directory = fs::path(testing::TempDir()) / "conclave-services.d";
  fs::create_directories(directory);
  std::ofstream(directory / "one.json") << R"({"service": {"name": "one"}})";
  std::ofstream(directory / "two.hcl") << R"(service { name = "two" })";
  answer(200, "");
  EXPECT_EQ(run({"services", "register", directory.string()}), 0) << err();
  EXPECT_EQ(out(), "Registered service: one\nRegistered service: two\n");
  fs::remove_all(directory);
}

TEST_F(Shell, a_file_without_a_service_registers_nothing_and_says_so) {
  const std::pair<const char*, const char*> cases[] = {
      {R"({"name":"web","port":80})", "invalid config key name"},
      {R"({"Name":"web","Port":80})", "put the keys of a service inside \"service\""},
      {R"({"servce":{"name":"web","port":80}})", "the closest known key is service"},
      {R"({"datacenter":"dc1"})", "no service found"},
      {"", "no service found"},
      {R"({"service":{"name":"x","prot":1}})", "the closest known key is service.port"},
  };
  for (const auto& [text, sentence] : cases) {
    EXPECT_EQ(run({"services", "register", "-"}, text), 1) << text;
    EXPECT_TRUE(err().contains(sentence)) << err();
  }
  EXPECT_TRUE(all_asked_.empty());
}

constexpr const char* healthy =
    R"({"Healthy":true,"Servers":[
    {"Name":"a","Leader":true,"Voter":true,"LastIndex":9,"Healthy":true},
    {"Name":"b","Voter":true,"LastIndex":7,"Healthy":true}]})";

TEST_F(Shell, wait_healthy_returns_when_all_are_healthy_and_this_server_has_caught_up) {
  answer_once(200, healthy);
  answer_once(200, R"({"Stats":{"raft":{"applied_index":"9"}}})");
  EXPECT_EQ(run({"operator", "wait-healthy"}), 0) << err();
  EXPECT_EQ(out() + err(), "");
  answer_once(200, healthy);
  answer_once(200, R"({"Stats":{"agent":{}}})");  // Only servers have to catch up.
  EXPECT_EQ(run({"operator", "wait-healthy"}), 0) << err();
}

TEST_F(Shell, wait_healthy_warns_of_fewer_servers_than_expected) {
  answer_once(200, healthy);
  answer_once(200, R"({"Member":{"Tags":{"expect":"3"}}})");
  EXPECT_EQ(run({"operator", "wait-healthy"}), 0);
  EXPECT_TRUE(err().contains("only 2 of the 3 servers")) << err();
}

TEST_F(Shell, wait_healthy_reports_the_cause_on_timeout) {
  answer_once(200, healthy);
  answer_once(200, R"({"Stats":{"raft":{"applied_index":"4"}}})");
  EXPECT_EQ(run({"operator", "wait-healthy", "-timeout=0s"}), 2);
  EXPECT_EQ(err(), "Not healthy after 0s: this server is 5 entries behind the leader\n");
  answer_once(429, R"({"Healthy":false,"Servers":[{"Name":"a","Leader":true,"Healthy":true},
                                                   {"Name":"b","Healthy":false}]})");
  answer_once(200, "{}");
  EXPECT_EQ(run({"operator", "wait-healthy", "-timeout=0s"}), 2);
  EXPECT_EQ(err(), "Not healthy after 0s: unhealthy servers: b\n");
  answer_once(429, R"({"Servers":[{"Name":"b","SerfStatus":"failed","Voter":true}]})");
  answer_once(200, "{}");
  EXPECT_EQ(run({"operator", "wait-healthy", "-timeout=0s"}), 2);
  EXPECT_TRUE(err().contains("Start b, join a replacement, or run `conclave force-leave b`"));
  answer_once(200, R"({"Healthy":true,"Servers":[{"ID":"1","Address":"10.0.0.1:8300",
                       "Leader":true,"Voter":true,"Healthy":true}]})");
  answer_once(200, R"({"Config":{"NodeID":"1"},
                       "DebugConfig":{"RPCAdvertiseAddr":"tcp://10.0.0.2:8300"}})");
  EXPECT_EQ(run({"operator", "wait-healthy", "-timeout=0s"}), 2);
  EXPECT_TRUE(err().contains("still lists this server at 10.0.0.1:8300")) << err();
  answer_once(200, R"({"Healthy":true,"Servers":[{"Name":"c","Healthy":true}]})");
  answer_once(200, "{}");
  EXPECT_EQ(run({"operator", "wait-healthy", "-timeout=0s"}), 2);
  EXPECT_EQ(err(), "Not healthy after 0s: c is not a voter yet\n");
  answer(403, "Permission denied");
  EXPECT_EQ(run({"operator", "wait-healthy"}), 1);
  answer(500, "No cluster leader");
  EXPECT_EQ(run({"operator", "wait-healthy", "-timeout=0s"}), 2);
  EXPECT_TRUE(err().contains("No cluster leader"));
  EXPECT_EQ(run({"operator", "wait-healthy", "-timeout=10"}), 1);
}

}  // namespace
}  // namespace conclave::cli
