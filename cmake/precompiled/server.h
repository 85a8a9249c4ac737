#pragma once

/// The headers and template instances that most libraries of a server need. An edit to one of these
/// headers rebuilds all those libraries, so add only those that about ten unity files include.

#include "cmake/precompiled/library.h"
#include "daemon/cluster/members/operations.h"
#include "daemon/core/request/authorization/permissions.h"
#include "daemon/core/request/authorization/permitted_rows.h"
#include "daemon/core/request/read.h"
#include "daemon/core/request/write.h"
#include "daemon/core/state/state_machine.h"
#include "daemon/core/state/step.h"
#include "daemon/core/tables/acl.h"
#include "daemon/core/tables/checks.h"
#include "daemon/core/tables/etcd/keyspace.h"
#include "daemon/core/tables/history/retention.h"
#include "daemon/core/tables/kv.h"
#include "daemon/core/tables/locks.h"
#include "daemon/core/tables/restore_aftermath.h"
#include "daemon/core/tables/row.h"
#include "daemon/core/tables/services.h"
#include "daemon/core/tables/zookeeper/nodes.h"
#include "raft/core/ports.h"

namespace conclave::precompiled {

template <class... Alternatives>
void use_commands(std::variant<Alternatives...>& variant) {
  (use_value(unboxed(*std::get_if<Alternatives>(&variant))), ...);
  const auto ignore = [](const auto&) {};
  (daemon::visit_body(ignore, Unboxed<Alternatives>{}), ...);
}

inline void use_server_types(daemon::Command& command) {
  use_commands(command.body);
  use_containers<daemon::Command>();
  use_containers<daemon::Outcome>();
  use_containers<daemon::Topic>();
  use_containers<api::Session>();
  use_containers<api::AclToken>();
  use_containers<api::KvEntry>();
  use_containers<api::Member>();
  use_containers<api::zookeeper::Acl>();
  use_containers<daemon::Hold>();
  use_containers<daemon::RaftServerView>();
  use_containers<raft::Server>();
  use_result<daemon::Evaluation>();
  use_result<daemon::Meta>();
  use_result<daemon::ChangeSet>();
  std::ignore = use_task<Result<daemon::Outcome>>(nullptr);
}

}  // namespace conclave::precompiled
