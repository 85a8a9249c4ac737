#pragma once

/// Field tables for the records in Consul's snapshots. Names and order (sorted) follow Consul 1.12.
/// Unused fields are constants: they are written with Consul's default values and skipped on
/// reading. Fields from later versions are omitted when empty.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "api/formats/msgpack/fields.h"
#include "api/model/acl.h"
#include "api/model/autopilot.h"
#include "api/model/catalog.h"
#include "api/model/coordinate.h"
#include "api/model/kv.h"
#include "api/model/prepared_query.h"

namespace conclave::api {

/// Consul versions spell these field names differently, so both spellings are written.
template <>
struct MsgpackTable<AclTemplateVariables> {
  static constexpr auto fields() {
    using V = AclTemplateVariables;
    return api::FieldTable{field(0, "Name", &V::name, Show::omit_empty),
                           field(0, "name", &V::name, Show::omit_empty)};
  }
};

template <>
struct MsgpackTable<AclTemplatedPolicy> {
  static constexpr auto fields() {
    using P = AclTemplatedPolicy;
    return api::FieldTable{field(0, "Datacenters", &P::datacenters, Show::omit_empty),
                           field(0, "TemplateName", &P::template_name),
                           field(0, "TemplateVariables", &P::variables, Show::omit_empty)};
  }
};

}  // namespace conclave::api

namespace conclave::daemon {

/// The first value in state.bin.
struct ConsulHeader {
  std::uint64_t last_index = 0;
  static constexpr auto fields() {
    return api::FieldTable{api::field(0, "LastIndex", &ConsulHeader::last_index)};
  }
};

/// A node, alone or with one of its services or checks.
struct ConsulRegistration {
  std::string address;
  std::optional<api::HealthCheck> check;
  std::uint64_t create_index = 0;
  std::string datacenter;
  std::string id;
  std::uint64_t modify_index = 0;
  std::string node;
  api::StringMap node_meta;
  std::string peer_name;  ///< Not empty if the record was imported from a peered cluster.
  std::optional<api::NodeService> service;
  api::StringMap tagged_addresses;

  static constexpr auto fields() {
    using api::Constant;
    using api::field;
    using api::Show;
    using R = ConsulRegistration;
    return api::FieldTable{
        field(0, "Address", &R::address),
        field(0, "Check", &R::check),
        Constant{"Checks", "null"},
        field(0, "CreateIndex", &R::create_index),
        field(0, "Datacenter", &R::datacenter),
        field(0, "ID", &R::id),
        field(0, "ModifyIndex", &R::modify_index),
        field(0, "Node", &R::node),
        field(0, "NodeMeta", &R::node_meta, Show::null_if_empty),
        field(0, "PeerName", &R::peer_name, Show::omit_empty),
        field(0, "Service", &R::service),
        Constant{"SkipNodeUpdate", "false"},
        field(0, "TaggedAddresses", &R::tagged_addresses, Show::null_if_empty),
        Constant{"Token", R"("")"},
    };
  }
};

struct ConsulIndex {
  std::string key;
  std::uint64_t value = 0;
  static constexpr auto fields() {
    return api::FieldTable{api::field(0, "Key", &ConsulIndex::key),
                           api::field(0, "Value", &ConsulIndex::value)};
  }
};

struct ConsulToken {
  std::string accessor_id;
  std::string auth_method;
  std::uint64_t create_index = 0;
  api::Bytes create_time;  ///< In Go's binary time format.
  std::string description;
  api::Bytes expiration_time;
  api::Bytes hash;
  bool local = false;
  std::uint64_t modify_index = 0;
  std::vector<api::AclNodeIdentity> node_identities;
  std::vector<api::AclLink> policies;
  std::vector<api::AclLink> roles;
  std::string secret_id;
  std::vector<api::AclServiceIdentity> service_identities;
  std::vector<api::AclTemplatedPolicy> templated_policies;
  std::string type;  ///< Not empty for a legacy token (before Consul 1.4).

  static constexpr auto fields() {
    using api::Constant;
    using api::field;
    using api::Show;
    using T = ConsulToken;
    return api::FieldTable{
        field(0, "AccessorID", &T::accessor_id),
        field(0, "AuthMethod", &T::auth_method),
        field(0, "CreateIndex", &T::create_index),
        field(0, "CreateTime", &T::create_time),
        field(0, "Description", &T::description),
        Constant{"ExpirationTTL", "0"},
        field(0, "ExpirationTime", &T::expiration_time, Show::null_if_empty),
        field(0, "Hash", &T::hash),
        field(0, "Local", &T::local),
        field(0, "ModifyIndex", &T::modify_index),
        field(0, "NodeIdentities", &T::node_identities, Show::null_if_empty),
        field(0, "Policies", &T::policies, Show::null_if_empty),
        field(0, "Roles", &T::roles, Show::null_if_empty),
        Constant{"Rules", R"("")"},
        field(0, "SecretID", &T::secret_id),
        field(0, "ServiceIdentities", &T::service_identities, Show::null_if_empty),
        field(0, "TemplatedPolicies", &T::templated_policies, Show::omit_empty),
        field(0, "Type", &T::type),
    };
  }
};

}  // namespace conclave::daemon

namespace conclave::api {

template <>
struct MsgpackTable<HealthCheckDefinition> {
  static constexpr auto fields() {
    using D = HealthCheckDefinition;
    using Text = DurationText<D>;
    return api::FieldTable{
        Constant{"AliasNode", R"("")"},
        Constant{"AliasService", R"("")"},
        field(0, "Body", &D::body),
        Text{"DeregisterCriticalServiceAfter", &D::deregister_critical_service_after},
        field(0, "DisableRedirects", &D::disable_redirects),
        Constant{"DockerContainerID", R"("")"},
        field(0, "GRPC", &D::grpc),
        field(0, "GRPCUseTLS", &D::grpc_use_tls),
        field(0, "H2PING", &D::h2ping),
        field(0, "H2PingUseTLS", &D::h2ping_use_tls),
        field(0, "HTTP", &D::http),
        field(0, "Header", &D::header, Show::null_if_empty),
        Text{"Interval", &D::interval},
        field(0, "Method", &D::method),
        Constant{"OutputMaxSize", "0"},
        Constant{"ScriptArgs", "null"},
        field(0, "SessionName", &D::session_name, Show::omit_empty),
        Constant{"Shell", R"("")"},
        field(0, "TCP", &D::tcp),
        field(0, "TCPUseTLS", &D::tcp_use_tls, Show::omit_empty),
        field(0, "TLSServerName", &D::tls_server_name),
        field(0, "TLSSkipVerify", &D::tls_skip_verify),
        Text{"TTL", &D::ttl},
        Text{"Timeout", &D::timeout},
        field(0, "UDP", &D::udp, Show::omit_empty),
    };
  }
};

template <>
struct MsgpackTable<HealthCheck> {
  static constexpr auto fields() {
    using C = HealthCheck;
    return api::FieldTable{
        field(0, "CheckID", &C::check_id),
        field(0, "CreateIndex", &C::create_index),
        field(0, "Definition", &C::definition),
        field(0, "ExposedPort", &C::exposed_port),
        field(0, "Interval", &C::interval),
        field(0, "ModifyIndex", &C::modify_index),
        field(0, "Name", &C::name),
        field(0, "Node", &C::node),
        field(0, "Notes", &C::notes),
        field(0, "Output", &C::output),
        field(0, "ServiceID", &C::service_id),
        field(0, "ServiceName", &C::service_name),
        field(0, "ServiceTags", &C::service_tags, Show::null_if_empty),
        field(0, "Status", &C::status),
        field(0, "Timeout", &C::timeout),
        field(0, "Type", &C::type),
    };
  }
};

template <>
struct MsgpackTable<NodeService> {
  static constexpr auto fields() {
    using S = NodeService;
    return api::FieldTable{
        field(0, "Address", &S::address),
        Constant{"Connect", R"({"Native":false,"SidecarService":null})"},
        field(0, "CreateIndex", &S::create_index),
        field(0, "EnableTagOverride", &S::enable_tag_override),
        field(0, "ID", &S::id),
        field(0, "Kind", &S::kind),
        field(0, "Locality", &S::locality, Show::omit_empty),
        Constant{"LocallyRegisteredAsSidecar", "false"},
        field(0, "Meta", &S::meta, Show::null_if_empty),
        field(0, "ModifyIndex", &S::modify_index),
        field(0, "Port", &S::port),
        field(0, "Ports", &S::ports, Show::omit_empty),
        Constant{"Proxy",
                 R"({"Config":null,"DestinationServiceID":"","DestinationServiceName":"",)"
                 R"("Expose":{"Checks":false,"Paths":null},"LocalServiceAddress":"",)"
                 R"("LocalServicePort":0,"LocalServiceSocketPath":"","MeshGateway":{"Mode":""},)"
                 R"("Mode":"","TransparentProxy":{"DialedDirectly":false,)"
                 R"("OutboundListenerPort":0},"Upstreams":null})"},
        field(0, "Service", &S::service),
        field(0, "SocketPath", &S::socket_path),
        field(0, "TaggedAddresses", &S::tagged_addresses, Show::null_if_empty),
        field(0, "Tags", &S::tags, Show::null_if_empty),
        field(0, "Weights", &S::weights),
    };
  }
};

template <>
struct MsgpackTable<Session> {
  static constexpr auto fields() {
    using S = Session;
    return api::FieldTable{
        field(0, "Behavior", &S::behavior),
        Constant{"Checks", "[]"},
        field(0, "CreateIndex", &S::create_index),
        field(0, "ID", &S::id),
        field(0, "LockDelay", &S::lock_delay),
        field(0, "ModifyIndex", &S::modify_index),
        field(0, "Name", &S::name),
        field(0, "Node", &S::node),
        field(0, "NodeChecks", &S::node_checks),
        field(0, "ServiceChecks", &S::service_checks, Show::null_if_empty),
        field(0, "TTL", &S::ttl),
    };
  }
};

template <>
struct MsgpackTable<KvEntry> {
  static constexpr auto fields() {
    using K = KvEntry;
    return api::FieldTable{
        field(0, "CreateIndex", &K::create_index),
        field(0, "Flags", &K::flags),
        field(0, "Key", &K::key),
        field(0, "LockIndex", &K::lock_index),
        field(0, "ModifyIndex", &K::modify_index),
        field(0, "Session", &K::session),
        field(0, "Value", &K::value, Show::null_if_empty),
    };
  }
};

template <>
struct MsgpackTable<NodeCoordinate> {
  static constexpr auto fields() {
    using C = NodeCoordinate;
    return api::FieldTable{field(0, "Coord", &C::coord), field(0, "Node", &C::node),
                           Constant{"Partition", R"("")"}, field(0, "Segment", &C::segment)};
  }
};

template <>
struct MsgpackTable<Coordinate> {
  static constexpr auto fields() {
    using C = Coordinate;
    return api::FieldTable{field(0, "Adjustment", &C::adjustment), field(0, "Error", &C::error),
                           field(0, "Height", &C::height), field(0, "Vec", &C::vec)};
  }
};

template <>
struct MsgpackTable<QueryFailover> {
  static constexpr auto fields() {
    using F = QueryFailover;
    return api::FieldTable{field(0, "Datacenters", &F::datacenters, Show::null_if_empty),
                           field(0, "NearestN", &F::nearest_n),
                           field(0, "Targets", &F::targets, Show::omit_empty)};
  }
};

template <>
struct MsgpackTable<ServiceQuery> {
  static constexpr auto fields() {
    using Q = ServiceQuery;
    return api::FieldTable{
        field(0, "Connect", &Q::connect),
        field(0, "Failover", &Q::failover),
        field(0, "IgnoreCheckIDs", &Q::ignore_check_ids, Show::null_if_empty),
        field(0, "Near", &Q::near),
        field(0, "NodeMeta", &Q::node_meta, Show::null_if_empty),
        field(0, "OnlyPassing", &Q::only_passing),
        field(0, "Peer", &Q::peer, Show::omit_empty),
        field(0, "SamenessGroup", &Q::sameness_group, Show::omit_empty),
        field(0, "Service", &Q::service),
        field(0, "ServiceMeta", &Q::service_meta, Show::null_if_empty),
        field(0, "Tags", &Q::tags, Show::null_if_empty),
    };
  }
};

template <>
struct MsgpackTable<QueryTemplate> {
  static constexpr auto fields() {
    using T = QueryTemplate;
    return api::FieldTable{field(0, "Regexp", &T::regexp),
                           field(0, "RemoveEmptyTags", &T::remove_empty_tags),
                           field(0, "Type", &T::type)};
  }
};

template <>
struct MsgpackTable<PreparedQuery> {
  static constexpr auto fields() {
    using Q = PreparedQuery;
    return api::FieldTable{
        field(0, "CreateIndex", &Q::create_index),
        field(0, "DNS", &Q::dns),
        field(0, "ID", &Q::id),
        field(0, "ModifyIndex", &Q::modify_index),
        field(0, "Name", &Q::name),
        field(0, "Service", &Q::service),
        field(0, "Session", &Q::session),
        field(0, "Template", &Q::query_template),
        field(0, "Token", &Q::token),
    };
  }
};

template <>
struct MsgpackTable<AclServiceIdentity> {
  static constexpr auto fields() {
    using I = AclServiceIdentity;
    return api::FieldTable{field(0, "Datacenters", &I::datacenters, Show::null_if_empty),
                           field(0, "ServiceName", &I::service_name)};
  }
};

template <>
struct MsgpackTable<AclNodeIdentity> {
  static constexpr auto fields() {
    using I = AclNodeIdentity;
    return api::FieldTable{field(0, "Datacenter", &I::datacenter),
                           field(0, "NodeName", &I::node_name)};
  }
};

template <>
struct MsgpackTable<AclPolicy> {
  static constexpr auto fields() {
    using P = AclPolicy;
    return api::FieldTable{
        field(0, "CreateIndex", &P::create_index),
        field(0, "Datacenters", &P::datacenters, Show::null_if_empty),
        field(0, "Description", &P::description),
        field(0, "Hash", &P::hash),
        field(0, "ID", &P::id),
        field(0, "ModifyIndex", &P::modify_index),
        field(0, "Name", &P::name),
        field(0, "Rules", &P::rules),
        Constant{"Syntax", "0"},
    };
  }
};

template <>
struct MsgpackTable<AclRole> {
  static constexpr auto fields() {
    using R = AclRole;
    return api::FieldTable{
        field(0, "CreateIndex", &R::create_index),
        field(0, "Description", &R::description),
        field(0, "Hash", &R::hash),
        field(0, "ID", &R::id),
        field(0, "ModifyIndex", &R::modify_index),
        field(0, "Name", &R::name),
        field(0, "NodeIdentities", &R::node_identities, Show::null_if_empty),
        field(0, "Policies", &R::policies, Show::null_if_empty),
        field(0, "ServiceIdentities", &R::service_identities, Show::null_if_empty),
        field(0, "TemplatedPolicies", &R::templated_policies, Show::omit_empty),
    };
  }
};

template <>
struct MsgpackTable<AclBindingRule> {
  static constexpr auto fields() {
    using B = AclBindingRule;
    return api::FieldTable{
        field(0, "AuthMethod", &B::auth_method),
        field(0, "BindName", &B::bind_name),
        field(0, "BindType", &B::bind_type),
        field(0, "BindVars", &B::bind_vars, Show::omit_empty),
        field(0, "CreateIndex", &B::create_index),
        field(0, "Description", &B::description),
        field(0, "ID", &B::id),
        field(0, "ModifyIndex", &B::modify_index),
        field(0, "Selector", &B::selector),
    };
  }
};

/// The auth method's Config is a free-form map, so access_records.cc reads and writes it.
template <>
struct MsgpackTable<AclAuthMethod> {
  static constexpr auto fields() {
    using M = AclAuthMethod;
    return api::FieldTable{
        field(0, "CreateIndex", &M::create_index),
        field(0, "Description", &M::description),
        field(0, "DisplayName", &M::display_name),
        DurationText<M>{"MaxTokenTTL", &M::max_token_ttl},
        field(0, "ModifyIndex", &M::modify_index),
        field(0, "Name", &M::name),
        field(0, "TokenLocality", &M::token_locality),
        field(0, "Type", &M::type),
    };
  }
};

template <>
struct MsgpackTable<AutopilotConfig> {
  static constexpr auto fields() {
    using A = AutopilotConfig;
    return api::FieldTable{
        field(0, "CleanupDeadServers", &A::cleanup_dead_servers),
        field(0, "CreateIndex", &A::create_index),
        field(0, "DisableUpgradeMigration", &A::disable_upgrade_migration),
        field(0, "LastContactThreshold", &A::last_contact_threshold),
        field(0, "MaxTrailingLogs", &A::max_trailing_logs),
        field(0, "MinQuorum", &A::min_quorum),
        field(0, "ModifyIndex", &A::modify_index),
        field(0, "RedundancyZoneTag", &A::redundancy_zone_tag),
        field(0, "ServerStabilizationTime", &A::server_stabilization_time),
        field(0, "UpgradeVersionTag", &A::upgrade_version_tag),
    };
  }
};

}  // namespace conclave::api
