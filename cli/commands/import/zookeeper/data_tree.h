#pragma once

/// ZooKeeper's tree and sessions in memory, while its files are read. A snapshot is fuzzy: it was
/// written while transactions went on, so each of its nodes may have any number of them already.
/// The changes here give the right tree all the same, once all those transactions are replayed.

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/zookeeper/import.h"
#include "base/core/result.h"

namespace conclave::cli {

/// What an import sends.
struct ZooKeeperContent {
  std::vector<api::zookeeper::ImportedNode> nodes;  ///< By path.
  std::vector<api::zookeeper::ImportedSession> sessions;
  std::uint64_t highest_zxid = 0;
  std::uint64_t orphans = 0;  ///< Ephemeral nodes that were left out, because they had no session.
};

class DataTree {
 public:
  using SharedAcl = std::shared_ptr<const std::vector<api::zookeeper::Acl>>;
  struct Node {
    api::zookeeper::NodeState state = {};  ///< Without `children` and `length`.
    /// Null if a snapshot names a list that is newer than its table of lists.
    SharedAcl acl = {};
    std::string data = {};

    void set_data(std::optional<std::string_view> bytes);
  };

  /// Has the system nodes. `zxid` is the last transaction that needs no replay.
  explicit DataTree(std::uint64_t zxid = 0);

  static SharedAcl share(std::vector<api::zookeeper::Acl> acl);

  std::uint64_t zxid() const { return zxid_; }
  void advance_to(std::uint64_t zxid) { zxid_ = zxid; }

  /// Adds a node of a snapshot. False if it has no parent.
  bool restore(std::string_view path, Node node);

  /// `creations` is the parent's count with this node; -1 = one more than it was.
  void create(std::string_view path, Node node, std::int32_t creations);
  void remove(std::string_view path);
  /// Null if the node is missing.
  Node* find(std::string_view path);

  void open_session(std::uint64_t id, std::int32_t timeout_ms);
  void close_session(std::uint64_t id);

  /// Fails if the replay has ended before the snapshot did, or if a node cannot be imported.
  Result<ZooKeeperContent> finish() &&;

 private:
  void insert(std::string_view path, Node node);
  void erase_subtree(std::string_view path);
  std::uint64_t drop_orphans();

  std::uint64_t zxid_;
  std::uint64_t restored_zxid_ = 0;  ///< The highest in the snapshot.
  std::map<std::string, Node, std::less<>> nodes_;
  std::map<std::uint64_t, std::int32_t> timeouts_ms_;
  /// The paths that each session has owned. Some may be gone, or have another owner by now.
  std::map<std::uint64_t, std::vector<std::string>> ephemerals_;
};

}  // namespace conclave::cli
