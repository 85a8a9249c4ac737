#pragma once

/// What a change of the ZooKeeper tree means for connections. Every server gets the same effects in
/// the same order, and passes them on before anything can read the changed state.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "api/zookeeper/protocol.h"

namespace conclave::daemon::zookeeper {

struct NodeEvent {
  api::zookeeper::EventType type;
  std::string path;
  /// Of the node at that moment; never nullptr. Events with equal ACLs share one.
  std::shared_ptr<const std::vector<api::zookeeper::Acl>> acl;
};

struct Effect {
  enum class Kind : std::uint8_t {
    removed,     ///< Nodes have changed without a session: they ended, or were restored.
    connected,   ///< The session was opened or resumed.
    wrote,       ///< The reply to the next write of the connection.
    closed,      ///< The same, and the write has ended the session.
    expired,     ///< The session has ended in another way.
    imported,    ///< An import has begun or finished.
    identities,  ///< An identity has changed.
  };

  Kind kind = Kind::removed;
  std::uint64_t zxid = 0;
  std::vector<NodeEvent> events = {};  ///< They precede the reply.
  std::uint64_t session = 0;
  std::uint64_t connection = 0;
  std::uint64_t timeout_ms = 0;  ///< Of `connected`.
  api::zookeeper::Code code = api::zookeeper::Code::ok;
  std::size_t failed_op = 0;
  std::vector<api::zookeeper::OpResult> results = {};  ///< One for each op, if all have succeeded.

  bool ends_session() const { return kind == Kind::closed || kind == Kind::expired; }
};

}  // namespace conclave::daemon::zookeeper
