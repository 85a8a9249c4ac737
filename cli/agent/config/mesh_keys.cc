#include "cli/agent/config/key_tables.h"

/// The service mesh, other products: one entry per key, in the order of the paths.

namespace conclave::cli {
namespace {

using enum KeyClass;
using enum KeyType;

constexpr KeyEntry mesh_entries[] = {
    {"cloud", any, later, "", "connects to HashiCorp's cloud", other_program},
    {"connect.ca_config", any, later, "", "options of the certificate authority", no_mesh},
    {"connect.ca_provider", text, later, "\"consul\"", "kind of certificate authority", no_mesh},
    {"connect.enable_mesh_gateway_wan_federation", boolean, later, "false",
     "reach other datacenters through mesh gateways", no_mesh},
    {"connect.enable_serverless_plugin", boolean, later, "false",
     "serverless functions in the mesh", no_mesh},
    {"connect.enabled", boolean, later, "true", "enable the service mesh", no_mesh},
    {"connect.test_ca_leaf_root_change_spread", any, later, "", "for tests", no_mesh},
    {"default_intention_policy", text, later, "", "what is allowed if no intention applies",
     no_mesh},
    {"enable_central_service_config", boolean, later, "true",
     "default policy if no intention matches", no_mesh},
    {"peering.enabled", boolean, later, "true", "allow peering between clusters", no_mesh},
    {"peering.test_allow_peer_registrations", boolean, later, "false", "for tests", no_mesh},
    {"xds", any, later, "", "configuration of Envoy", no_mesh},
};

}  // namespace

std::span<const KeyEntry> mesh_keys() { return mesh_entries; }

}  // namespace conclave::cli
