#pragma once

/// The authority that a cluster has itself, and what it says in the certificates of nodes. Every
/// server has its key, sealed in the state, so certificates are renewed without a leader, too.

#include <string>
#include <string_view>

#include "api/model/member.h"
#include "api/model/security.h"
#include "base/core/duration.h"
#include "base/core/result.h"
#include "base/net/tls/certificates.h"
#include "base/run/seal.h"
#include "daemon/security/security_records.h"

namespace conclave::daemon {

/// So long after its end a certificate still gets its owner a new one, if it was not revoked: hosts
/// may be off for days.
inline constexpr Nanos return_max = std::chrono::hours(24 * 30);

/// Adds a new authority, before those that are trusted already: it signs from now on.
Result<void> add_ca(api::ClusterSecurity& security, Seal& seal, const std::string& datacenter,
                    Nanos unix_now);

/// What a node's certificate says.
struct NodeCertificate {
  const api::Member& member;
  const std::string& domain;  ///< "consul"
  std::string public_key;     ///< PEM
  std::uint64_t revision = 0;
  /// What the node would like to be called besides.
  CertificateNames more{};
};

/// Whether a node may have that name because it asks for it: a DNS name, or "*." and one, that is
/// not below the cluster's own domain. The cluster gives those: one of them makes a server.
bool may_ask_for(std::string_view name, std::string_view domain);

/// "server.dc1.consul": whose certificate has this name may act as a server.
std::string server_name(const std::string& datacenter, const std::string& domain);

/// A certificate, followed by that of its authority; "" if `present` (PEM, or "") will do: it says
/// the same and is in the first half of its time.
Result<std::string> certify(const NodeCertificate& wish, const std::string& present,
                            const api::ClusterSecurity& security, const Seal& seal, Nanos unix_now);

/// When half of the time of such a certificate is over, counted from now; zero if it is already.
Nanos renewal_due(const std::string& certificate, const api::ClusterSecurity& security,
                  Nanos unix_now);

/// True for a node whose certificates were revoked, and that shows no later one for its key. It
/// gets another only by a join token. False while the cluster lets in nodes without a certificate.
bool is_shut_out(const api::ClusterSecurity& security, const std::string& node,
                 const std::string& certificate, const std::string& public_key);

}  // namespace conclave::daemon
