// The settings of etcd 3.4 to 3.7, by their flags.

#include "cli/convert/rules.h"

namespace conclave::cli::convert {
namespace {

constexpr Rule etcd_table[] = {
    {"listen-client-urls", Fate::carried, "`ports.etcd`, `addresses.etcd`"},
    {"listen-metrics-urls", Fate::carried, "`ports.etcd_metrics`, `addresses.etcd_metrics`"},
    {"cert-file key-file auto-tls", Fate::carried, "`tls.etcd.cert_file`, `tls.etcd.key_file`"},
    {"trusted-ca-file client-cert-auth", Fate::carried,
     "`tls.etcd.ca_file`, `tls.etcd.verify_incoming`"},
    {"tls-min-version", Fate::carried, "`tls.etcd.tls_min_version`"},
    {"cipher-suites", Fate::carried, "`tls.etcd.tls_cipher_suites`"},
    {"max-request-bytes", Fate::carried, "`etcd.max_request_bytes`"},
    {"max-txn-ops", Fate::carried, "`etcd.max_txn_ops`"},
    {"auto-compaction-mode auto-compaction-retention", Fate::carried,
     "`etcd.auto_compaction_retention` or `etcd.auto_compaction_revisions`"},
    {"watch-progress-notify-interval", Fate::carried, "`etcd.progress_notify_interval`"},
    {"auth-token-ttl", Fate::carried, "`etcd.token_ttl`"},
    {"config-file", Fate::carried, "the file is read"},

    {"name", Fate::cluster, "`node_name`"},
    {"data-dir", Fate::cluster, "`data_dir`, which is a new directory"},
    {"initial-cluster", Fate::cluster, "`bootstrap_expect`, `retry_join`"},
    {"listen-peer-urls initial-advertise-peer-urls", Fate::cluster, "`bind_addr`"},
    {"quota-backend-bytes", Fate::cluster, "`storage.keyspace_quotas`"},
    {"log-level", Fate::cluster, "`log_level`"},

    {"client-crl-file", Fate::opens,
     "revoked certificates are accepted: trust a new CA, and issue new ones"},
    {"client-cert-allowed-hostname client-cert-allowed-cn", Fate::opens,
     "every certificate of the CA is accepted: give clients a CA of their own"},
    {"root-password root-password-file", Fate::opens,
     "Bitnami's image turns authentication on: import the users, or run `etcdctl auth enable`"},

    {"peer-cert-file peer-key-file peer-client-cert-file peer-client-key-file peer-auto-tls "
     "peer-trusted-ca-file peer-client-cert-auth peer-crl-file peer-cert-allowed-cn "
     "peer-cert-allowed-hostname",
     Fate::peers, "run `conclave cluster secure`, which gives the servers TLS among themselves"},

    {"advertise-client-urls", Fate::differs,
     "it would send clients to the old etcd: each server advertises its own address, or its "
     "`etcd.advertise_url`"},
    {"listen-client-http-urls", Fate::differs, "the gateway is on the port of gRPC"},
    {"enable-grpc-gateway", Fate::differs,
     "the gateway is always on, with the same permissions as gRPC", "true"},
    {"cors host-whitelist", Fate::differs, "pages of other web sites cannot call the gateway", "*"},
    {"tls-max-version", Fate::differs, "TLS 1.3 is always offered", "TLS1.3"},
    {"auth-token", Fate::differs,
     "there are no JWTs: every server accepts Conclave's own tokens, and each use extends one",
     "simple"},
    {"enable-v2 enable-v2v3", Fate::differs, "there is no v2 API"},
    {"proxy", Fate::differs, "there is no proxy: give clients the addresses of all servers",
     "off false"},
    {"discovery discovery-srv discovery-srv-name discovery-endpoints", Fate::differs,
     "servers find each other by `retry_join`"},
    {"wal-dir", Fate::differs, "the log is in `data_dir`"},
    {"heartbeat-interval election-timeout", Fate::differs,
     "`performance.raft_multiplier` scales these times", "100 1000"},
    {"force-new-cluster", Fate::differs, "use `conclave operator rebuild`"},
    {"unsafe-no-fsync", Fate::differs, "writes are always synced"},
    {"logger log-outputs log-output log-format log-package-levels debug enable-log-rotation "
     "log-rotation-config-json",
     Fate::differs, "use `log_file`, `log_json`, `log_rotate_bytes` and `enable_syslog`",
     "false zap default stderr stdout"},
    {"enable-pprof", Fate::differs, "use `enable_debug`"},
    {"enable-distributed-tracing", Fate::differs, "there is no tracing"},

    {"initial-corrupt-check corrupt-check-time compact-hash-check-enabled compact-hash-check-time",
     Fate::unneeded, "the servers compare their states every `verification.interval`"},
    {"initial-cluster-state initial-cluster-token initial-election-tick-advance pre-vote "
     "strict-reconfig-check max-learners downgrade-check-time raft-read-timeout "
     "raft-write-timeout peer-skip-client-san-verification",
     Fate::unneeded, "Conclave has its own membership and its own protocol between servers"},
    {"snapshot-count snapshot-catchup-entries snapshot-catch-up-entries max-snapshots max-wals "
     "backend-batch-interval backend-batch-limit backend-bbolt-freelist-type memory-mlock "
     "compaction-batch-limit compaction-sleep-interval bootstrap-defrag-threshold-megabytes "
     "stop-grpc-service-on-defrag enable-lease-checkpoint enable-lease-checkpoint-persist "
     "txn-mode-write-with-shared-buffer",
     Fate::unneeded, "Conclave has its own storage"},
    {"max-concurrent-streams grpc-keepalive-min-time grpc-keepalive-interval "
     "grpc-keepalive-timeout socket-reuse-port socket-reuse-address bcrypt-cost metrics "
     "warning-apply-duration warning-unary-request-duration feature-gates",
     Fate::unneeded, "it tunes etcd's own implementation"},
    {"client-cert-file client-key-file self-signed-cert-validity v2-deprecation "
     "proxy-failure-wait proxy-refresh-interval proxy-dial-timeout proxy-write-timeout "
     "proxy-read-timeout discovery-fallback discovery-proxy discovery-token "
     "discovery-dial-timeout discovery-request-timeout discovery-keepalive-time "
     "discovery-keepalive-timeout discovery-insecure-transport "
     "discovery-insecure-skip-tls-verify discovery-cert discovery-key discovery-cacert "
     "discovery-user discovery-password distributed-tracing-address "
     "distributed-tracing-service-name distributed-tracing-instance-id "
     "distributed-tracing-sampling-rate",
     Fate::unneeded, "it belongs to a part of etcd that Conclave does not have"},
};

}  // namespace

std::span<const Rule> etcd_rules() { return etcd_table; }

}  // namespace conclave::cli::convert
