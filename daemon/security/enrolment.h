#pragma once

/// Certificates for nodes that cannot show one: new ones, which have a join token, those that were
/// away until theirs had ended, and with `auto_encrypt` every agent that asks. Main thread.

#include <cstddef>
#include <string>

#include "base/core/result.h"
#include "base/net/tls/tls_stream.h"
#include "daemon/members/membership_parts.h"
#include "daemon/security/security_controller.h"
#include "daemon/security/security_records.h"

namespace conclave::daemon {

/// What both ends of a connection sign or check as EnrolCall::proof.
std::string enrolment_binding(const TlsStream& tls);

class Enrolment {
 public:
  Enrolment(MembershipParts& parts, SecurityController& security)
      : parts_(parts), security_(security) {}

  /// A stranger's hello, and the details of the answer. Errors are told to him.
  Task<Result<std::string>> on_unauthenticated(std::string details, std::string binding);
  /// Passed on by another server.
  Task<Result<std::string>> on_pass(std::string body);

 private:
  Task<Result<std::string>> enrol(EnrolCall call);
  Task<Result<std::string>> enrol_as_leader(EnrolCall call);
  /// Whether the node gets one. Changes `security` only if there is something to write.
  Result<void> judge(const EnrolCall& call, api::ClusterSecurity& security, Nanos now) const;
  Result<void> judge_agent(const EnrolCall& call) const;

  MembershipParts& parts_;
  SecurityController& security_;
  std::size_t strangers_ = 0;  ///< That are being answered.
};

}  // namespace conclave::daemon
