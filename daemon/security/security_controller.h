#pragma once

/// The security of the cluster on every server: it makes the certificates of nodes and tells them
/// how far the cluster is closed; the leader leads it from step to step. Main thread, but for
/// SecurityOperations.
///
/// Nodes tell their server how far they are, when they have got somewhere and when the server says
/// that there is something new (LeaseReply::security). The leader asks the servers for what they
/// have heard, so that a new leader knows as much as the one before.

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "api/rpc/rpc.h"
#include "base/core/result.h"
#include "base/net/repeats.h"
#include "daemon/members/membership_parts.h"
#include "daemon/security/acl_reconciler.h"
#include "daemon/security/security_operations.h"
#include "daemon/security/security_records.h"

namespace conclave::daemon {

class SecurityController final : public SecurityOperations {
 public:
  SecurityController(MembershipParts& parts, AclReconciler& access)
      : parts_(parts), access_(access) {}

  /// Several times a second.
  void tick();
  /// LeaseReply::security, for a node that has renewed its lease here.
  std::uint64_t version_for(const std::string& id);

  // --- what nodes call, and this server for itself
  Task<Result<SecurityReply>> tell(SecurityCall call);
  Task<Result<std::string>> on_tell(api::RpcPeer peer, std::string body);
  Task<Result<std::string>> on_pass(std::string body);
  Task<Result<std::string>> on_list();

  // --- the leader's
  /// Once a second: makes the authority that `auto_encrypt` needs.
  Task<void> round();
  /// The certificates that the node has are refused from now on, and so is its token.
  Task<Result<void>> revoke(std::string node);
  /// Whether a node can take no part in the cluster after that.
  bool revocation_shuts_out() {
    return read().step >= api::SecurityStep::enclosed && !parts_.options.certifies_agents;
  }
  void add_revoked(api::ClusterSecurity& security, const std::string& node) const;
  /// As it is now; a new cluster's is open.
  api::ClusterSecurity read();
  /// ErrorCode::unavailable if somebody else has changed it since it was read.
  Task<Result<void>> write(api::ClusterSecurity security);

  // SecurityOperations
  Task<Result<api::SecurityReport>> security_report() override;
  Task<Result<void>> change_security(api::SecurityChange wish) override;
  Task<Result<api::NewJoinToken>> create_join_token(api::JoinTokenRequest wish) override;
  Task<Result<void>> remove_join_token(std::string id) override;

 private:
  struct Heard {
    NodeSecurityStatus status;
    Nanos at{};
  };

  template <class T>
  Task<T> on_main(Task<T> task);
  void note(const SecurityCall& call);
  Result<SecurityReply> answer(const SecurityCall& call);
  Task<Result<SecurityReply>> pass_on(SecurityCall call);

  Task<Result<void>> create_ca();

  std::vector<NodeSecurityStatus> statuses() const;
  Task<std::map<std::string, NodeSecurityStatus>> ask_servers();
  Task<Result<NodeSecurityStatuses>> ask(std::string address);
  api::SecurityReport report_of(const std::map<std::string, NodeSecurityStatus>& statuses);

  Task<Result<api::SecurityReport>> report_on_main();
  Task<Result<void>> change_on_main(api::SecurityChange wish);
  /// Takes the replacement of the CA to its next phase, which `phase` has to name.
  Task<Result<void>> rotate(std::string phase);
  Task<Result<api::NewJoinToken>> create_join_token_on_main(api::JoinTokenRequest wish);
  Task<Result<void>> remove_join_token_on_main(std::string id);

  MembershipParts& parts_;
  AclReconciler& access_;
  std::uint64_t number_ = 0;            ///< ClusterSecurity::modify_index.
  std::string own_address_;             ///< As the member table had it at the last tick.
  std::map<std::string, Heard> heard_;  ///< By id: who has told this server something.
  Nanos next_cleaning_{};
  bool in_round_ = false;
  Repeats said_;
};

}  // namespace conclave::daemon
