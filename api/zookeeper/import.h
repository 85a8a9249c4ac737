#pragma once

/// The body of PUT /v1/zookeeper/import, through which `conclave import zookeeper` replaces the
/// tree. An import is one request that begins it, requests with nodes whose ranges together cover
/// all locators (path.h), requests with sessions, and one that finishes it. Each may be repeated.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "api/model/field.h"
#include "api/zookeeper/protocol.h"

namespace conclave::api::zookeeper {

/// Limits of one request: its nodes and sessions, and the paths, ACLs and data of its nodes.
inline constexpr std::size_t import_items_max = 2048;
inline constexpr std::size_t import_bytes_max = 3 << 20;
/// That much as JSON.
inline constexpr std::size_t import_body_bytes_max = 8 << 20;

struct ImportedNode {
  std::string path = {};
  NodeState state = {};
  std::vector<Acl> acl = {};  ///< Empty = open to all.
  Bytes data = {};

  friend bool operator==(const ImportedNode&, const ImportedNode&) = default;
  static constexpr auto fields() {
    using N = ImportedNode;
    return FieldTable{field(1, "Path", &N::path), field(2, "State", &N::state),
                      field(3, "ACL", &N::acl, Show::omit_empty),
                      field(4, "Data", &N::data, Show::omit_empty)};
  }
};

struct ImportedSession {
  std::uint64_t id = 0;
  std::uint64_t timeout_ms = 0;
  Bytes password_hash = {};  ///< SHA-256.

  friend bool operator==(const ImportedSession&, const ImportedSession&) = default;
  static constexpr auto fields() {
    using S = ImportedSession;
    return FieldTable{field(1, "ID", &S::id), field(2, "Timeout", &S::timeout_ms),
                      field(3, "PasswordHash", &S::password_hash)};
  }
};

struct LocatorRange {
  Bytes from = {};
  Bytes until = {};  ///< Exclusive; "" = to the end.

  static constexpr auto fields() {
    return FieldTable{field(0, "From", &LocatorRange::from),
                      field(0, "Until", &LocatorRange::until)};
  }
};

struct ImportRequest {
  /// Ends all sessions, and closes the port. Refused (409) if the tree has nodes and clients have
  /// written since the last import, unless `overwrites`.
  bool begins = false;
  bool overwrites = false;
  /// Nodes in this range that are not among `nodes` are deleted.
  std::optional<LocatorRange> range = {};
  std::vector<ImportedNode> nodes = {};  ///< Only those that differ are written.
  std::vector<ImportedSession> sessions = {};
  /// Not 0: raises the revision above this zxid, and opens the port.
  std::uint64_t finishes_at = 0;

  static constexpr auto fields() {
    using R = ImportRequest;
    return FieldTable{field(0, "Begin", &R::begins),      field(0, "Overwrite", &R::overwrites),
                      field(0, "Range", &R::range),       field(0, "Nodes", &R::nodes),
                      field(0, "Sessions", &R::sessions), field(0, "FinishAt", &R::finishes_at)};
  }
};

struct ImportResponse {
  std::uint64_t written = 0;
  std::uint64_t deleted = 0;
  bool is_done = false;  ///< False: there is more to delete, so repeat the request.

  static constexpr auto fields() {
    using R = ImportResponse;
    return FieldTable{field(0, "Written", &R::written), field(0, "Deleted", &R::deleted),
                      field(0, "Done", &R::is_done)};
  }
};

}  // namespace conclave::api::zookeeper
