#pragma once

/// What nodes and servers say to each other about the security of the cluster
/// (docs/internals/protocol.md 5). Records; fields are only ever added. Pure.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "api/model/field.h"
#include "api/model/security.h"

namespace conclave::daemon {

/// What a node is told besides its certificate.
struct NodeSecurity {
  /// ClusterSecurity::modify_index: of two, the higher one counts. 0: nothing was ever said.
  std::uint64_t number = 0;
  api::SecurityStep step = api::SecurityStep::open;
  std::vector<api::RevokedNode> revoked;  ///< `until` is not told.
  std::string token;  ///< Secret of the token that the node has for itself; "" = none.

  friend bool operator==(const NodeSecurity&, const NodeSecurity&) = default;
  static constexpr auto fields() {
    using api::field;
    using S = NodeSecurity;
    return api::FieldTable{field(1, "Number", &S::number), field(2, "Step", &S::step),
                           field(3, "Revoked", &S::revoked), field(4, "Token", &S::token)};
  }
};

/// What an agent wants in its certificate besides its own name and address: auto_encrypt.dns_san
/// and ip_san.
struct CertificateNames {
  std::vector<std::string> names;
  std::vector<std::string> addresses;

  friend bool operator==(const CertificateNames&, const CertificateNames&) = default;
  static constexpr auto fields() {
    using N = CertificateNames;
    return api::FieldTable{api::field(1, "Names", &N::names),
                           api::field(2, "Addresses", &N::addresses)};
  }
};

/// Begins a SecurityCall::problem that is about the catalog. Servers of 0.2.0 would refuse a call
/// with a field of its own for that, and show this one as it is.
inline constexpr std::string_view sync_problem_prefix = "cannot update the catalog: ";

/// "This is how far I am, what is new?": the request of tell_security, and of pass_security.
struct SecurityCall {
  std::string id;
  std::string name;
  api::SecurityStep step = api::SecurityStep::open;  ///< What it has carried out.
  bool has_token = false;
  std::string public_key;   ///< PEM; the private one stays with the node.
  std::string certificate;  ///< PEM; "" = it has none.
  std::string version;
  std::string problem;  ///< Why it has not carried out more; "" = nothing.
  CertificateNames more;

  static constexpr auto fields() {
    using api::field;
    using C = SecurityCall;
    return api::FieldTable{field(1, "ID", &C::id),
                           field(2, "Name", &C::name),
                           field(3, "Step", &C::step),
                           field(4, "HasToken", &C::has_token),
                           field(5, "PublicKey", &C::public_key),
                           field(6, "Certificate", &C::certificate),
                           field(7, "Version", &C::version),
                           field(8, "Problem", &C::problem),
                           field(9, "More", &C::more)};
  }
};

/// Its reply.
struct SecurityReply {
  NodeSecurity security;    ///< Without a token if the node has one.
  std::string certificate;  ///< PEM, followed by its authority's; "" = the present one is good.
  std::string ca_bundle;    ///< PEM of all that are to be trusted.
  Nanos ask_again{};        ///< After so long at the latest: then there is a new certificate.

  static constexpr auto fields() {
    using api::field;
    using R = SecurityReply;
    return api::FieldTable{
        field(1, "Security", &R::security), field(2, "Certificate", &R::certificate),
        field(3, "Authorities", &R::ca_bundle), field(4, "AskAgain", &R::ask_again)};
  }
};

/// The one question of a node without a certificate that is good: the details of Purpose::enrol.
/// With a join token, with the certificate that it had until lately, or by `auto_encrypt`.
struct EnrolCall {
  std::string id;
  std::string name;
  std::string address;  ///< IP at which others reach it.
  bool server = false;
  std::string public_key;   ///< PEM
  std::string pass;         ///< Id of a pass; "" = none.
  api::Bytes secret;        ///< Of the pass.
  std::string certificate;  ///< PEM, when there is no pass.
  /// The public key's owner has signed what only the two ends of the connection know.
  api::Bytes proof;
  /// Set by the server that was called, when it passes this on to the leader.
  bool is_proven = false;
  CertificateNames more;
  std::string token;  ///< Secret of the agent's token for access control; "" = none.

  static constexpr auto fields() {
    using api::field;
    using C = EnrolCall;
    return api::FieldTable{field(1, "ID", &C::id),
                           field(2, "Name", &C::name),
                           field(3, "Address", &C::address),
                           field(4, "Server", &C::server),
                           field(5, "PublicKey", &C::public_key),
                           field(6, "Pass", &C::pass),
                           field(7, "Secret", &C::secret),
                           field(8, "Certificate", &C::certificate),
                           field(9, "Proof", &C::proof),
                           field(10, "IsProven", &C::is_proven),
                           field(11, "More", &C::more),
                           field(12, "Token", &C::token)};
  }
};

/// The sentence of a refusal after which the node should ask again.
inline constexpr std::string_view former_self_is_alive =
    "a node of this name and address still counts as alive: stop it, or choose another name with "
    "-node";

/// Its answer. The node hears the rest when it tells a server how far it is.
struct EnrolReply {
  std::string certificate;  ///< PEM, followed by its authority's.
  std::uint64_t number = 0;
  api::SecurityStep step = api::SecurityStep::open;

  static constexpr auto fields() {
    using R = EnrolReply;
    return api::FieldTable{api::field(1, "Certificate", &R::certificate),
                           api::field(2, "Number", &R::number), api::field(3, "Step", &R::step)};
  }
};

/// How far a node is, as it has told a server.
struct NodeSecurityStatus {
  std::string id;
  api::SecurityStep step = api::SecurityStep::open;
  std::string version;
  std::string problem;
  Nanos certificate_ends{};  ///< Unix time; 0: it has none.
  Nanos silent_for{};        ///< Since this server heard from it.
  /// When its certificate was made. Only set once the CA was replaced: earlier releases refuse it.
  std::uint64_t certificate_revision = 0;

  static constexpr auto fields() {
    using api::field;
    using N = NodeSecurityStatus;
    return api::FieldTable{field(1, "ID", &N::id),
                           field(2, "Step", &N::step),
                           field(3, "Version", &N::version),
                           field(4, "Problem", &N::problem),
                           field(5, "CertificateEnds", &N::certificate_ends),
                           field(6, "SilentFor", &N::silent_for),
                           field(7, "CertificateRevision", &N::certificate_revision)};
  }
};

/// Reply of list_security; the request is empty.
struct NodeSecurityStatuses {
  std::vector<NodeSecurityStatus> nodes;

  static constexpr auto fields() {
    return api::FieldTable{api::field(1, "Nodes", &NodeSecurityStatuses::nodes)};
  }
};

}  // namespace conclave::daemon
