// The settings of ZooKeeper 3.4 to 3.9, by their keys in zoo.cfg.

#include "cli/convert/rules.h"

namespace conclave::cli::convert {
namespace {

constexpr Rule zookeeper_table[] = {
    {"clientPort secureClientPort", Fate::carried, "`ports.zookeeper`, `ports.zookeeper_tls`"},
    {"clientPortAddress secureClientPortAddress", Fate::carried, "`addresses.zookeeper`"},
    {"tickTime minSessionTimeout maxSessionTimeout", Fate::carried,
     "`zookeeper.min_session_timeout`, `zookeeper.max_session_timeout`"},
    {"maxClientCnxns", Fate::carried, "`zookeeper.max_conns_per_client`"},
    {"jute.maxbuffer", Fate::carried, "`zookeeper.max_request_bytes`"},
    {"ssl.keyStore.location ssl.keyStore.type ssl.keyStore.password ssl.keyStore.passwordPath",
     Fate::carried, "`tls.zookeeper.cert_file`, `tls.zookeeper.key_file`"},
    {"ssl.trustStore.location ssl.trustStore.type ssl.trustStore.password "
     "ssl.trustStore.passwordPath",
     Fate::carried, "`tls.zookeeper.ca_file`"},
    {"ssl.clientAuth", Fate::carried, "`tls.zookeeper.verify_incoming`"},
    {"ssl.protocol ssl.enabledProtocols", Fate::carried, "`tls.zookeeper.tls_min_version`"},
    {"ssl.ciphersuites", Fate::carried, "`tls.zookeeper.tls_cipher_suites`"},
    {"superUser superUser.* DigestAuthenticationProvider.superDigest "
     "X509AuthenticationProvider.superUser SASLAuthenticationProvider.superPassword",
     Fate::carried, "`zookeeper.super_users`"},
    {"skipACL", Fate::carried, "`zookeeper.skip_acl`"},
    {"DigestAuthenticationProvider.digestAlg", Fate::carried, "`zookeeper.digest_algorithm`"},
    {"kerberos.removeHostFromPrincipal kerberos.removeRealmFromPrincipal", Fate::carried,
     "`zookeeper.kerberos.remove_host`, `zookeeper.kerberos.remove_realm`"},
    {"dynamicConfigFile java.security.auth.login.config sasl.serverconfig", Fate::carried,
     "the file, or that section of the JAAS file, is read"},

    {"server.*", Fate::cluster, "`bootstrap_expect`, `retry_join`, `bind_addr`"},
    {"peerType", Fate::cluster, "`read_replica`"},
    {"dataDir", Fate::cluster, "`data_dir`, which is a new directory"},

    {"sessionRequireClientSASLAuth enforce.auth.enabled", Fate::opens,
     "clients without credentials get in: turn on access control with `conclave cluster secure`"},
    {"4lw.commands.whitelist", Fate::opens,
     "all four-letter words are answered, unless access control is on", "*"},
    {"ssl.crl ssl.ocsp", Fate::opens,
     "revoked certificates are accepted: trust a new CA, and issue new ones"},
    {"ssl.clientHostnameVerification ssl.authProvider ssl.context.supplier.class", Fate::opens,
     "every certificate of the CA is accepted, from any address", "false x509"},
    {"DigestAuthenticationProvider.enabled", Fate::opens, "the scheme `digest` is always on",
     "true"},
    {"security.auth_to_local", Fate::opens,
     "these rules are not applied, so a principal may get another name", "DEFAULT"},

    {"sslQuorum ssl.quorum.* quorum.auth.*", Fate::peers,
     "run `conclave cluster secure`, which gives the servers TLS among themselves"},

    {"authProvider.*", Fate::differs,
     "there are only the schemes `world`, `auth`, `digest`, `ip`, `sasl` and `x509`",
     "org.apache.zookeeper.server.auth.SASLAuthenticationProvider "
     "org.apache.zookeeper.server.auth.X509AuthenticationProvider "
     "org.apache.zookeeper.server.auth.IPAuthenticationProvider "
     "org.apache.zookeeper.server.auth.DigestAuthenticationProvider"},
    {"letAnySaslUserDoX", Fate::differs, "an ACL for that name admits only that user"},
    {"allowSaslFailedClients", Fate::differs, "a failed SASL login ends the connection"},
    {"client.portUnification", Fate::differs, "TLS has a port of its own"},
    {"dataLogDir", Fate::differs, "the log is in `data_dir`"},
    {"initLimit syncLimit", Fate::unneeded, "`performance.raft_multiplier` scales Raft's timeouts"},
    {"maxCnxns", Fate::differs, "connections are limited only per address", "0"},
    {"enforceQuota", Fate::differs, "use `storage.zookeeper_quotas`"},
    {"reconfigEnabled", Fate::differs, "`reconfig` is refused; servers join by `retry_join`"},
    {"group.* weight.* oraclePath", Fate::differs, "every voter has one vote"},
    {"readonlymode.enabled", Fate::differs, "a server without a quorum serves no client"},
    {"forceSync", Fate::differs, "writes are always synced", "yes"},
    {"admin.*", Fate::differs, "there is no admin server: use the HTTP API and the web interface"},
    {"metricsProvider.*", Fate::differs, "use `ports.metrics`; the metrics have other names"},
    {"audit.*", Fate::differs, "use `audit`"},

    {"requireClientAuthScheme", Fate::unneeded, "Apache's ZooKeeper ignores it"},
    {"extendedTypesEnabled emulate353TTLNodes", Fate::unneeded, "TTL nodes are always enabled"},
    {"version standaloneEnabled electionAlg electionPortBindRetry quorumListenOnAllIPs "
     "portUnification sslQuorumReloadCertFiles leaderServes cnxTimeout quorumCnxnTimeoutMs "
     "tcpKeepAlive syncEnabled connectToLearnerMasterLimit quorum.cnxn.* multiAddress.* "
     "observer* leader* learner.* follower.* fastleader.* forward_learner_* ensembleAuthName",
     Fate::unneeded, "Conclave has its own membership and its own protocol between servers"},
    {"autopurge.* snap* preAllocSize txnLogSizeLimitInKb commitLogCount fsync.* flushDelay "
     "maxBatchSize maxWriteQueuePollTime datadir.autocreate db.autocreate digest.enabled "
     "serializeLastProcessedZxid.enabled closeSessionTxn.enabled forceSnapshotSync",
     Fate::unneeded, "Conclave has its own storage"},
    {"serverCnxnFactory globalOutstandingLimit clientPortListenBacklog clientTcpKeepAlive "
     "localSessions* commitProcessor.* nio.* netty.* connection_throttle_* request_* "
     "throttled_op_wait_time largeRequest* maxResponseCacheSize maxGetChildrenResponseCacheSize "
     "watch* maxInProcessingDeadWatchers bitHashCacheSize intBufferStartingSizeBytes pathStats.* "
     "messageTracker.* jvm.pause.* jmx.* log.* root.logger fips-mode enableEagerACLCheck "
     "enforce.auth.schemes jaasLoginRenew kinit kerberos.canonicalizeHostNames client.certReload "
     "ssl.hostnameVerification ssl.handshakeDetectionTimeoutMillis ssl.sslProvider",
     Fate::unneeded, "it tunes ZooKeeper's own implementation"},
};

}  // namespace

std::span<const Rule> zookeeper_rules() { return zookeeper_table; }

}  // namespace conclave::cli::convert
