// Certificates of `conclave tls`, judged by OpenSSL.

#include "base/net/tls/certificates.h"

#include <gtest/gtest.h>

#include "base/net/tls/listener_tls.h"
#include "base/run/clock.h"
#include "tests/tls_server/authority.h"

namespace conclave {
namespace {

constexpr Nanos day = std::chrono::hours(24);

CertifiedKey ca(CaRequest wish = {}) {
  wish.valid_for = 10 * day;
  return make_ca(wish, system_clock().wall_now()).value();
}

LeafRequest server_wish() {
  return {.common_name = "server.dc1.consul",
          .names = {"server.dc1.consul", "localhost"},
          .addresses = {"127.0.0.1", "::1"},
          .use = CertificateUse::server_and_client,
          .valid_for = day};
}

std::string error_of(const LeafRequest& wish, const CertifiedKey& signer) {
  const auto made = make_certificate(wish, signer, system_clock().wall_now());
  return made ? "no error" : made.error().message;
}

TEST(Certificates, that_are_made_can_be_used) {
  const CertifiedKey signer = ca();
  const Nanos now = system_clock().wall_now();
  const auto made = make_certificate(server_wish(), signer, now);
  ASSERT_TRUE(made) << made.error().message;
  const TemporaryFile root(signer.certificate);
  const TemporaryFile certificate(made->certificate);
  const TemporaryFile key(made->key);
  const auto tls = ListenerTls::open(
      {.ca_file = root.path(), .certificate_file = certificate.path(), .key_file = key.path()});
  ASSERT_TRUE(tls) << tls.error().message;
  const auto valid = (*tls)->validity();
  ASSERT_TRUE(valid);
  EXPECT_EQ(valid->until - valid->from, day);
}

TEST(Certificates, are_refused_with_a_reason) {
  const CertifiedKey signer = ca();
  LeafRequest wish = server_wish();
  wish.addresses = {"nonsense"};
  EXPECT_EQ(error_of(wish, signer), "\"nonsense\" is not an IP address");
  wish = server_wish();
  wish.valid_for = Nanos{};
  EXPECT_NE(error_of(wish, signer).find("x509: certificate has expired"), std::string::npos);
  EXPECT_EQ(error_of(server_wish(), {.certificate = signer.certificate, .key = ca().key}),
            "the CA's key does not belong to its certificate");
  EXPECT_EQ(error_of(server_wish(), {.certificate = "", .key = signer.key}),
            "the CA's file has no certificate");
}

TEST(Certificates, keep_to_the_domains_of_their_authority) {
  const CertifiedKey signer = ca({.domains = {"consul", "localhost"}});
  EXPECT_EQ(error_of(server_wish(), signer), "no error");
  LeafRequest wish = server_wish();
  wish.names.emplace_back("web.notconsul");
  EXPECT_EQ(error_of(wish, signer),
            "x509: a root or intermediate certificate is not authorized to sign for this name: DNS "
            "name \"web.notconsul\" is not permitted by any constraint");
}

}  // namespace
}  // namespace conclave
