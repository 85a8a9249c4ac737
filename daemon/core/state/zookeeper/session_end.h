#pragma once

/// The end of a ZooKeeper session. The session is gone at once. From bounded_steps_level on, the
/// ephemeral nodes that do not fit into the command go in a job, and each step has its own zxid.

#include <cstdint>

#include "daemon/core/state/step.h"

namespace conclave::daemon::zookeeper {

class Tree;

/// The events go to the tree's last effect. If that is `closed` and nodes remain, it becomes
/// `expired`, and the job's last step has the effect `closed`, which is the client's reply.
void end_session(Tree& tree, std::uint64_t id);
/// One step of RemovalKind::ephemeral_nodes.
void continue_session_end(Step& step, Removal removal);

}  // namespace conclave::daemon::zookeeper
