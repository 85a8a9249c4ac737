#pragma once

/// How far a cluster is closed, one replicated value for all of it: `conclave cluster secure` leads
/// it from step to step (daemon/security/security_controller.h). The cluster's own certificate
/// authority is in it, its key sealed.

#include <cstdint>
#include <string>
#include <vector>

#include "api/model/field.h"
#include "base/core/duration.h"

namespace conclave::api {

/// Each step needs that every node has taken the one before, so that at any time all understand
/// each other. Back it goes in the same way. The numbers are stored.
enum class SecurityStep : std::uint8_t {
  open = 0,
  certified = 1,  ///< Nodes get certificates, and answer calls with and without TLS.
  encrypted = 2,  ///< They call each other with TLS, and look at certificates. HTTPS is open.
  enclosed = 3,   ///< They refuse callers without a certificate.
  known = 4,      ///< There is access control, which allows everything yet; nodes have tokens.
  closed = 5,     ///< Whatever no token allows is refused.
};

template <>
inline constexpr std::uint64_t enum_end<SecurityStep> = 6;

/// The phases of replacing the CA (daemon/security/rotation.h), in their order. The numbers are
/// stored.
enum class RotationPhase : std::uint8_t {
  done = 0,     ///< There is one CA.
  trusted = 1,  ///< A new CA is trusted beside the old one, which still signs.
  signing = 2,  ///< The new one signs; the old one is still trusted.
};

template <>
inline constexpr std::uint64_t enum_end<RotationPhase> = 3;

/// Lets new nodes in: whoever knows the secret gets a certificate for his own name.
struct JoinTokenRecord {
  std::string id;     ///< It may be shown, unlike the secret.
  Bytes secret_hash;  ///< SHA-256.
  std::string description;
  bool for_servers = false;     ///< As a server, too.
  std::uint64_t uses_left = 0;  ///< 0: any number.
  Nanos expires_at{};           ///< Unix time.

  friend bool operator==(const JoinTokenRecord&, const JoinTokenRecord&) = default;
  static constexpr auto fields() {
    using P = JoinTokenRecord;
    return FieldTable{field(1, "ID", &P::id),
                      field(2, "SecretHash", &P::secret_hash, Show::never),
                      field(3, "Description", &P::description),
                      field(4, "ForServers", &P::for_servers),
                      field(5, "UsesLeft", &P::uses_left),
                      field(6, "ExpiresAt", &P::expires_at, Show::never)};
  }
};

/// Certificates of this node that were made before are refused. What was first is told by revisions
/// of the state, because clocks may be wrong.
struct RevokedNode {
  std::string node;
  std::uint64_t before = 0;  ///< Revision; 0 becomes that of the command that writes it.
  Nanos until{};             ///< Unix time: those certificates have ended, and this is forgotten.

  friend bool operator==(const RevokedNode&, const RevokedNode&) = default;
  static constexpr auto fields() {
    return FieldTable{field(1, "Node", &RevokedNode::node),
                      field(2, "Before", &RevokedNode::before),
                      field(3, "Until", &RevokedNode::until, Show::never)};
  }
};

struct ClusterSecurity {
  SecurityStep step = SecurityStep::open;
  std::string ca_bundle;  ///< PEM of all that are trusted; the first one signs.
  Bytes sealed_key;       ///< Of the first one (base/run/seal.h).
  Nanos certificate_ttl{std::chrono::hours(72)};
  std::vector<JoinTokenRecord> join_tokens;
  std::vector<RevokedNode> revoked;
  std::uint64_t create_index = 0;  ///< Set by apply, like the next.
  std::uint64_t modify_index = 0;
  // Since feature level 8.
  RotationPhase rotation = RotationPhase::done;
  Bytes next_sealed_key;  ///< Of the CA that is trusted and does not sign yet.
  /// The revision at which the phase began; certificates from before are renewed. 0: the CA was
  /// never replaced. Apply puts its revision in the place of `rotation_begins_now`.
  std::uint64_t rotated_at = 0;
  static constexpr std::uint64_t rotation_begins_now = UINT64_MAX;

  friend bool operator==(const ClusterSecurity&, const ClusterSecurity&) = default;
  static constexpr auto fields() {
    using S = ClusterSecurity;
    return FieldTable{field(1, "Step", &S::step, Show::never),
                      field(2, "Authorities", &S::ca_bundle),
                      field(3, "SealedKey", &S::sealed_key, Show::never),
                      field(4, "CertificateTTL", &S::certificate_ttl, Show::never),
                      field(5, "Passes", &S::join_tokens),
                      field(6, "Revoked", &S::revoked),
                      field(7, "CreateIndex", &S::create_index),
                      field(8, "ModifyIndex", &S::modify_index),
                      field(9, "Rotation", &S::rotation, Show::never),
                      field(10, "NextSealedKey", &S::next_sealed_key, Show::never),
                      field(11, "RotatedAt", &S::rotated_at, Show::never)};
  }
};

}  // namespace conclave::api
