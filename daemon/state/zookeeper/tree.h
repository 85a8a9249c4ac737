#pragma once

/// Changes nodes, and keeps their parents, indexes, deadlines and the summary consistent with them.
/// It lives for one command, and checks nothing: operations.h has the rules.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "daemon/state/step.h"
#include "daemon/state/zookeeper/effect.h"
#include "daemon/store/overlay.h"
#include "daemon/tables/zookeeper/clients.h"
#include "daemon/tables/zookeeper/nodes.h"

namespace conclave::daemon::zookeeper {

/// A client that has removed a container's last child often creates the next at once.
inline constexpr std::uint64_t container_grace_ms = 1000;

/// A node as it is stored.
struct Node {
  std::string_view path;
  std::string locator;
  NodeRow row;
};

class Tree {
 public:
  /// Creates the system nodes if the tree was never used.
  explicit Tree(Step& step);
  /// Stores the summary. Call it last.
  void finish();

  Step& step() { return step_; }
  const ReadRows& rows() const { return *rows_; }
  TreeSummary& summary() { return summary_; }
  /// `path` must outlive the result.
  std::optional<Node> find(std::string_view path) const;

  /// Events go to this effect from now on. It is valid until the next one is added.
  Effect& add_effect(Effect::Kind kind);
  /// Keeps the changes of `work` only if it returns true.
  void atomically(FunctionRef<bool()> work);

  // Changes by clients. They are stamped with the step's revision, and have events.
  NodeState create(Node& parent, std::string_view path, NodeRow row, const NodeOp& op);
  void set_data(Node& node, const NodeOp& op);
  void remove(Node& parent, const Node& node);
  /// Deletes the session and its ephemeral nodes.
  void end_session(std::uint64_t id);

  // Changes of one node, without events. They leave its parent and its session's row alone.
  void insert(const Node& node, std::string_view data);
  void update(Node& node, FunctionRef<void(NodeRow&)> change);
  void erase(const Node& node);

 private:
  /// A Step as Rows, so that an overlay can be put on it.
  class StepRows final : public Rows {
   public:
    explicit StepRows(Step& step) : step_(step) {}
    std::optional<std::string_view> get(std::string_view key) const override {
      return step_.rows().get(key);
    }
    void scan(std::string_view from, Visitor visit) const override {
      step_.rows().scan(from, visit);
    }
    void put(std::string_view key, std::string_view row) override { step_.put(key, row); }
    void erase(std::string_view key) override { step_.erase(key); }

   private:
    Step& step_;
  };

  void plant();
  void move_deadline(const Node& node, std::uint64_t from_ms, std::uint64_t to_ms);
  void replace_data(const Node& node, std::uint64_t old_length, std::string_view data);
  void count_ephemeral(std::uint64_t owner, bool is_added);
  void announce(EventType type, const Node& node);

  Step& step_;
  StepRows stored_;
  std::optional<Overlay> overlay_;
  Rows* rows_ = &stored_;
  const TreeSummary summary_before_;
  TreeSummary summary_;
};

}  // namespace conclave::daemon::zookeeper
