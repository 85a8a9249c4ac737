#include "daemon/services/acl/oidc.h"

#include <gtest/gtest.h>

#include <chrono>

#include "api/http/target.h"

namespace conclave::daemon {
namespace {

constexpr std::chrono::seconds now(1'700'000'000);

std::string validation_error(std::string_view document, std::string_view url = "https://issuer") {
  const auto issuer = read_issuer(api::parse_json(document).value(), url);
  return issuer ? "" : issuer.error().message;
}

TEST(Oidc, discovery_returns_the_issuer_name_and_key_url) {
  EXPECT_EQ(discovery_address("https://issuer/a/"),
            "https://issuer/a/.well-known/openid-configuration");
  EXPECT_EQ(validation_error(R"({"issuer":"https://issuer","jwks_uri":"https://keys/"})"), "");
  EXPECT_EQ(validation_error(R"({"issuer":"https://other","jwks_uri":"https://keys/"})"),
            "oidc: issuer did not match the issuer returned by provider, expected "
            "\"https://issuer\" got \"https://other\"");
  EXPECT_EQ(validation_error(R"({"issuer":"https://issuer"})"),
            "oidc: the issuer's discovery document has no jwks_uri");
  EXPECT_EQ(validation_error(R"({"issuer":"https://issuer","jwks_uri":"http://keys/"})"),
            "oidc: the issuer's discovery document has a URL without https: http://keys/");
  EXPECT_EQ(
      validation_error(R"({"issuer":"http://issuer","jwks_uri":"http://keys/"})", "http://issuer"),
      "");
  EXPECT_NE(validation_error("[]"), "");
}

TEST(Oidc, login_state_round_trips_or_is_rejected) {
  const auto seal = Seal::open("").value();
  const CodeLogin login{.method = "people",
                        .redirect_url = "http://localhost:1/",
                        .client_nonce = "c",
                        .nonce = "n",
                        .verifier = "v",
                        .meta = {{"a", "b"}},
                        .ends_at = 1'700'000'600};
  std::string state = seal_login(login, *seal).value();
  EXPECT_EQ(state.find_first_of("+/="), state.npos) << "it is part of an address";
  const auto opened = open_login(state, *seal, now);
  ASSERT_TRUE(opened) << opened.error().message;
  EXPECT_EQ(opened->verifier, "v");
  EXPECT_EQ(opened->meta.at("a"), "b");
  EXPECT_EQ(open_login(state, *seal, now + std::chrono::hours(1)).error().message,
            "Permission denied: the login took too long; log in again");
  EXPECT_FALSE(open_login(state, *Seal::open("").value(), now));
  state[state.size() / 2] = state[state.size() / 2] == 'A' ? 'B' : 'A';
  EXPECT_FALSE(open_login(state, *seal, now));
  for (const char* nonsense : {"", "!", "e30"}) EXPECT_FALSE(open_login(nonsense, *seal, now));
}

TEST(Oidc, only_configured_redirect_uris_are_allowed) {
  api::JwtConfig config;
  config.redirect_urls = {"https://panel.example/back", "http://localhost:8550/oidc/callback"};
  EXPECT_TRUE(may_redirect(config, "https://panel.example/back"));
  EXPECT_TRUE(may_redirect(config, "http://localhost:1234/oidc/callback"));
  for (const char* other :
       {"", "https://panel.example/", "https://panel.example:444/back",
        "https://panel.example/back/", "http://localhost:8550/other",
        "https://localhost:8550/oidc/callback", "http://127.0.0.1:8550/oidc/callback",
        "http://localhost.example/oidc/callback",
        "http://localhost:8550@elsewhere/oidc/callback"}) {
    EXPECT_FALSE(may_redirect(config, other)) << other;
  }
}

TEST(Oidc, login_url_has_all_required_parameters) {
  api::JwtConfig config;
  config.client_id = "a client";
  config.scopes = {"groups"};
  const OidcIssuer issuer{.authorization_url = "https://issuer/authorize?tenant=1"};
  // RFC 7636, appendix B.
  const CodeLogin login{.redirect_url = "http://localhost:1/?a=b&c",
                        .nonce = "n",
                        .verifier = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk"};
  const std::string address = authorization_address(config, issuer, login, "state");
  EXPECT_TRUE(address.starts_with("https://issuer/authorize?tenant=1&response_type=code&"));
  EXPECT_TRUE(address.contains("code_challenge=E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM&"));
  EXPECT_TRUE(address.contains("redirect_uri=" + api::percent_encode(login.redirect_url)));
  EXPECT_FALSE(address.contains(login.verifier));
  EXPECT_TRUE(code_exchange({}, {}, login, "one&time", ClientSecretIn::header)
                  .body.contains("code=" + api::percent_encode("one&time")));
}

}  // namespace
}  // namespace conclave::daemon
