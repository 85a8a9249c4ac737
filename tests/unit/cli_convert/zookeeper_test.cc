#include "tests/unit/cli_convert/converted.h"

namespace conclave::cli::convert::zookeeper_test {
namespace {

const std::string plain = "dataDir=/data\nclientPort=2181\n";
const std::string secure =
    "secureClientPort=2281\nssl.keyStore.location=/k.pem\nssl.trustStore.location=/t.pem\n";
const std::string ensemble =
    "dataDir=/data\nserver.1=10.0.0.1:2888:3888;10.1.0.1:2181\n"
    "server.2=[fd00::2]:2888:3888:participant;2182\nserver.3=c:2888:3888|d:2888:3888\n"
    "server.4=10.0.0.4:2888:3888:observer;2181\n";

TEST(ConvertZooKeeper, each_setting_gives_its_key) {
  struct Row {
    std::string text;
    std::string key;
    std::string value;
    Words flags = {};
  };
  const Row rows[] = {
      {plain, "ports.zookeeper", "2181"},
      {plain, "addresses.zookeeper", "0.0.0.0"},
      {plain + "clientPortAddress=10.0.0.1", "addresses.zookeeper", "10.0.0.1"},
      {plain + "clientPortAddress=zk1.example", "addresses.zookeeper", "127.0.0.1"},
      {plain, "zookeeper.min_session_timeout", "6s"},
      {plain + "tickTime=2000", "zookeeper.max_session_timeout", "40s"},
      {plain + "tickTime=100", "zookeeper.min_session_timeout", "1s"},
      {plain + "maxSessionTimeout=90000", "zookeeper.max_session_timeout", "1m30s"},
      {plain + "tickTime=1000\nminSessionTimeout=-1", "zookeeper.min_session_timeout", "2s"},
      {plain + "maxClientCnxns=0", "zookeeper.max_conns_per_client", "0"},
      {plain, "zookeeper.max_request_bytes", "10485760", {"-Xmx1g", "-Djute.maxbuffer=0xa00000"}},
      {plain + "jute.maxbuffer=2000000", "zookeeper.max_request_bytes", "2000000"},
      {plain + "jute.maxbuffer=2000", "zookeeper.max_request_bytes", "unset"},
      {secure, "ports.zookeeper_tls", "2281"},
      {secure, "ports.zookeeper", "unset"},
      {secure, "tls.zookeeper.key_file", "/k.pem"},
      {secure, "tls.zookeeper.verify_incoming", "true"},
      {secure + "ssl.keyStore.password=p", "tls.zookeeper.key_file", "/k.pem.key.pem"},
      {secure + "ssl.trustStore.type=JKS", "tls.zookeeper.ca_file", "/t.pem.ca.pem"},
      {secure + "ssl.clientAuth=NONE", "tls.zookeeper.verify_incoming", "false"},
      {secure + "ssl.clientAuth=want", "tls.zookeeper.verify_incoming", "false"},
      {secure + "ssl.enabledProtocols=TLSv1.3", "tls.zookeeper.tls_min_version", "TLSv1_3"},
      {secure + "ssl.ciphersuites=TLS_RSA_WITH_AES_256_GCM_SHA384",
       "tls.zookeeper.tls_cipher_suites", "TLS_RSA_WITH_AES_256_GCM_SHA384"},
      {plain + secure + "clientPortAddress=127.0.0.1", "ports.zookeeper", "unset"},
      {plain + secure + "secureClientPortAddress=10.0.0.1", "addresses.zookeeper", "10.0.0.1"},
      {plain + "skipACL=yes", "zookeeper.skip_acl", "true"},
      {plain + "skipACL=true", "zookeeper.skip_acl", "unset"},
      {plain + "zookeeper.skipACL=yes", "zookeeper.skip_acl", "unset"},
      {plain, "zookeeper.skip_acl", "unset", {"-DskipACL=yes"}},
      {plain, "zookeeper.skip_acl", "true", {"-Dzookeeper.skipACL=yes"}},
      {plain + "skipACL=no", "zookeeper.skip_acl", "unset", {"-Dzookeeper.skipACL=yes"}},
      {plain + "DigestAuthenticationProvider.digestAlg=sha-256", "zookeeper.digest_algorithm",
       "SHA-256"},
      {plain + "DigestAuthenticationProvider.digestAlg=MD5", "zookeeper.digest_algorithm", "unset"},
      {plain + "superUser.1=ann\nX509AuthenticationProvider.superUser=CN=root",
       "zookeeper.super_users",
       R"(["digest:super:D/InIHSb7yEEbrWz8b9l71RjZJU=", "sasl:ann", "x509:CN=root"])",
       {"-Dzookeeper.DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU="}},
  };
  for (const auto& [text, key, value, flags] : rows) {
    SCOPED_TRACE(text);
    const Conversion conversion = accepted(from_zoo_cfg(text, flags));
    EXPECT_EQ(value_at(conversion.port, key), value);
    EXPECT_FALSE(is_more_open(conversion, false));
  }
}

TEST(ConvertZooKeeper, myid_chooses_the_line_of_this_server) {
  const auto server = [](const std::string& id) {
    return accepted(from_zoo_cfg("dataDir=/data\ndynamicConfigFile=/elsewhere/zoo.cfg.dynamic", {},
                                 {{"/data/myid", id}, {"zoo.cfg.dynamic", ensemble}}));
  };
  EXPECT_EQ(value_at(server("1\r\n").port, "addresses.zookeeper"), "10.1.0.1");
  EXPECT_EQ(value_at(server("1").cluster, "bootstrap_expect"), "3");
  EXPECT_EQ(value_at(server("1").cluster, "retry_join"), R"(["10.0.0.1", "fd00::2", "c"])");
  EXPECT_EQ(value_at(server("2").port, "ports.zookeeper"), "2182");
  EXPECT_EQ(value_at(server("4").cluster, "read_replica"), "true");
  EXPECT_EQ(value_at(server("4").cluster, "bootstrap_expect"), "unset");
}

TEST(ConvertZooKeeper, passwords_are_in_neither_output) {
  const Conversion conversion = accepted(from_zoo_cfg(
      plain + secure + "ssl.keyStore.password=hush0\nssl.quorum.keyStore.password=hush1",
      {"-Dzookeeper.SASLAuthenticationProvider.superPassword=hush2"},
      {{"jaas.conf", R"(Server { a.DigestLoginModule required
                        user_kafka="hush\"3" user_super=hush4 user_b="hush5${x}"; };
                      Client { a.DigestLoginModule required user_c="hush6"; };)"}}));
  const std::map<std::string, std::string> expected{{"kafka", "hush\"3"}, {"super", "hush2"}};
  EXPECT_EQ(conversion.passwords, expected);
  EXPECT_FALSE(configuration_text(conversion, "zookeeper", true).contains("hush"));
  EXPECT_FALSE(reports(conversion, "hush"));
  EXPECT_TRUE(reports(conversion, "-set-users"));
  EXPECT_EQ(conversion.users_left_out.size(), 1);
  EXPECT_TRUE(reports(conversion, "user_b\n      this user is left out"));
  EXPECT_EQ(value_at(conversion.port, "zookeeper.super_users"), R"(["sasl:super"])");
  EXPECT_TRUE(is_more_open(conversion, false));
}

TEST(ConvertZooKeeper, kerberos_comes_from_the_section_that_the_properties_name) {
  const Conversion conversion = accepted(from_zoo_cfg(
      plain + "kerberos.removeHostFromPrincipal=true",
      {"-Djava.security.auth.login.config=/j", "-Dzookeeper.sasl.serverconfig=Zk"},
      {{"/j", R"(Zk { com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true
                      keyTab="/zk.keytab" principal="zookeeper/a@EXAMPLE.COM"; };)"}}));
  EXPECT_EQ(value_at(conversion.port, "zookeeper.kerberos.keytab"), "/zk.keytab");
  EXPECT_EQ(value_at(conversion.port, "zookeeper.kerberos.principal"), "zookeeper/a@EXAMPLE.COM");
  EXPECT_EQ(value_at(conversion.port, "zookeeper.kerberos.remove_host"), "true");
  EXPECT_EQ(value_at(conversion.port, "zookeeper.kerberos.remove_realm"), "false");
}

TEST(ConvertZooKeeper, a_java_keystore_gets_its_commands) {
  const Conversion conversion = accepted(from_zoo_cfg(secure + "ssl.keyStore.location=/my k.jks"));
  EXPECT_TRUE(reports(conversion, "keytool -importkeystore -srckeystore '/my k.jks' "));
  EXPECT_TRUE(reports(conversion, "-out '/my k.jks.key.pem'"));
}

TEST(ConvertZooKeeper, bad_settings_are_errors) {
  const std::pair<std::string, std::string> rows[] = {
      {"", "zoo.cfg: there is neither clientPort"},
      {"clientPort=2181 # main", "zoo.cfg:1: clientPort: \"2181 # main\" is not a number: a comm"},
      {"clientPort=70000", "is not a port"},
      {plain + "minSessionTimeout=90000", "exceeds maxSessionTimeout"},
      {plain + "server.1=a:2888", "zoo.cfg:3: server.1: \"a:2888\" must be HOST:PORT:PORT"},
      {plain + "dynamicConfigFile=/gone", "/gone: no such file"},
      {plain + "DigestAuthenticationProvider.superDigest=super:hush", "expected USER:HASH"},
      {ensemble, "-myid"},
      {"secureClientPort=2281", "needs ssl.keyStore.location"},
      {"secureClientPort=2281\nssl.keyStore.location=k.pem", "ssl.trustStore.location"},
      {secure + "ssl.clientAuth=yes", "must be need, want or none"},
  };
  for (const auto& [text, error] : rows)
    EXPECT_PRED_FORMAT2(testing::IsSubstring, error, error_of(from_zoo_cfg(text)));
  EXPECT_EQ(error_of(from_zoo_cfg(plain, {}, {{"jaas.conf", "Client { A required; };"}})),
            "jaas.conf: there is no section Server");
}

}  // namespace
}  // namespace conclave::cli::convert::zookeeper_test
