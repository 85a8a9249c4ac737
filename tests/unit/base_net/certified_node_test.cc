// Which node a certificate is for, and whether it was revoked.

#include "base/net/tls/certified_node.h"

#include <gtest/gtest.h>

#include "base/net/tls/certificates.h"
#include "base/run/clock.h"

namespace conclave {
namespace {

TEST(CertifiedNode, round_trips) {
  for (const char* name : {"web-1", "a/b?c#d", "ümlaut %41", "*", "..", " "}) {
    const CertifiedNode node{.name = name, .id = "1f0c4c2e-8a57", .revision = 17};
    EXPECT_EQ(parse_node_uri(node_uri(node)), node) << node_uri(node);
  }
  EXPECT_EQ(node_uri({.name = "a b", .id = "1", .revision = 2}), "conclave://node/1/2/a%20b");
}

TEST(CertifiedNode, other_formats_are_rejected) {
  for (const char* uri :
       {"", "https://node/1/2/a", "conclave://node/1/2/", "conclave://node/1/a", "conclave://node/",
        "conclave://node/1/-2/a", "conclave://node/1/2/a%2", "conclave://node/1/2/%61",
        "conclave://node/1/2/a%2f", "conclave://node/1/2/a/b"}) {
    EXPECT_FALSE(parse_node_uri(uri)) << uri;
  }
}

TEST(CertifiedNode, is_revoked_by_name_and_revision) {
  const CertifiedNode node{.name = "Web", .id = "1", .revision = 5};
  EXPECT_FALSE(is_revoked(node, {}));
  EXPECT_FALSE(is_revoked(node, {{"web", 5}, {"other", 9}}));
  EXPECT_TRUE(is_revoked(node, {{"other", 1}, {"web", 6}}));
}

TEST(NodeCertificate, is_issued_without_the_signer_seeing_the_private_key) {
  const Nanos now = system_clock().wall_now();
  const auto ca = make_ca({.valid_for = std::chrono::hours(9)}, now).value();
  const std::string key = make_key().value();
  const LeafRequest spec{.common_name = "a",
                         .names = {"a.node.dc1.consul"},
                         .addresses = {"10.0.0.1"},
                         .uri = node_uri({.name = "a", .id = "1", .revision = 2}),
                         .valid_for = std::chrono::hours(2),
                         .backdated = std::chrono::hours(1),
                         .public_key = public_key_of(key).value()};
  const auto made = make_certificate(spec, ca, now);
  ASSERT_TRUE(made) << made.error().message;
  EXPECT_EQ(made->key, "");
  const auto facts = read_certificate(made->certificate);
  ASSERT_TRUE(facts);
  EXPECT_EQ(facts->until - facts->from, std::chrono::hours(3));
  EXPECT_EQ(facts->node, (CertifiedNode{.name = "a", .id = "1", .revision = 2}));
  EXPECT_TRUE(fulfils(made->certificate, spec, ca.certificate));
  LeafRequest other = spec;
  other.addresses = {"10.0.0.2"};
  EXPECT_FALSE(fulfils(made->certificate, other, ca.certificate));
  other = spec;
  other.names.emplace_back("server.dc1.consul");
  EXPECT_FALSE(fulfils(made->certificate, other, ca.certificate));
  const auto stranger = make_ca({.valid_for = std::chrono::hours(9)}, now).value();
  EXPECT_FALSE(fulfils(made->certificate, spec, stranger.certificate));
  EXPECT_TRUE(
      is_issued_by(made->certificate, stranger.certificate + ca.certificate, spec.public_key));
  EXPECT_FALSE(is_issued_by(made->certificate, stranger.certificate, spec.public_key));
  EXPECT_TRUE(is_signed(spec.public_key, "text", sign(key, "text")));
  EXPECT_FALSE(is_signed(spec.public_key, "text", sign(key, "test")));
  EXPECT_FALSE(is_signed(spec.public_key, "text", sign(make_key().value(), "text")));
  EXPECT_FALSE(read_certificate("nonsense"));
}

}  // namespace
}  // namespace conclave
