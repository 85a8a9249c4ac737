// Certificates between nodes, with and without the cluster's key, over real sockets.

#include "base/net/tls/node_tls.h"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <functional>
#include <optional>

#include "base/net/dial.h"
#include "base/net/listener.h"
#include "base/net/tls/certificates.h"
#include "base/run/clock.h"
#include "tests/support/tls_server/authority.h"

namespace conclave {
namespace {

using namespace std::chrono_literals;

constexpr const char* server_name = "server.dc1.consul";

/// A node's certificate files.
struct CertFiles {
  CertFiles(const Authority& signer, const std::string& name)
      : CertFiles(signer, signer.issue({.dns_names = {name}})) {}
  CertFiles(const Authority& signer, const Identity& identity)
      : root(signer.certificate()), certificate(identity.certificate), key(identity.key) {}

  NodeTlsOptions options() const {
    return {.tls = {.ca_file = root.path(),
                    .certificate_file = certificate.path(),
                    .key_file = key.path()}};
  }
  NodeTlsOptions strict() const {
    NodeTlsOptions options = this->options();
    options.verify_incoming = options.verify_outgoing = true;
    options.server_name = server_name;
    return options;
  }

  TemporaryFile root;
  TemporaryFile certificate;
  TemporaryFile key;
};

NodeTls with(const NodeTlsOptions& options, const std::string& key = "") {
  auto keyring = key.empty() ? nullptr : std::make_shared<TlsKeyring>(std::vector{key});
  return {std::move(keyring), NodeCertificates::open(options).value()};
}

NodeTls with_key(const std::string& key) {
  return std::make_shared<TlsKeyring>(std::vector<std::string>{key});
}

class NodePort : public testing::Test {
 protected:
  /// Returns "welcome", or the reason the connection failed.
  std::string meet(const NodeTls& called, const NodeTls& caller, Purpose purpose = Purpose::rpc) {
    Listener listener(
        loop, {.hello_timeout_ms = 120'000}, called,
        [this](std::shared_ptr<FramedStream> stream, const Hello&) {
          caller_may_serve = stream->peer_may_serve();
          loop.spawn("answer", answer(std::move(stream)));
        },
        metrics);
    const int descriptor = listen_on("127.0.0.1", 0, "ports.server").value();
    sockaddr_in at{};
    socklen_t size = sizeof at;
    ::getsockname(descriptor, reinterpret_cast<sockaddr*>(&at), &size);
    listener.serve(descriptor);
    std::optional<Result<Dialled>> result;
    DialOptions dial_options{.address = "127.0.0.1:" + std::to_string(ntohs(at.sin_port)),
                             .hello = {purpose, "details"},
                             .timeout = 60s,
                             .tls = caller,
                             .examine = examine};
    loop.spawn("dial", dial_into(&loop, std::move(dial_options), &result));
    const Nanos deadline = system_clock().boot_now() + 60s;
    while (!result && system_clock().boot_now() < deadline) loop.context().run_one_for(10ms);
    if (!result) return "nothing happened";
    if (!*result) return result->error().message;
    called_may_serve = (*result)->stream->peer_may_serve();
    return (*result)->answer.refusal ? (*result)->answer.refusal->sentence
                                     : (*result)->answer.details;
  }
  static Task<void> answer(std::shared_ptr<FramedStream> stream) {
    const std::string bytes = encode_welcome("welcome");
    std::ignore = co_await stream->write(bytes);
  }
  static Task<void> dial_into(Loop* loop, DialOptions dial_options,
                              std::optional<Result<Dialled>>* out) {
    *out = co_await dial(*loop, std::move(dial_options));
  }

  Metrics metrics;
  std::function<Result<std::string>(const TlsStream&)> examine;
  Loop loop{"port"};
  bool caller_may_serve = false;
  bool called_may_serve = false;
  Authority ca;
  CertFiles server{ca, server_name};
  CertFiles agent{ca, "client.dc1.consul"};
  CertFiles untrusted{Authority(), server_name};
  const std::string key = std::string(16, '1');
  const std::string other_key = std::string(16, '2');
};

testing::AssertionResult says(const std::string& all, const std::string& part) {
  if (all.contains(part)) return testing::AssertionSuccess();
  return testing::AssertionFailure() << "\"" << all << "\" does not say \"" << part << "\"";
}

TEST_F(NodePort, accepts_only_certificates_from_its_ca) {
  EXPECT_EQ(meet(with(server.strict()), with(server.strict())), "welcome");
  EXPECT_TRUE(caller_may_serve);
  EXPECT_TRUE(says(meet(with(server.strict()), with(untrusted.options())), "remote error: tls: "));
  EXPECT_TRUE(says(meet(with(untrusted.options()), with(server.strict())),
                   "certificate signed by unknown authority"));
  EXPECT_TRUE(says(meet(with(server.strict()), {}), "verify_incoming set"));
}

// CVE-2021-37219
TEST_F(NodePort, lets_only_servers_act_as_servers) {
  EXPECT_EQ(meet(with(server.strict()), with(agent.strict())), "welcome");
  EXPECT_FALSE(caller_may_serve);
  EXPECT_TRUE(says(meet(with(server.strict()), with(agent.strict()), Purpose::raft),
                   "the peer's certificate is not valid for server.dc1.consul"));
  EXPECT_EQ(meet(with(server.strict()), with(server.strict()), Purpose::raft), "welcome");
}

// CVE-2019-9764
TEST_F(NodePort, host_cannot_impersonate_a_server_with_another_name) {
  EXPECT_TRUE(says(meet(with(agent.options()), with(server.strict()), Purpose::raft),
                   "the peer's certificate is not valid for server.dc1.consul"));
  // An RPC connection succeeds, because agents also accept calls. api/rpc checks that the peer is a
  // server before sending a server-only call.
  EXPECT_EQ(meet(with(agent.options()), with(server.strict())), "welcome");
  EXPECT_FALSE(called_may_serve);
  EXPECT_EQ(meet(with(server.strict()), with(server.strict())), "welcome");
  EXPECT_TRUE(called_may_serve);
}

// CVE-2018-19653
TEST_F(NodePort, verify_outgoing_never_uses_plaintext) {
  NodeTlsOptions verifies = agent.options();
  verifies.verify_outgoing = true;
  EXPECT_TRUE(says(meet({}, with(verifies)), "does not support TLS"));
}

TEST_F(NodePort, requires_the_cluster_key_in_addition_to_certificates) {
  EXPECT_EQ(meet(with(server.strict(), key), with(server.strict(), key)), "welcome");
  EXPECT_TRUE(says(meet(with(server.strict(), key), with(server.strict(), other_key)),
                   "does not accept our `encrypt` key"));
  EXPECT_TRUE(says(meet(with(server.strict(), key), with(server.strict())),
                   "the caller did not prove that it has the key"));
  EXPECT_TRUE(says(meet(with(server.strict()), with(server.strict(), key)),
                   "does not accept our `encrypt` key"));
  EXPECT_TRUE(says(meet(with(server.strict(), key), with_key(key)),
                   "the peer requires a certificate, but this node has none"));
}

TEST_F(NodePort, without_verification_accepts_nodes_that_have_no_certificates_yet) {
  const NodeTls some = with(server.options());
  EXPECT_EQ(meet(some, {}), "welcome");
  EXPECT_EQ(meet({}, some), "welcome");
  EXPECT_EQ(meet(some, some), "welcome");
  const NodeTls both = with(server.options(), key);
  EXPECT_EQ(meet(both, with_key(key)), "welcome");
  EXPECT_EQ(meet(with_key(key), both), "welcome");
  EXPECT_TRUE(says(meet(both, {}), "this cluster has `encrypt` set"));
  EXPECT_TRUE(says(meet({}, with(server.strict())), "does not support TLS"));
}

/// A node certificate issued by the cluster's built-in CA.
struct Certified {
  Certified(const CertifiedKey& signer, const std::string& name, bool serves)
      : made(make_certificate({.common_name = name,
                               .names = {serves ? server_name : "client.dc1.consul"},
                               .uri = node_uri({.name = name, .id = "id", .revision = 5}),
                               .valid_for = 1h},
                              signer, system_clock().wall_now())
                 .value()),
        root(signer.certificate),
        certificate(made.certificate + signer.certificate),
        key(made.key) {}

  NodeTlsOptions strict(std::vector<RevokedCertificates> revoked = {}) const {
    return {.tls = {.ca_file = root.path(),
                    .certificate_file = certificate.path(),
                    .key_file = key.path(),
                    .revoked = std::move(revoked)},
            .verify_incoming = true,
            .verify_outgoing = true,
            .server_name = server_name};
  }

  /// Options that accept any peer.
  NodeTlsOptions options_without_demands() const {
    NodeTlsOptions options = strict();
    options.verify_incoming = options.verify_outgoing = false;
    options.server_name.clear();
    return options;
  }

  CertifiedKey made;
  TemporaryFile root;
  TemporaryFile certificate;
  TemporaryFile key;
};

class CertifiedPort : public NodePort {
 protected:
  const CertifiedKey signer = make_ca({.valid_for = 1h}, system_clock().wall_now()).value();
  const Certified one{signer, "one", true};
  const Certified two{signer, "two", false};
};

// GHSA-3wh4-j44w-pg92
TEST_F(CertifiedPort, refuses_revoked_certificates_on_both_sides) {
  EXPECT_EQ(meet(with(one.strict({{"two", 5}})), with(two.strict())), "welcome");
  EXPECT_TRUE(
      says(meet(with(one.strict({{"two", 6}})), with(two.strict())), "revoked certificate"));
  EXPECT_TRUE(
      says(meet(with(one.strict()), with(two.strict({{"one", 6}}))), "certificate was revoked"));
}

TEST_F(CertifiedPort, tells_the_reason_to_a_caller_that_writes_after_the_refusal) {
  // In TLS 1.3, the caller's handshake ends before the port has checked its certificate.
  examine = [&](const TlsStream&) -> Result<std::string> {
    loop.context().run_for(100ms);
    return "details";
  };
  EXPECT_TRUE(
      says(meet(with(one.strict({{"two", 6}})), with(two.strict())), "revoked certificate"));
}

TEST_F(CertifiedPort, takes_a_revocation_even_if_its_own_certificate_file_is_unusable) {
  const NodeTls called = with(one.strict());
  NodeTlsOptions unusable = one.strict({{"two", 6}});
  unusable.tls.certificate_file += ".missing";
  EXPECT_FALSE(called.certificates->reload(unusable));
  EXPECT_TRUE(says(meet(called, with(two.strict())), "revoked certificate"));
  const CertifiedNode connected{.name = "two", .id = "id", .revision = 5};
  EXPECT_TRUE(called.certificates->is_revoked(connected, true));
  EXPECT_EQ(meet(called, with(one.strict())), "welcome");
}

TEST_F(CertifiedPort, unauthenticated_peers_may_only_request_a_certificate) {
  const NodeTls untrusted(nullptr, NodeCertificates::of_unauthenticated());
  EXPECT_TRUE(says(meet(with(one.strict()), untrusted), "presented no certificate"));
  EXPECT_EQ(meet(with(one.strict()), untrusted, Purpose::enrol), "welcome");
  EXPECT_TRUE(
      says(meet(with(one.options_without_demands()), {}, Purpose::enrol), "is not encrypted"));
}

TEST_F(CertifiedPort, unauthenticated_peers_verify_it_by_its_ca) {
  examine = [&](const TlsStream& tls) -> Result<std::string> {
    const std::string ca = fingerprint_of(signer.certificate);
    EXPECT_TRUE(tls.is_certified_by(ca, server_name));
    EXPECT_FALSE(tls.is_certified_by(ca, "server.dc2.consul"));
    EXPECT_FALSE(tls.is_certified_by(fingerprint_of(one.made.certificate), server_name));
    return refuse("enough seen");
  };
  const NodeTls untrusted(nullptr, NodeCertificates::of_unauthenticated());
  EXPECT_TRUE(says(meet(with(one.strict()), untrusted, Purpose::enrol), "enough seen"));
}

}  // namespace
}  // namespace conclave
