#include "cli/agent/config/key_tables.h"

/// The state: Raft, storage, limits of requests: one entry per key, in the order of the paths.

namespace conclave::cli {
namespace {

using enum KeyClass;
using enum KeyType;

constexpr std::string_view other_rate_limit = "use limits.request_limits on servers";
constexpr std::string_view own_timeouts = "timeouts between nodes are fixed";
constexpr std::string_view own_storage = "Conclave manages its log, snapshots and elections itself";

constexpr KeyEntry server_entries[] = {
    {"consul", any, later, "", "internal timing, for tests", fixed_timing},
    {"default_query_time", duration, implemented, "\"5m\"",
     "default timeout of a blocking query without `wait`"},
    {"disable_http_unprintable_char_filter", boolean, implemented, "false",
     "allow unprintable characters in paths"},
    {"discovery_max_stale", duration, implemented, "",
     "let any server answer catalog and health queries that set no consistency mode, unless its "
     "data is staler than this"},
    {"http_config.allow_write_http_from", text_list, implemented, "",
     "networks (CIDR) that may send requests other than GET; by default all"},
    {"http_config.block_endpoints", text_list, implemented, "",
     "path prefixes that are refused with 403"},
    {"http_config.host_names", text_list, implemented, "",
     "Conclave only: domains that browsers may use to reach this agent, besides its addresses, "
     "`domain`, its node name, and names that cannot be registered publicly. Other clients may use "
     "any name"},
    {"http_config.idle_timeout", duration, moot, "\"2m\"", "Conclave has its own timeouts"},
    {"http_config.max_header_bytes", integer, implemented, "0",
     "maximum size of request headers in bytes; 0: 64 KiB"},
    {"http_config.read_header_timeout", duration, moot, "\"10s\"", "Conclave has its own timeouts"},
    {"http_config.read_timeout", duration, moot, "\"15m\"", "Conclave has its own timeouts"},
    {"http_config.response_headers", text_map, implemented, "", "headers to add to every response"},
    {"http_config.use_cache", boolean, moot, "true",
     "serve ?cached requests from a cache; servers treat them like any other read"},
    {"http_config.write_timeout", duration, moot, "\"15m\"", "Conclave has its own timeouts"},
    {"limits.http_max_conns_per_client", integer, implemented, "200",
     "maximum number of connections from one IP address; further ones are refused with 429. 0: no "
     "limit"},
    {"limits.https_handshake_timeout", duration, implemented, "\"5s\"",
     "how long a client may take for the TLS handshake. Changes need a restart"},
    {"limits.kv_max_value_size", integer, implemented, "524288",
     "maximum size of a value in bytes"},
    {"limits.request_limits", any, implemented, "",
     "limits on [requests per second](#request-limits)"},
    {"limits.rpc_client_timeout", any, later, "\"60s\"", "how long an agent waits for a response",
     own_timeouts},
    {"limits.rpc_handshake_timeout", any, later, "\"5s\"", "timeout for handshakes between nodes",
     own_timeouts},
    {"limits.rpc_max_burst", any, later, "1000", "burst limit for an agent's RPC requests",
     other_rate_limit},
    {"limits.rpc_max_conns_per_client", integer, implemented, "256",
     "maximum number of connections between nodes from one IP address, such as that of a NAT; "
     "further ones are closed. 0: no limit. Changes need a restart"},
    {"limits.rpc_rate", any, later, "-1", "rate limit for an agent's RPC requests",
     other_rate_limit},
    {"limits.txn_max_req_len", integer, implemented, "524288",
     "maximum size of a transaction in bytes; by default kv_max_value_size"},
    {"max_query_time", duration, implemented, "\"10m\"",
     "maximum time that a blocking query may block"},
    {"performance.enable_xds_load_balancing", boolean, moot, "true", "there is no service mesh"},
    {"performance.front_threads", integer, implemented, "0",
     "Conclave only: number of additional threads for HTTP"},
    {"performance.grpc_keepalive_interval", integer, later, "30",
     "interval between gRPC keepalive pings, in seconds", no_grpc},
    {"performance.grpc_keepalive_timeout", integer, later, "20",
     "timeout for gRPC keepalive pings, in seconds", no_grpc},
    {"performance.leave_drain_time", duration, implemented, "\"3s\"",
     "how long a stopping node waits for in-flight requests; blocking queries are cut at once"},
    {"performance.node_lease_ttl", duration, implemented, "\"13s\"",
     "Conclave only: a node is marked critical after this long without contact. Set the same value "
     "on servers and agents"},
    {"performance.raft_multiplier", integer, implemented, "2",
     "scaling factor for Raft timeouts, 1 to 10; 1 in dev mode"},
    {"performance.rebalance_interval", duration, implemented, "\"2m\"",
     "Conclave only: how often an agent switches to another server, plus up to 50% jitter"},
    {"performance.rpc_hold_timeout", duration, implemented, "\"7s\"",
     "how long a request waits for a leader"},
    {"raft_logstore.backend", text, later, "", "Raft log storage backend", own_storage},
    {"raft_logstore.boltdb.no_freelist_sync", boolean, later, "false",
     "option for a Raft log storage backend", own_storage},
    {"raft_logstore.disable_log_cache", boolean, later, "false", "disable the Raft log cache",
     own_storage},
    {"raft_logstore.verification.enabled", boolean, later, "false", "verify Raft log checksums",
     own_storage},
    {"raft_logstore.verification.interval", duration, later, "\"60s\"",
     "interval between Raft log verifications", own_storage},
    {"raft_logstore.wal.segment_size_mb", integer, later, "64", "size of a Raft log segment",
     own_storage},
    {"raft_prevote_disabled", boolean, later, "false", "disable the pre-vote phase of elections",
     own_storage},
    {"raft_protocol", integer, moot, "3", "version of the Raft protocol"},
    {"raft_snapshot_interval", duration, later, "\"30s\"",
     "how often the server checks whether to take a snapshot", own_storage},
    {"raft_snapshot_threshold", integer, later, "16384", "number of log entries between snapshots",
     own_storage},
    {"raft_trailing_logs", integer, later, "10240", "number of log entries kept after a snapshot",
     own_storage},
    {"rpc.enable_streaming", boolean, moot, "true",
     "blocking queries do not need a streaming backend"},
    {"session_ttl_min", duration, implemented, "\"10s\"", "minimum TTL of a session"},
    {"snapshot_agent", any, later, "", "settings of Consul's snapshot agent",
     "use the backup block"},
    // This key and the log's keys list no default. Release 0.3.0 lacks them, so `doctor` would
    // report a default as a difference between servers during an upgrade.
    {"storage.checkpoint_interval", duration, implemented, "",
     "Conclave only: begin a checkpoint of the state at most this long after a write; at least "
     "100ms. A server never waits longer than a minute"},
    {"storage.free_space_min_bytes", integer, implemented, "67108864",
     "Conclave only: refuse writes when free disk space falls below this many bytes"},
    {"storage.key_quotas", any, implemented, "",
     "Conclave only: [quotas on keys and bytes](#quotas-of-keys) per prefix"},
    {"storage.log_retention_bytes", integer, implemented, "",
     "Conclave only: how much of the Raft log before a checkpoint is kept for slow followers, up "
     "to 8,192 entries; 1 MiB to 1 GiB, 16 MiB if unset"},
    {"storage.log_segment_bytes", integer, implemented, "",
     "Conclave only: size of a Raft log segment; 1 MiB to 64 MiB, 64 MiB if unset"},
    {"storage.quota_bytes", integer, implemented, "0",
     "Conclave only: refuse writes that add data when the state exceeds this many bytes; at least "
     "64 MiB, or 0: no limit"},
    {"storage.sync", text, implemented, "\"checkpoint\"",
     "Conclave only: with \"full\", also sync the state to disk after every batch"},
    {"storage.token_quotas", any, implemented, "",
     "Conclave only: [quotas on keys and bytes](#quotas-of-keys) per token, for the keys that it "
     "may write"},
    {"use_streaming_backend", boolean, moot, "true",
     "blocking queries do not need a streaming backend"},
};

}  // namespace

std::span<const KeyEntry> server_keys() { return server_entries; }

}  // namespace conclave::cli
