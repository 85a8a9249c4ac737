#include "cli/commands/import/zookeeper/data_tree.h"

#include <fmt/format.h>
#include <algorithm>
#include <utility>

#include "api/zookeeper/path.h"
#include "api/zookeeper/reply.h"
#include "base/core/hash.h"
#include "base/core/printable.h"

namespace conclave::cli {
namespace {

namespace zk = api::zookeeper;

/// ZooKeeper stores no passwords. It takes the first bytes of a java.util.Random that is seeded
/// with the session id and a constant.
std::string session_password(std::uint64_t id) {
  constexpr std::uint64_t multiplier = 0x5DEECE66D;
  std::uint64_t seed = id ^ 0xB3415C00 ^ multiplier;
  std::string password;
  while (password.size() < zk::password_bytes) {
    seed = seed * multiplier + 0xB;
    for (int shift = 16; shift < 48; shift += 8) password += static_cast<char>(seed >> shift);
  }
  return password;
}

std::uint64_t highest_zxid_of(const zk::NodeState& state) {
  return std::max({state.czxid, state.mzxid, state.pzxid});
}

}  // namespace

void DataTree::Node::set_data(std::optional<std::string_view> bytes) {
  data = bytes.value_or(std::string_view());
  state.is_null = !bytes;
}

DataTree::DataTree(std::uint64_t zxid) : zxid_(zxid) {
  for (const std::string_view path : zk::system_paths) insert(path, {.acl = share({})});
}

DataTree::SharedAcl DataTree::share(std::vector<zk::Acl> acl) {
  if (acl.size() == 1 && acl.front() == zk::Acl{zk::perm::all, "world", "anyone"}) acl.clear();
  return std::make_shared<const std::vector<zk::Acl>>(std::move(acl));
}

DataTree::Node* DataTree::find(std::string_view path) {
  const auto at = nodes_.find(path);
  return at == nodes_.end() ? nullptr : &at->second;
}

void DataTree::insert(std::string_view path, Node node) {
  if (node.state.owner != 0) ephemerals_[node.state.owner].emplace_back(path);
  nodes_.insert_or_assign(std::string(path), std::move(node));
}

void DataTree::erase_subtree(std::string_view path) {
  const std::string top(path);
  // '0' follows '/'.
  nodes_.erase(nodes_.lower_bound(top + '/'), nodes_.lower_bound(top + '0'));
  nodes_.erase(top);
}

bool DataTree::restore(std::string_view path, Node node) {
  if (find(zk::parent_of(path)) == nullptr) return false;
  // The configuration's mzxid is its version, which need not be a transaction.
  if (path != zk::config_path)
    restored_zxid_ = std::max(restored_zxid_, highest_zxid_of(node.state));
  insert(path, std::move(node));
  return true;
}

void DataTree::create(std::string_view path, Node node, std::int32_t creations) {
  Node* parent = find(zk::parent_of(path));
  if (parent == nullptr || path == "/") return;
  const std::int64_t count = creations == -1 ? parent->state.creations + 1 : creations;
  if (count > parent->state.creations) {
    parent->state.creations = count;
    parent->state.pzxid = zxid_;
  }
  // What the snapshot has here is newer, so the transactions that follow will make it again.
  erase_subtree(path);
  insert(path, std::move(node));
}

void DataTree::remove(std::string_view path) {
  Node* parent = find(zk::parent_of(path));
  if (parent == nullptr || path == "/") return;
  parent->state.pzxid = std::max(parent->state.pzxid, zxid_);
  // Descendants can only be those of a later node with this path.
  erase_subtree(path);
}

void DataTree::open_session(std::uint64_t id, std::int32_t timeout_ms) {
  if (id != 0 && timeout_ms > 0) timeouts_ms_[id] = timeout_ms;
}

void DataTree::close_session(std::uint64_t id) {
  timeouts_ms_.erase(id);
  const auto owned = ephemerals_.extract(id);
  if (owned.empty()) return;
  for (const std::string& path : owned.mapped()) {
    if (const Node* node = find(path); node != nullptr && node->state.owner == id) remove(path);
  }
}

std::uint64_t DataTree::drop_orphans() {
  const std::size_t before = nodes_.size();
  for (const auto& [id, paths] : ephemerals_) {
    if (timeouts_ms_.contains(id)) continue;
    for (const std::string& path : paths) {
      const Node* node = find(path);
      if (node != nullptr && node->state.owner == id) erase_subtree(path);
    }
  }
  return before - nodes_.size();
}

Result<ZooKeeperContent> DataTree::finish() && {
  if (restored_zxid_ > zxid_) {
    return fail(ErrorCode::corrupt,
                fmt::format("the log ends at zxid {:#x}, but the snapshot has changes up to {:#x}: "
                            "the end of the log is missing",
                            zxid_, restored_zxid_));
  }
  ZooKeeperContent content;
  content.highest_zxid = zxid_;
  content.orphans = drop_orphans();
  for (const std::string_view path : zk::system_paths) {
    Node& node = nodes_.try_emplace(std::string(path), Node{.acl = share({})}).first->second;
    node.state.owner = node.state.ttl_ms = 0;
    node.state.is_container = false;
    if (path != zk::config_path) continue;
    node.set_data("");
    node.acl = share({{zk::perm::read, "world", "anyone"}});
  }
  for (const auto& [path, node] : nodes_) {
    Node* parent = find(zk::parent_of(path));
    if (!zk::is_valid_path(path) || parent == nullptr)
      return fail(ErrorCode::corrupt, fmt::format("the path {} is not valid", in_quotes(path)));
    if (!node.acl) {
      return fail(ErrorCode::corrupt,
                  fmt::format("the ACL of {} is in neither the snapshot nor the log", path));
    }
    if (path != "/") ++parent->state.children;
  }
  content.nodes.reserve(nodes_.size());
  while (!nodes_.empty()) {
    auto taken = nodes_.extract(nodes_.begin());
    Node& node = taken.mapped();
    node.state.length = node.data.size();
    content.highest_zxid = std::max(content.highest_zxid, highest_zxid_of(node.state));
    content.nodes.push_back(
        {std::move(taken.key()), node.state, *node.acl, {std::move(node.data)}});
  }
  for (const auto& [id, timeout_ms] : timeouts_ms_) {
    content.sessions.push_back(
        {id, static_cast<std::uint64_t>(timeout_ms), {sha256(session_password(id))}});
  }
  return content;
}

}  // namespace conclave::cli
