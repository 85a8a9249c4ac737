#pragma once

/// What a leader does for access control: it sees to it that every server can take part and has the
/// keys of the seal, then that the built-in objects and the initial management token are there, and
/// removes tokens whose time is over. In a cluster that is being closed (api/model/security.h) the
/// key of its authority needs the seal, too. Main thread.

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "api/model/acl.h"
#include "api/model/field.h"
#include "api/model/security.h"
#include "api/rpc/rpc.h"
#include "base/core/result.h"
#include "base/net/repeats.h"
#include "daemon/command/command.h"
#include "daemon/members/membership_parts.h"
#include "daemon/members/seal_exchange.h"
#include "daemon/security/node_tokens.h"
#include "raft/core/configuration.h"

namespace conclave::daemon {

class AclReconciler {
 public:
  explicit AclReconciler(MembershipParts& parts) : parts_(parts), node_tokens_(parts) {}

  void set_leading(bool leading);
  /// Once a second. Returns when the round is done; a second one at the same time returns at once.
  Task<void> round();
  /// What has to be there before the cluster takes that step. An error says what is in the way.
  Task<Result<void>> prepare(api::SecurityStep step);
  NodeTokens& node_tokens() { return node_tokens_; }
  /// From the leader: takes its keys, and answers with all that are here.
  Task<Result<std::string>> on_exchange(api::RpcPeer peer, std::string body);

 private:
  /// Access control is on, or the cluster has an authority.
  bool is_needed();
  Task<void> look();
  /// An error if one of them has not answered, or cannot take part.
  Task<Result<void>> tell_servers();
  Task<Result<void>> tell(raft::Server server);
  Task<Result<void>> raise_level();
  Task<Result<void>> take_over_consul_records();
  Task<Result<void>> write_what_is_missing();
  Task<Result<void>> remove_ended();
  Task<Result<void>> remove_orphans();
  Task<Result<void>> write(WriteAcl body);
  void tell_failure(const std::string& what, const Error& error);

  MembershipParts& parts_;
  NodeTokens node_tokens_;
  /// Which keys each server has, by its id; since this server leads.
  std::map<std::string, std::vector<std::string>> told_;
  bool leading_ = false;
  bool in_round_ = false;
  bool may_have_orphans_ = false;
  Repeats said_;
};

}  // namespace conclave::daemon
