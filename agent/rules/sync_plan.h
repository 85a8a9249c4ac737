#pragma once

/// Plans anti-entropy: reconcile() marks what differs between agent and catalog, then plan() lists
/// the calls that make the catalog equal. After a local change plan() is enough. agent/sync carries
/// it out.

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "agent/rules/sync_image.h"

namespace conclave::agent {

/// Compares every item. What the catalog lacks or has differently is out of sync. What only the
/// catalog has must be removed, except the service `consul` and the check `serfHealth`, which
/// belong to the leader. A service with EnableTagOverride takes its tags from the catalog. Output
/// that is due later is not compared. Returns the IDs of services whose tags changed here.
std::set<std::string> reconcile(LocalImage& local, const CatalogImage& catalog);

struct SyncOperation {
  enum class Kind { deregister_service, register_service, deregister_check, register_check, node };
  Kind kind;
  std::string id;  ///< Service or check.
  /// For register_service: the checks to send with it, under its token.
  std::vector<std::string> checks;
  std::string token;

  friend bool operator==(const SyncOperation&, const SyncOperation&) = default;
};

/// The first `most` operations. What keeps traffic away comes first: removed services, critical
/// checks, services with all their checks, the other checks, removed checks, then the node.
/// The checks of a removed service need no operation of their own. While another node has this
/// name, the only operation is to register the node: nothing else under that name may be touched
/// until the servers have accepted it.
std::vector<SyncOperation> plan(const LocalImage& local, std::size_t most = SIZE_MAX);

}  // namespace conclave::agent
