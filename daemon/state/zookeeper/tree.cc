#include "daemon/state/zookeeper/tree.h"

#include <utility>

#include "base/core/assert.h"
#include "daemon/tables/deadlines.h"

namespace conclave::daemon::zookeeper {

Tree::Tree(Step& step)
    : step_(step),
      stored_(step),
      summary_before_(read_summary(step.rows())),
      summary_(summary_before_) {
  if (summary_.nodes == 0 && !summary_.is_importing) plant();
}

void Tree::plant() {
  for (const std::string_view path : system_paths) {
    Node node{path, locator_of(path), {}};
    for (const std::string_view other : system_paths)
      node.row.state.children += other != path && parent_of(other) == path ? 1 : 0;
    if (path == config_path) node.row.acl = {{perm::read, "world", "anyone"}};
    insert(node, {});
  }
}

void Tree::finish() {
  if (summary_ != summary_before_) step_.put_record(summary_key(), summary_);
}

std::optional<Node> Tree::find(std::string_view path) const {
  std::string locator = locator_of(path);
  auto row = find_node_at(*rows_, locator);
  if (!row) return std::nullopt;
  return Node{path, std::move(locator), std::move(*row)};
}

Effect& Tree::add_effect(Effect::Kind kind) {
  return step_.zookeeper_effects().emplace_back(Effect{.kind = kind, .zxid = step_.revision()});
}

void Tree::atomically(FunctionRef<bool()> work) {
  const TreeSummary before = summary_;
  if (!overlay_) overlay_.emplace(stored_);
  rows_ = &*overlay_;
  const bool has_succeeded = work();
  rows_ = &stored_;
  if (has_succeeded) return overlay_->flush();
  overlay_->drop();
  summary_ = before;
  step_.zookeeper_effects().back().events.clear();
}

NodeState Tree::create(Node& parent, std::string_view path, NodeRow row, const NodeOp& op) {
  NodeState& state = row.state;
  state.czxid = state.mzxid = state.pzxid = step_.revision();
  state.ctime = state.mtime = static_cast<std::int64_t>(to_unix_ms(step_.wall_time()));
  state.length = op.data.data.size();
  state.is_null = op.is_null;
  if (state.ttl_ms != 0) row.ends_ms = step_.now_ms() + state.ttl_ms;
  if (name_of(path).size() > located_name_bytes_max) row.long_name = name_of(path);
  const Node node{path, locator_of(path), std::move(row)};
  insert(node, op.data.data);
  count_ephemeral(node.row.state.owner, true);
  update(parent, [this](NodeRow& above) {
    ++above.state.creations;
    ++above.state.children;
    above.state.pzxid = step_.revision();
  });
  announce(EventType::created, node);
  announce(EventType::children, parent);
  return node.row.state;
}

void Tree::set_data(Node& node, const NodeOp& op) {
  const std::uint64_t old_length = node.row.state.length;
  update(node, [&](NodeRow& row) {
    row.state.mzxid = step_.revision();
    row.state.mtime = static_cast<std::int64_t>(to_unix_ms(step_.wall_time()));
    row.state.length = op.data.data.size();
    row.state.is_null = op.is_null;
    if (row.state.ttl_ms != 0) row.ends_ms = step_.now_ms() + row.state.ttl_ms;
  });
  replace_data(node, old_length, op.data.data);
  announce(EventType::changed, node);
}

void Tree::remove(Node& parent, const Node& node) {
  erase(node);
  count_ephemeral(node.row.state.owner, false);
  update(parent, [this](NodeRow& above) {
    --above.state.children;
    above.state.pzxid = step_.revision();
    if (above.state.is_container) above.ends_ms = step_.now_ms() + container_grace_ms;
  });
  announce(EventType::deleted, node);
  announce(EventType::children, parent);
}

void Tree::end_session(std::uint64_t id) {
  rows_->erase(session_key(id));
  --summary_.sessions;
  std::vector<std::string> paths;
  visit_ephemerals(*rows_, id, [&](const EphemeralRow& owned) {
    paths.push_back(owned.path);
    return true;
  });
  for (const std::string& path : paths) {
    auto parent = find(parent_of(path));
    if (const auto node = find(path); node && parent) remove(*parent, *node);
  }
}

void Tree::insert(const Node& node, std::string_view data) {
  rows_->put(node_key(node.locator), api::encode_record(node.row));
  ++summary_.nodes;
  replace_data(node, 0, data);
  move_deadline(node, 0, node.row.deadline_ms());
  if (node.row.state.owner == 0) return;
  rows_->put(ephemeral_key(node.row.state.owner, node.locator),
             api::encode_record(EphemeralRow{std::string(node.path)}));
  ++summary_.ephemerals;
}

void Tree::update(Node& node, FunctionRef<void(NodeRow&)> change) {
  const std::uint64_t deadline_ms = node.row.deadline_ms();
  change(node.row);
  rows_->put(node_key(node.locator), api::encode_record(node.row));
  move_deadline(node, deadline_ms, node.row.deadline_ms());
}

void Tree::erase(const Node& node) {
  rows_->erase(node_key(node.locator));
  --summary_.nodes;
  replace_data(node, node.row.state.length, {});
  move_deadline(node, node.row.deadline_ms(), 0);
  if (node.row.state.owner == 0) return;
  rows_->erase(ephemeral_key(node.row.state.owner, node.locator));
  --summary_.ephemerals;
}

void Tree::move_deadline(const Node& node, std::uint64_t from_ms, std::uint64_t to_ms) {
  if (from_ms == to_ms) return;
  if (from_ms != 0) rows_->erase(znode_deadline_key(from_ms, node.locator));
  if (to_ms == 0) return;
  rows_->put(znode_deadline_key(to_ms, node.locator),
             api::encode_record(Deadline{.key = {}, .znode = std::string(node.path)}));
  step_.expect_deadline(to_ms);
}

void Tree::replace_data(const Node& node, std::uint64_t old_length, std::string_view data) {
  if (!data.empty()) {
    rows_->put(data_key(node.locator), api::encode_record(NodeData{data}));
  } else if (old_length != 0) {
    rows_->erase(data_key(node.locator));
  }
  summary_.values = summary_.values - (old_length == 0 ? 0 : 1) + (data.empty() ? 0 : 1);
  summary_.data_bytes = summary_.data_bytes - old_length + data.size();
}

void Tree::count_ephemeral(std::uint64_t owner, bool is_added) {
  auto session = owner == 0 ? std::nullopt : find_session(*rows_, owner);
  if (!session) return;
  session->ephemerals = is_added ? session->ephemerals + 1 : session->ephemerals - 1;
  rows_->put(session_key(owner), api::encode_record(*session));
}

void Tree::announce(EventType type, const Node& node) {
  CONCLAVE_ASSERT(!step_.zookeeper_effects().empty());
  std::vector<NodeEvent>& events = step_.zookeeper_effects().back().events;
  // A node's event alternates with its parent's.
  const NodeEvent* const alike = events.size() < 2 ? nullptr : &events[events.size() - 2];
  auto acl = alike != nullptr && *alike->acl == node.row.acl
                 ? alike->acl
                 : std::make_shared<const std::vector<api::zookeeper::Acl>>(node.row.acl);
  events.push_back({type, std::string(node.path), std::move(acl)});
}

}  // namespace conclave::daemon::zookeeper
