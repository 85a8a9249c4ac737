#include "cli/agent/config/key_tables.h"

/// Who this agent is and what it does: one entry per key, in the order of the paths.

namespace conclave::cli {
namespace {

using enum KeyClass;
using enum KeyType;

constexpr std::string_view own_version = "the version is fixed when Conclave is built";
constexpr std::string_view no_experiments = "there are no experimental features";
constexpr std::string_view no_segments = "there are no network segments";

constexpr KeyEntry identity_entries[] = {
    {"auto_reload_config", boolean, implemented, "false",
     "reload the configuration when its files change"},
    {"bootstrap", boolean, implemented, "false", "bootstrap a new cluster with only this server"},
    {"bootstrap_expect", integer, implemented, "0",
     "number of servers to wait for before bootstrapping a new cluster; 1 is the same as "
     "bootstrap"},
    {"build_date", text, later, "", "overrides the build date", own_version},
    {"data_dir", text, implemented, "",
     "directory for all persistent data; required, except with -dev"},
    {"datacenter", text, implemented, "\"dc1\"", "name of the datacenter"},
    {"disable_host_node_id", boolean, moot, "true",
     "node IDs are random, not derived from the host"},
    {"experiments", any, later, "", "experimental features to enable", no_experiments},
    {"license_path", text, later, "", "path of the licence file", enterprise},
    {"locality.region", text, later, "", "region of this agent", no_mesh},
    {"locality.zone", text, later, "", "zone of this agent", no_mesh},
    {"node_id", text, implemented, "",
     "UUID of this node; by default a random one, stored in the data directory"},
    {"node_meta", text_map, implemented, "", "metadata of the node, up to 64 pairs"},
    {"node_name", text, implemented, "", "name of this node; by default the host name"},
    {"non_voting_server", boolean, implemented, "false", "deprecated alias of read_replica"},
    {"partition", text, later, "", "admin partition of this agent", enterprise},
    {"pid_file", text, implemented, "", "file for the process ID"},
    {"primary_datacenter", text, implemented, "",
     "datacenter that owns policies, roles and global tokens; by default this one"},
    {"read_replica", boolean, implemented, "false", "run as a server that never votes"},
    {"reporting.license.enabled", boolean, later, "true", "report licence usage", enterprise},
    {"revision", text, later, "", "overrides the build revision", own_version},
    {"segment", text, later, "", "network segment to join", no_segments},
    {"segment_limit", integer, later, "", "maximum number of network segments", no_segments},
    {"segment_name_limit", integer, later, "", "maximum length of a network segment name",
     no_segments},
    {"segments", any, later, "", "network segments of a server", no_segments},
    {"server", boolean, implemented, "false",
     "run as a server, which stores a replica of the cluster state"},
    {"version", text, later, "", "overrides the build version", own_version},
    {"version_metadata", text, later, "", "overrides the build version", own_version},
    {"version_prerelease", text, later, "", "overrides the build version", own_version},
};

}  // namespace

std::span<const KeyEntry> identity_keys() { return identity_entries; }

}  // namespace conclave::cli
