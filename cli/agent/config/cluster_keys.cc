#include "cli/agent/config/key_tables.h"

/// Joining, the quorum, encryption: one entry per key, in the order of the paths.

namespace conclave::cli {
namespace {

using enum KeyClass;
using enum KeyType;

constexpr std::string_view no_gossip = "there is no gossip";
constexpr std::string_view no_upgrade_help =
    "it is stored in the autopilot configuration but not used";
constexpr std::string_view no_join_limit = "joining cannot be restricted yet; remove it";
constexpr std::string_view rejoins_by_log =
    "a server can always rejoin, however long it was offline";

constexpr KeyEntry cluster_entries[] = {
    {"advertise_reconnect_timeout", duration, later, "",
     "how long this agent stays in the member list after it fails", no_gossip},
    {"autopilot.cleanup_dead_servers", boolean, implemented, "true",
     "remove failed servers from the quorum if a majority of the others is healthy"},
    {"autopilot.disable_upgrade_migration", boolean, later, "false",
     "do not automatically replace servers with newer-version servers", no_upgrade_help},
    {"autopilot.last_contact_threshold", duration, implemented, "\"200ms\"",
     "a server with no leader contact for longer than this is unhealthy"},
    {"autopilot.max_trailing_logs", integer, implemented, "250",
     "a server that is more than this many log entries behind is unhealthy"},
    {"autopilot.min_quorum", integer, implemented, "0",
     "never remove failed servers if fewer than this would remain"},
    {"autopilot.redundancy_zone_tag", text, implemented, "",
     "node_meta key that contains the zone of a server; each zone gets one voter"},
    {"autopilot.server_stabilization_time", duration, implemented, "\"10s\"",
     "how long a new server must be healthy before it becomes a voter"},
    {"autopilot.upgrade_version_tag", text, later, "",
     "node_meta key that contains the version of a server", no_upgrade_help},
    {"disable_keyring_file", boolean, implemented, "false",
     "do not store the keys in the data directory: after a restart `encrypt` applies again, even "
     "if "
     "`conclave keyring` has changed the keys"},
    {"encrypt", text, implemented, "",
     "encryption key for RPC between nodes: 16, 24 or 32 bytes in base64. Ignored if there is a "
     "keyring in the data directory"},
    {"encrypt_verify_incoming", boolean, moot, "true",
     "unencrypted connections are always refused when `encrypt` is set"},
    {"encrypt_verify_outgoing", boolean, moot, "true",
     "all connections are encrypted when `encrypt` is set"},
    {"gossip_lan", any, later, "", "timing of gossip", no_gossip},
    {"gossip_wan", any, later, "", "timing of gossip between datacenters", no_gossip},
    {"join_token", text, implemented, "",
     "token from `conclave cluster join-token` for joining a secured cluster; used once"},
    {"leave_on_terminate", boolean, implemented, "",
     "leave the cluster on SIGTERM; defaults to true on clients and false on servers"},
    {"primary_gateways", text_list, later, "", "mesh gateways of the primary datacenter", no_mesh},
    {"primary_gateways_interval", duration, later, "\"30s\"",
     "time between attempts to reach the gateways", no_mesh},
    {"protocol", integer, moot, "2", "version of the gossip protocol, which Conclave does not use"},
    {"reconnect_timeout", duration, implemented, "\"72h\"",
     "how long until a failed member is removed; at least 8h"},
    {"reconnect_timeout_wan", duration, later, "\"72h\"",
     "like reconnect_timeout, but for members in other datacenters",
     "each datacenter removes its own servers"},
    {"rejoin_after_leave", boolean, implemented, "false",
     "rejoin the previous cluster at the next start, even after leaving it"},
    {"retry_interval", duration, implemented, "\"30s\"", "time between attempts to join"},
    {"retry_interval_wan", duration, implemented, "\"30s\"",
     "longest time between attempts to join other datacenters"},
    {"retry_join", text_list, implemented, "",
     "addresses to join, or provider=… or exec=… to look them up; retried until one succeeds"},
    {"retry_join_wan", text_list, implemented, "",
     "servers of other datacenters to link to, like retry_join; the default port is 8302"},
    {"retry_max", integer, implemented, "0", "maximum number of join attempts; 0: unlimited"},
    {"retry_max_wan", integer, implemented, "0",
     "maximum number of attempts to join other datacenters; 0: unlimited"},
    {"serf_lan_allowed_cidrs", text_list, refused, "", "networks (CIDR) from which nodes may join",
     no_join_limit},
    {"serf_wan_allowed_cidrs", text_list, refused, "",
     "networks that may join from other datacenters", no_join_limit},
    {"server_rejoin_age_max", duration, later, "\"168h\"",
     "a server that was offline for longer than this refuses to start", rejoins_by_log},
    {"skip_leave_on_interrupt", boolean, implemented, "",
     "do not leave the cluster on SIGINT; defaults to false on clients and true on servers"},
    {"start_join", text_list, implemented, "", "addresses to join; tried only once"},
    {"start_join_wan", text_list, implemented, "", "alias of retry_join_wan"},
};

}  // namespace

std::span<const KeyEntry> cluster_keys() { return cluster_entries; }

}  // namespace conclave::cli
