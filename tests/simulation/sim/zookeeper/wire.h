#pragma once

/// The client's side of ZooKeeper's encoding. Replies are rendered as text, so that a violation can
/// show what came and what should have.

#include <compare>
#include <cstdint>
#include <map>
#include <string>

#include "api/zookeeper/jute.h"
#include "tests/simulation/sim/zookeeper/model.h"

namespace conclave::sim {

struct TreeWatch {
  /// In the order of the lists in setWatches.
  enum class Kind : std::uint8_t { data, exist, child, persistent, recursive };

  Kind kind;
  std::string path;

  bool is_one_time() const { return kind < Kind::persistent; }
  bool is_triggered_by(const TreeEvent& event) const;
  friend auto operator<=>(const TreeWatch&, const TreeWatch&) = default;
};
/// With the zxid of the reply that has set each.
using TreeWatches = std::map<TreeWatch, std::uint64_t>;

struct TreeRequest {
  zk::OpCode opcode;
  std::string path = {};
  bool flag = false;  ///< Of a read: it sets a watch. Of addWatch: it is recursive.
  daemon::ZkWrite write = {};
  TreeWatches restored = {};
  std::int32_t xid = 0;
  /// Of setWatches: the last zxid seen. Of sync: what was committed when it was sent.
  std::uint64_t zxid = 0;

  bool is_write() const { return write.closes_session || !write.ops.empty(); }
};

zk::OpCode opcode_of(const zk::NodeOp& op);
/// Both return a frame with its length.
std::string encode_handshake(std::uint64_t last_zxid, std::uint64_t timeout_ms,
                             std::uint64_t session, const std::string& password);
std::string encode_request(const TreeRequest& request);

/// Takes the error and the body from `in`.
std::string render_reply(zk::OpCode opcode, zk::JuteReader& in);
/// The same text for what the model says. `node`: nullptr = it is missing.
std::string expected_reply(const TreeRequest& request, const WriteAnswer& answer);
std::string expected_reply(const TreeRequest& request, const Znode* node);

}  // namespace conclave::sim
