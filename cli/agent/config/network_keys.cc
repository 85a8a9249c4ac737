#include "cli/agent/config/key_tables.h"

/// Addresses and ports: one entry per key, in the order of the paths.

namespace conclave::cli {
namespace {

using enum KeyClass;
using enum KeyType;

constexpr std::string_view use_advertise = "use advertise_addr";

constexpr KeyEntry network_entries[] = {
    {"addresses.dns", text, implemented, "", "IP addresses for DNS; by default client_addr"},
    {"addresses.etcd", text, implemented, "",
     "addresses for the etcd API: IP addresses or unix:///path; by default client_addr"},
    {"addresses.grpc", text, later, "", "addresses for gRPC", no_grpc},
    {"addresses.grpc_tls", text, later, "", "addresses for gRPC over TLS", no_grpc},
    {"addresses.http", text, implemented, "",
     "addresses for HTTP: IP addresses or unix:///path; by default client_addr"},
    {"addresses.https", text, implemented, "",
     "addresses for HTTPS: IP addresses or unix:///path; by default client_addr"},
    {"addresses.socket", text, implemented, "",
     "path of a UNIX socket for HTTP, in addition to addresses.http"},
    {"addresses.zookeeper", text, implemented, "",
     "IP addresses for ZooKeeper's protocol; by default client_addr"},
    {"advertise_addr", text, implemented, "",
     "IP address to advertise to other nodes; by default derived from bind_addr"},
    {"advertise_addr_ipv4", text, implemented, "",
     "alias of advertise_addr; ignored if advertise_addr is set"},
    {"advertise_addr_ipv6", text, later, "", "IPv6 address to advertise to other nodes",
     use_advertise},
    {"advertise_addr_wan", text, implemented, "",
     "IP address to advertise to other datacenters; by default advertise_addr"},
    {"advertise_addr_wan_ipv4", text, implemented, "", "alias of advertise_addr_wan"},
    {"advertise_addr_wan_ipv6", text, implemented, "",
     "alias of advertise_addr_wan; ignored if another one is set"},
    {"bind_addr", text, implemented, "\"0.0.0.0\"", "IP address for RPC between nodes"},
    {"client_addr", text, implemented, "\"127.0.0.1\"",
     "IP addresses for HTTP and DNS, separated by spaces"},
    {"ports.dns", integer, implemented, "8600",
     "port for DNS over UDP and TCP; -1 or 0 turns it off"},
    {"ports.etcd", integer, implemented, "-1",
     "port for the etcd API on a server, usually 2379; -1 or 0 turns it off"},
    {"ports.expose_max_port", integer, later, "21755", "highest port for exposed checks", no_mesh},
    {"ports.expose_min_port", integer, later, "21500", "lowest port for exposed checks", no_mesh},
    {"ports.grpc", integer, later, "-1", "port for gRPC", no_grpc},
    {"ports.grpc_tls", integer, later, "8503", "port for gRPC over TLS", no_grpc},
    {"ports.http", integer, implemented, "8500", "port for HTTP; -1 or 0 turns it off"},
    {"ports.https", integer, implemented, "-1",
     "port for HTTPS, usually 8501; -1 or 0 turns it off"},
    {"ports.proxy_max_port", integer, later, "20255", "highest port for proxies", no_mesh},
    {"ports.proxy_min_port", integer, later, "20000", "lowest port for proxies", no_mesh},
    {"ports.serf_lan", integer, implemented, "8301",
     "second port for RPC between nodes, which Consul uses for gossip"},
    {"ports.serf_wan", integer, implemented, "8302",
     "TCP port of a server that accepts only links from other datacenters; -1 turns it off"},
    {"ports.server", integer, implemented, "8300", "port for RPC between nodes"},
    {"ports.sidecar_max_port", integer, later, "21255", "highest port for sidecars", no_mesh},
    {"ports.sidecar_min_port", integer, later, "21000", "lowest port for sidecars", no_mesh},
    {"ports.zookeeper", integer, implemented, "-1",
     "port for ZooKeeper's protocol on a server, usually 2181; -1 or 0 turns it off"},
    {"ports.zookeeper_tls", integer, implemented, "-1",
     "port for ZooKeeper's protocol over TLS, usually 2281; -1 or 0 turns it off"},
    {"serf_lan", text, implemented, "", "IP address for the serf_lan port; by default bind_addr"},
    {"serf_wan", text, implemented, "", "IP address for the serf_wan port; by default bind_addr"},
    {"tagged_addresses", text_map, implemented, "", "additional addresses of the node, by name"},
    {"translate_wan_addrs", boolean, implemented, "false",
     "return WAN addresses in results from other datacenters"},
    {"unix_sockets.group", text, implemented, "", "group of the socket file, by name or number"},
    {"unix_sockets.mode", text, implemented, "",
     "mode of the socket file in octal, such as \"0660\""},
    {"unix_sockets.user", text, implemented, "", "owner of the socket file, by name or number"},
};

}  // namespace

std::span<const KeyEntry> network_keys() { return network_entries; }

}  // namespace conclave::cli
