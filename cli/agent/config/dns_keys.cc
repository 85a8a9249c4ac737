#include "cli/agent/config/key_tables.h"

/// DNS: one entry per key, in the order of the paths.

namespace conclave::cli {
namespace {

using enum KeyClass;
using enum KeyType;

constexpr KeyEntry dns_entries[] = {
    {"alt_domain", text, implemented, "", "alternative DNS domain that serves the same records"},
    {"dns_config.a_record_limit", integer, implemented, "0",
     "maximum number of address records in an answer; 0: unlimited"},
    {"dns_config.allow_stale", boolean, implemented, "true",
     "allow stale reads from any server, not only the leader"},
    {"dns_config.cache_max_age", duration, moot, "\"0s\"",
     "maximum age of cached answers, which Conclave keeps up to date"},
    {"dns_config.datacenter_failover", boolean, implemented, "false",
     "answer for a service without instances with those of the nearest datacenter that has any"},
    {"dns_config.disable_compression", boolean, implemented, "false", "do not compress names"},
    {"dns_config.enable_additional_node_meta_txt", boolean, implemented, "true",
     "add TXT records with the node's metadata"},
    {"dns_config.enable_truncate", boolean, implemented, "false",
     "set the TC (truncated) bit if records were omitted"},
    {"dns_config.max_stale", duration, implemented, "\"87600h\"",
     "maximum age of the data in an answer"},
    {"dns_config.node_meta_txt", boolean, implemented, "true",
     "add TXT records with the node's metadata"},
    {"dns_config.node_ttl", duration, implemented, "\"0s\"", "TTL of node records"},
    {"dns_config.only_passing", boolean, implemented, "false",
     "omit instances whose checks are in the warning state"},
    {"dns_config.prefer_namespace", any, moot, "", "how names with namespaces are interpreted"},
    {"dns_config.recursor_strategy", text, implemented, "\"sequential\"",
     "order in which recursors are tried: sequential or random"},
    {"dns_config.recursor_timeout", duration, implemented, "\"2s\"",
     "timeout for queries to a recursor"},
    {"dns_config.service_ttl", text_map, implemented, "",
     "TTL of service records, by service name"},
    {"dns_config.soa.expire", integer, implemented, "86400", "expiry time in the SOA record"},
    {"dns_config.soa.min_ttl", integer, implemented, "0", "minimum TTL in the SOA record"},
    {"dns_config.soa.refresh", integer, implemented, "3600", "refresh time in the SOA record"},
    {"dns_config.soa.retry", integer, implemented, "600", "retry time in the SOA record"},
    {"dns_config.udp_answer_limit", integer, implemented, "3",
     "maximum number of records in an answer over UDP without EDNS; at most 8"},
    {"dns_config.udp_rate_limit", integer, implemented, "1000",
     "Conclave only: UDP responses per second to each public network (/24, IPv6 /56); beyond that, "
     "clients are told to retry over TCP. 0: no limit"},
    {"dns_config.use_cache", boolean, moot, "false",
     "answer from the agent's cache, which Conclave keeps up to date"},
    {"domain", text, implemented, "\"consul.\"", "DNS domain"},
    {"recursors", text_list, implemented, "",
     "DNS servers for other domains: IP addresses with or without a port"},
};

}  // namespace

std::span<const KeyEntry> dns_keys() { return dns_entries; }

}  // namespace conclave::cli
