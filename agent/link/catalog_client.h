#pragma once

/// The agent's calls to the catalog: typed, and made as HTTP requests through Upstream. Agent loop.
/// Errors: `bad_request` for 400, `denied` for 403, `no_leader` when no server or no leader could
/// be reached, `failed` otherwise, with the server's text.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "api/model/agent_catalog.h"
#include "api/model/catalog.h"
#include "api/model/field.h"
#include "api/rpc/upstream.h"
#include "base/core/result.h"
#include "base/run/loop.h"

namespace conclave::agent {

/// The body of /v1/catalog/register as an agent sends it: its node, and a service, checks, both or
/// neither.
struct CatalogRegistration {
  std::string datacenter;
  std::string id;
  std::string node;
  std::string address;
  api::StringMap tagged_addresses;
  api::StringMap node_meta;
  bool skip_node_update = false;
  std::optional<api::NodeService> service;
  std::vector<api::HealthCheck> checks;

  static constexpr auto fields() {
    using R = CatalogRegistration;
    constexpr auto omit = api::Show::omit_empty;
    return api::FieldTable{
        api::field(0, "Datacenter", &R::datacenter, omit),
        api::field(0, "ID", &R::id, omit),
        api::field(0, "Node", &R::node),
        api::field(0, "Address", &R::address),
        api::field(0, "TaggedAddresses", &R::tagged_addresses, omit),
        api::field(0, "NodeMeta", &R::node_meta, omit),
        api::field(0, "SkipNodeUpdate", &R::skip_node_update),
        api::field(0, "Service", &R::service, omit),
        api::field(0, "Checks", &R::checks, omit),
    };
  }
};

/// The body of /v1/catalog/deregister. One of the ids is set.
struct CatalogDeregistration {
  std::string datacenter;
  std::string node;
  std::string service_id;
  std::string check_id;

  static constexpr auto fields() {
    using D = CatalogDeregistration;
    constexpr auto omit = api::Show::omit_empty;
    return api::FieldTable{api::field(0, "Datacenter", &D::datacenter, omit),
                           api::field(0, "Node", &D::node),
                           api::field(0, "ServiceID", &D::service_id, omit),
                           api::field(0, "CheckID", &D::check_id, omit)};
  }
};

class CatalogClient {
 public:
  explicit CatalogClient(api::Upstream& upstream) : upstream_(upstream) {}

  // Writes are numbered, so that a late copy of an earlier one, from a server that had stood still,
  // does nothing (api::agent_write_header). Concurrent writes may take effect in any order.
  /// If the servers refuse named ports, services are registered with only their default port until
  /// the next node_image().
  Task<Result<void>> register_node(CatalogRegistration registration, std::string token);
  /// `node_id`: this agent's.
  Task<Result<void>> deregister(CatalogDeregistration deregistration, std::string node_id,
                                std::string token);
  /// Everything that the catalog has on a node, and shows to that token; empty when it does not
  /// know it.
  Task<Result<api::CatalogImage>> node_image(std::string node, std::string token);

 private:
  Task<Result<std::string>> read(std::string path, std::string token);
  Task<Result<void>> write(std::string path, std::string body, std::string node_id,
                           std::string token);
  api::Upstream& upstream_;
  std::uint64_t last_write_ = 0;  ///< Its number. The servers say where to begin.
  bool servers_lack_ports_ = false;
};

}  // namespace conclave::agent
