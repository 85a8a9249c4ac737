#include "tests/unit/cli_convert/converted.h"

namespace conclave::cli::convert::etcd_test {
namespace {

Words with_tls(const Words& more) {
  Words flags{"--listen-client-urls=https://10.0.0.1:2379", "--cert-file=s.crt",
              "--key-file=s.key"};
  flags.insert(flags.end(), more.begin(), more.end());
  return flags;
}

TEST(ConvertEtcd, each_flag_gives_its_key) {
  struct Row {
    Words flags;
    std::string key;
    std::string value;
  };
  const Row rows[] = {
      {{"--name=a"}, "addresses.etcd", "127.0.0.1"},
      {{"--name=a"}, "ports.etcd", "2379"},
      {{"--name=a"}, "etcd.snapshot_format", "etcd"},
      {{"--name=a"}, "etcd.token_ttl", "5m0s"},
      {{"--listen-client-urls", "http://localhost:4001, http://[fd00::1]:4001"},
       "addresses.etcd",
       "127.0.0.1 fd00::1"},
      {{"-listen-client-urls=http://127.0.0.1:1,http://0.0.0.0:1"}, "addresses.etcd", "0.0.0.0"},
      {{"--listen-client-urls=unix:///run/e.sock"}, "addresses.etcd", "unix:///run/e.sock"},
      {{"--advertise-client-urls=http://e1.example:2379"}, "etcd.advertise_url", "unset"},
      {{"--listen-metrics-urls=http://127.0.0.1:2381"}, "ports.etcd_metrics", "2381"},
      {{"--listen-metrics-urls=http://0.0.0.0:2381"}, "addresses.etcd_metrics", "0.0.0.0"},
      {with_tls({"--listen-metrics-urls=https://0.0.0.0:2381"}), "ports.etcd_metrics", "unset"},
      {with_tls({}), "tls.etcd.cert_file", "s.crt"},
      {with_tls({}), "tls.etcd.verify_incoming", "false"},
      {with_tls({"--trusted-ca-file=ca.crt"}), "tls.etcd.verify_incoming", "true"},
      {with_tls({"--client-cert-auth", "--trusted-ca-file=ca.crt"}), "tls.etcd.ca_file", "ca.crt"},
      {with_tls({"--trusted-ca-file=ca.crt", "--client-cert-auth=false"}),
       "tls.etcd.verify_incoming", "true"},
      {with_tls({"--tls-min-version=TLS1.3"}), "tls.etcd.tls_min_version", "TLSv1_3"},
      {with_tls({"--cipher-suites=TLS_AES_128_GCM_SHA256,TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305,X"}),
       "tls.etcd.tls_cipher_suites", "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256"},
      {with_tls({"--cipher-suites=TLS_AES_128_GCM_SHA256"}), "tls.etcd.tls_min_version", "TLSv1_3"},
      {{"--listen-client-urls=https://0.0.0.0:2379", "--auto-tls", "--data-dir=/d"},
       "tls.etcd.key_file",
       "/d/fixtures/client/key.pem"},
      {{"--cert-file=s.crt", "--key-file=s.key"}, "tls.etcd.cert_file", "unset"},
      {{"--max-request-bytes=10485760"}, "etcd.max_request_bytes", "10485760"},
      {{"--max-request-bytes=33554432"}, "etcd.max_request_bytes", "10485760"},
      {{"--max-txn-ops=10000"}, "etcd.max_txn_ops", "10000"},
      {{"--auto-compaction-retention=8"}, "etcd.auto_compaction_retention", "8h"},
      {{"--auto-compaction-retention=30m"}, "etcd.auto_compaction_retention", "30m"},
      {{"--auto-compaction-mode=revision", "--auto-compaction-retention=1000"},
       "etcd.auto_compaction_revisions",
       "1000"},
      {{"--experimental-watch-progress-notify-interval=5s"}, "etcd.progress_notify_interval", "5s"},
      {{"--auth-token-ttl=600"}, "etcd.token_ttl", "10m0s"},
      {{"--auth-token=jwt,priv-key=k,ttl=1h"}, "etcd.token_ttl", "1h0m0s"},
  };
  for (const auto& [flags, key, value] : rows) {
    SCOPED_TRACE(flags.back());
    const Conversion conversion = accepted(from_etcd_flags(flags));
    EXPECT_EQ(value_at(conversion.port, key), value);
    EXPECT_FALSE(is_more_open(conversion, false));
  }
}

TEST(ConvertEtcd, of_plain_and_tls_urls_only_those_with_tls_stay) {
  const Conversion conversion = accepted(from_etcd_flags(with_tls(
      {"--listen-client-urls=http://127.0.0.1:2379,https://10.0.0.1:2379,https://[::1]:9"})));
  EXPECT_EQ(value_at(conversion.port, "addresses.etcd"), "10.0.0.1");
  EXPECT_TRUE(reports(conversion, "http://127.0.0.1:2379 is left out"));
  EXPECT_TRUE(reports(conversion, "https://[::1]:9 is left out"));
}

TEST(ConvertEtcd, the_members_describe_a_cluster_and_stay_comments_by_default) {
  const Conversion conversion = accepted(from_etcd_flags(
      {"--name=a", "--data-dir=/var/lib/etcd", "--log-level=fatal",
       "--quota-backend-bytes=8589934592",
       "--initial-cluster=a=http://10.0.0.1:2380,a=http://10.1.0.1:2380,b=http://b:1,c=http://c:1",
       "--listen-peer-urls=http://0.0.0.0:2380",
       "--initial-advertise-peer-urls=http://10.0.0.1:2380"}));
  const Keys expected{{"bind_addr", R"("0.0.0.0")"},
                      {"bootstrap_expect", "3"},
                      {"data_dir", R"("/var/lib/conclave")"},
                      {"log_level", R"("error")"},
                      {"node_name", R"("a")"},
                      {"retry_join", R"(["10.0.0.1", "b", "c"])"},
                      {"server", "true"},
                      {"storage.keyspace_quotas.etcd.bytes", "8589934592"}};
  EXPECT_EQ(conversion.cluster, expected);
  EXPECT_TRUE(report_text(conversion, true).contains("  advertise_addr\n"));
  EXPECT_EQ(validated({configuration_text(conversion, "etcd", false)})->node_name, "host");
  EXPECT_EQ(validated({configuration_text(conversion, "etcd", true)})->node_name, "a");
}

TEST(ConvertEtcd, a_flag_wins_over_a_variable_and_a_file_over_both) {
  const ReadFile read = reader_of({{"env", "ETCD_MAX_TXN_OPS=2\n"},
                                   {"debian", "DAEMON_ARGS=\"--max-txn-ops 5\"\n"},
                                   {"etcd.yml", "name: a\nmax-txn-ops: 4\n"}});
  const auto operations = [&](EtcdSources sources) {
    sources.variables = etcd_variables([](std::string_view name) {
      return name == "ETCD_MAX_TXN_OPS" ? std::optional<std::string>("1") : std::nullopt;
    });
    return value_at(accepted(convert_etcd(std::move(sources), read)).port, "etcd.max_txn_ops");
  };
  EXPECT_EQ(operations({}), "1");
  EXPECT_EQ(operations({.environment_files = {"env"}}), "2");
  EXPECT_EQ(operations({.environment_files = {"env"}, .flags = {"--max-txn-ops=3"}}), "3");
  EXPECT_EQ(operations({.file = "etcd.yml", .flags = {"--max-txn-ops=3"}}), "4");
  EXPECT_EQ(operations({.flags = {"--config-file", "etcd.yml", "--max-txn-ops=3"}}), "4");
  EXPECT_EQ(operations({.environment_files = {"debian"}}), "5");
}

TEST(ConvertEtcd, a_file_has_its_own_names_and_forms) {
  const Conversion conversion = accepted(from_etcd_file(R"(
listen-client-urls: https://0.0.0.0:2379
discovery:
proxy: off
watch-progress-notify-interval: 5000000000
cipher-suites: [TLS_RSA_WITH_AES_128_GCM_SHA256, TLS_RSA_WITH_AES_256_GCM_SHA384]
client-transport-security:
  cert-file: s.crt
  key-file: s.key
  client-cert-auth: yes
  trusted-ca-file: ca.crt
peer-transport-security:
  cert-file: p.crt
  auto-tls: false
)"));
  EXPECT_EQ(value_at(conversion.port, "tls.etcd.cert_file"), "s.crt");
  EXPECT_EQ(value_at(conversion.port, "tls.etcd.verify_incoming"), "true");
  EXPECT_EQ(value_at(conversion.port, "etcd.progress_notify_interval"), "5s");
  EXPECT_EQ(value_at(conversion.port, "tls.etcd.tls_cipher_suites"),
            "TLS_RSA_WITH_AES_128_GCM_SHA256,TLS_RSA_WITH_AES_256_GCM_SHA384");
  EXPECT_EQ(std::ranges::count(conversion.notes, Fate::founding, &Note::fate), 1);
  EXPECT_EQ(conversion.notes.size(), 2);
  EXPECT_EQ(conversion.notes[0].label, "etcd.yml:13: peer-transport-security.cert-file");
  EXPECT_FALSE(is_more_open(conversion, false));
  EXPECT_TRUE(is_more_open(conversion, true));
}

TEST(ConvertEtcd, a_pod_gives_its_flags_and_variables) {
  const Conversion conversion = accepted(from_etcd_file(R"(
kind: Pod
spec:
  containers:
  - command: [sidecar, --max-txn-ops=1]
  - command:
    - /usr/local/bin/etcd
    - --listen-client-urls=http://127.0.0.1:2379,http://10.0.0.1:2379
    env:
    - {name: ETCD_MAX_TXN_OPS, value: "256"}
)"));
  EXPECT_EQ(value_at(conversion.port, "addresses.etcd"), "127.0.0.1 10.0.0.1");
  EXPECT_EQ(value_at(conversion.port, "etcd.max_txn_ops"), "256");
}

TEST(ConvertEtcd, an_unknown_flag_counts_as_a_restriction) {
  const Conversion conversion = accepted(from_etcd_flags({"--trusted-ca-fiel=ca.crt"}));
  EXPECT_TRUE(is_more_open(conversion, false));
  EXPECT_TRUE(reports(conversion, "did you mean trusted-ca-file"));
}

TEST(ConvertEtcd, bitnamis_root_password_counts_as_a_restriction) {
  for (const std::string name : {"ETCD_ROOT_PASSWORD", "ETCD_ROOT_PASSWORD_FILE"}) {
    const Conversion conversion =
        accepted(convert_etcd({.environment_files = {"env"}},
                              reader_of({{"env", "ETCD_NAME=a\n" + name + "=hunter2\n"}})));
    EXPECT_TRUE(is_more_open(conversion, false)) << name;
    EXPECT_FALSE(reports(conversion, "hunter2")) << name;
  }
}

TEST(ConvertEtcd, bad_flags_are_errors) {
  const std::pair<Words, std::string> rows[] = {
      {{}, "found no setting"},
      {{"etcd"}, "expected a flag of etcd"},
      {{"/usr/bin/etcd", "--name=a"}, "not \"/usr/bin/etcd\""},
      {{"--trusted-ca-file"}, "needs a value"},
      {{"--client-cert-auth", "false"}, "write --client-cert-auth=false"},
      {{"--listen-client-urls=10.0.0.1:2379"}, "must begin with http://"},
      {{"--listen-client-urls=http://10.0.0.1"}, "must end in HOST:PORT"},
      {{"--listen-client-urls=http://etcd:2379"}, "must have IP addresses"},
      {{"--listen-client-urls=https://0.0.0.0:2379"}, "needs both cert-file and key-file"},
      {{"--listen-client-urls=http://$(POD_IP):2379"}, "contains a variable"},
      {with_tls({"--client-cert-auth"}), "all public CAs"},
      {with_tls({"--client-cert-auth=maybe"}), "must be true or false"},
      {{"--max-txn-ops=many"}, "--max-txn-ops: \"many\" is not a number"},
      {{"--auto-compaction-retention=soon"}, "a number of hours"},
      {{"--initial-cluster=a=http://exec=x:2380"}, "must end in HOST:PORT"},
  };
  for (const auto& [flags, error] : rows)
    EXPECT_PRED_FORMAT2(testing::IsSubstring, error, error_of(from_etcd_flags(flags)));
}

TEST(ConvertEtcd, a_damaged_file_is_an_error_with_its_line) {
  const std::pair<std::string, std::string> rows[] = {
      {"", "etcd.yml: the file has no settings"},
      {"name: a\ncipher-suites: [a,\n", "etcd.yml:3: invalid YAML"},
      {"name: a\nlisten-client-urls:http://x:1\n", "etcd.yml:2: "},
      {"name: a\ntrusted-ca-file: ca.crt\n", "etcd.yml:2: trusted-ca-file: etcd ignores"},
      {"a: b\nname:\xc2\xa0x\nc: d\n", "etcd.yml:2: invalid YAML: a no-break space"},
      {"ETCD_NAME=a\n", "-env-file"},
      {"kind: Deployment\n", "etcd.yml:1: expected a Pod"},
      {"name: a\n\x01\x02", "etcd.yml:2: a control character"},
  };
  for (const auto& [text, error] : rows)
    EXPECT_PRED_FORMAT2(testing::IsSubstring, error, error_of(from_etcd_file(text)));
}

}  // namespace
}  // namespace conclave::cli::convert::etcd_test
