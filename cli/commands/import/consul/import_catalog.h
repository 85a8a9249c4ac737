#pragma once

/// Copies the catalog data that no agent maintains: external nodes with their services and checks,
/// and prepared queries. Agents bring their own services when they move.

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "api/model/catalog.h"
#include "api/model/prepared_query.h"
#include "cli/commands/import/consul/import_ends.h"

namespace conclave::cli {

/// A node as it was registered, without its indexes.
struct ExternalNode {
  api::Node node;
  std::map<std::string, api::NodeService> services;
  std::map<std::string, api::HealthCheck> checks;
  friend bool operator==(const ExternalNode&, const ExternalNode&) = default;
};

class CatalogImport {
 public:
  /// `prefix` is the imported key prefix, needed to check the token's permissions.
  CatalogImport(ImportEnds& ends, std::string prefix) : ends_(ends), prefix_(std::move(prefix)) {}

  /// Writes new and changed objects, and deletes previously copied nodes that the old cluster no
  /// longer has. Returns the number of changes.
  Result<std::uint64_t> copy();
  /// One line for each difference between the clusters.
  Result<std::vector<std::string>> compare();
  /// Object counts of the old cluster at the last compare().
  struct Compared {
    std::size_t nodes = 0;
    std::size_t queries = 0;
  };
  Compared compared() const { return compared_; }

 private:
  using Side = ImportEnds::Side;
  struct Catalog {
    std::map<std::string, ExternalNode> external;
    std::vector<std::string> agents;
  };
  using Queries = std::map<std::string, api::PreparedQuery>;

  Result<Catalog> read_catalog(Side side) const;
  /// The names of nodes whose agents belong to the cluster, including those that are down.
  Result<std::set<std::string>> read_members(Side side) const;
  /// True for a node that runs nothing but a server of the old cluster. Such nodes are not copied.
  Result<bool> is_only_server(const std::string& node) const;
  Result<std::vector<std::string>> compare_agents(const Catalog& from, const Catalog& to) const;
  Result<void> write_node(const ExternalNode& wanted, const ExternalNode& present);
  Result<std::uint64_t> copy_nodes();
  /// Returns the queries that can be copied, by name. `unnamed` counts the others.
  Result<Queries> read_queries(Side side, std::size_t& unnamed) const;
  Result<std::uint64_t> copy_queries();

  ImportEnds& ends_;
  const std::string prefix_;
  Compared compared_;
  std::map<std::string, ExternalNode> copied_;
};

}  // namespace conclave::cli
