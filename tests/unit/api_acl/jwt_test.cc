#include "api/acl/jwt.h"

#include <gtest/gtest.h>
#include <openssl/bio.h>
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/pem.h>

#include <memory>

#include "api/acl/public_key.h"
#include "api/codec/writer.h"
#include "base/core/text.h"

namespace conclave::api {
namespace {

using std::chrono::seconds;

constexpr seconds now(1'700'000'000);

std::string to_base64url(std::string_view bytes) {
  std::string text = encode_base64(bytes);
  for (char& c : text) {
    if (c == '+') c = '-';
    if (c == '/') c = '_';
  }
  text.erase(text.find_last_not_of('=') + 1);
  return text;
}

/// A token issuer with an Ed25519 key.
class Issuer {
 public:
  Issuer() : key_(EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519"), EVP_PKEY_free) {}

  std::string pem() const {
    const std::unique_ptr<BIO, int (*)(BIO*)> out(BIO_new(BIO_s_mem()), BIO_free);
    PEM_write_bio_PUBKEY(out.get(), key_.get());
    char* text = nullptr;
    const auto size = static_cast<std::size_t>(BIO_get_mem_data(out.get(), &text));
    return {text, size};
  }
  std::string jwks() const {
    std::string raw(32, '\0');
    std::size_t size = raw.size();
    EVP_PKEY_get_raw_public_key(key_.get(), reinterpret_cast<unsigned char*>(raw.data()), &size);
    return R"({"keys":[{"kty":"OKP","crv":"Ed25519","x":")" + to_base64url(raw) + "\"}]}";
  }
  std::string sign(std::string_view claims, std::string_view algorithm = "EdDSA") const {
    std::string header;
    JsonObject(header).add("alg", algorithm).end();
    const std::string text = to_base64url(header) + "." + to_base64url(claims);
    std::string signature(64, '\0');
    std::size_t size = signature.size();
    const std::unique_ptr<EVP_MD_CTX, void (*)(EVP_MD_CTX*)> digest(EVP_MD_CTX_new(),
                                                                    EVP_MD_CTX_free);
    EVP_DigestSignInit(digest.get(), nullptr, nullptr, nullptr, key_.get());
    EVP_DigestSign(digest.get(), reinterpret_cast<unsigned char*>(signature.data()), &size,
                   reinterpret_cast<const unsigned char*>(text.data()), text.size());
    return text + "." + to_base64url(signature);
  }

 private:
  std::unique_ptr<EVP_PKEY, void (*)(EVP_PKEY*)> key_;
};

class Jwt : public testing::Test {
 protected:
  JwtConfig config() const {
    JwtConfig made;
    made.public_keys = {issuer.pem()};
    return made;
  }
  static std::string error_of(const JwtConfig& config, std::string_view jwt) {
    const auto said = verify_jwt(config, jwt, now);
    return said ? "" : said.error().message;
  }
  /// Returns the validation error for a correctly signed token.
  std::string validation_error(const JwtConfig& config, std::string_view claims) const {
    return error_of(config, issuer.sign(claims));
  }

  Issuer issuer;
};

TEST_F(Jwt, claims_can_be_selected_and_bound) {
  JwtConfig made = config();
  made.claims = {{"sub", "user"}, {"/place/room", "room"}, {"level", "level"}, {"none", "none"}};
  made.list_claims = {{"groups", "groups"}};
  const auto said = verify_jwt(
      made,
      issuer.sign(
          R"({"exp":1700000100,"sub":"Alice","place":{"room":"r7"},"level":3,"groups":["a","b"]})"),
      now);
  ASSERT_TRUE(said) << said.error().message;
  EXPECT_EQ(said->value.at("user"), "Alice");
  EXPECT_EQ(said->value.at("room"), "r7");
  EXPECT_EQ(said->value.at("level"), "3");
  EXPECT_FALSE(said->value.contains("none"));
  EXPECT_EQ(said->list.at("groups"), (std::vector<std::string>{"a", "b"}));
  EXPECT_EQ(fill_bind_name("x-${value.user}", said->variables()), "x-alice");
}

TEST_F(Jwt, a_claim_is_found_by_its_exact_name_and_an_absent_one_is_absent) {
  JwtConfig made = config();
  made.claims = {{"sub", "user"}, {"admin", "admin"}, {"gone", "gone"}, {"/teams/1", "team"}};
  made.list_claims = {{"groups", "groups"}};
  const auto said = verify_jwt(
      made,
      issuer.sign(R"({"exp":1700000100,"sub":"alice","Sub":"root","ADMIN":1,"gone":null,)"
                  R"("teams":["a","b"]})"),
      now);
  ASSERT_TRUE(said) << said.error().message;
  EXPECT_EQ(said->value, (std::map<std::string, std::string>{{"team", "b"}, {"user", "alice"}}));
  EXPECT_TRUE(said->list.empty());
  EXPECT_EQ(fill_bind_name("x${value.admin}", said->variables()), "x");
  EXPECT_TRUE(validation_error(made, R"({"exp":1600000000,"EXP":1700000100})").contains("expired"));
  EXPECT_TRUE(
      validation_error(made, R"({"iat":1700000000,"exp":"1600000000"})").contains("not a number"));
  EXPECT_TRUE(
      validation_error(made, R"({"exp":1700000100,"admin":["a"]})").contains("converting claim"));
}

TEST_F(Jwt, with_discovery_no_audience_has_to_be_bound) {
  JwtConfig made = config();
  made.discovery_url = "https://issuer";
  EXPECT_EQ(validation_error(made, R"({"exp":1700000100,"aud":"any"})"), "");
}

TEST_F(Jwt, signature_requires_the_private_key) {
  const std::string claims = R"({"exp":1700000100})";
  constexpr const char* unknown = "no known key successfully validated the token signature";
  EXPECT_EQ(error_of(config(), issuer.sign(claims)), "");
  EXPECT_EQ(error_of(config(), Issuer().sign(claims)), unknown);
  for (const char* algorithm : {"none", "HS256", "RS256", "eddsa", ""}) {
    EXPECT_EQ(error_of(config(), issuer.sign(claims, algorithm)), unknown) << algorithm;
  }
  const std::string good = issuer.sign(claims);
  const std::size_t end = good.rfind('.');
  EXPECT_EQ(error_of(config(), good.substr(0, end + 1)), unknown);
  std::string other = good;
  other.replace(good.find('.') + 1, end - good.find('.') - 1,
                to_base64url(R"({"exp":1800000000})"));
  EXPECT_EQ(error_of(config(), other), unknown);
  JwtConfig narrow = config();
  narrow.algorithms = {"RS256"};
  EXPECT_EQ(error_of(narrow, good), unknown);
}

TEST_F(Jwt, time_claims_are_checked_with_leeway) {
  constexpr const char* failed = "error validating claims: square/go-jose/jwt: validation failed, ";
  EXPECT_EQ(validation_error(config(), R"({"sub":"a"})"),
            "no issue time, notbefore, or expiration time encoded in token");
  EXPECT_EQ(validation_error(config(), R"({"exp":1699999941})"), "");  // a minute of skew
  EXPECT_EQ(validation_error(config(), R"({"exp":1699999900})"),
            std::string(failed) + "token is expired (exp)");
  EXPECT_EQ(validation_error(config(), R"({"iat":1699999000})"),
            std::string(failed) + "token is expired (exp)");
  EXPECT_EQ(validation_error(config(), R"({"exp":1800000000,"nbf":1700000100})"),
            std::string(failed) + "token not valid yet (nbf)");
}

// CVE-2023-3518
TEST_F(Jwt, audience_is_checked) {
  JwtConfig bound = config();
  bound.bound_issuer = "issuer";
  bound.bound_audiences = {"consul"};
  EXPECT_EQ(validation_error(bound, R"({"exp":1700000100,"iss":"issuer","aud":["x","consul"]})"),
            "");
  EXPECT_EQ(validation_error(bound, R"({"exp":1700000100,"iss":"other","aud":"consul"})"),
            "error validating claims: square/go-jose/jwt: validation failed, invalid issuer claim "
            "(iss)");
  EXPECT_EQ(validation_error(bound, R"({"exp":1700000100,"iss":"issuer"})"),
            "error validating claims: aud claim does not match any bound audience");
  EXPECT_EQ(validation_error(config(), R"({"exp":1700000100,"aud":"consul"})"),
            "error validating claims: audience claim found in JWT but no audiences are bound");
}

TEST_F(Jwt, other_input_is_refused_with_a_message) {
  for (const char* text :
       {"", "nonsense", "a.b", "a.b.c", "...", "a.b.c.d", "e30.e30.", "W10.e30.x"}) {
    EXPECT_NE(error_of(config(), text), "") << text;
  }
}

TEST_F(Jwt, keys_may_come_as_a_set) {
  const auto set = parse_json(R"({"JWKS":)" + issuer.jwks() + "}").value();
  const auto made = read_jwt_config(set);
  ASSERT_TRUE(made) << made.error().message;
  EXPECT_EQ(error_of(*made, issuer.sign(R"({"exp":1700000100})")), "");
}

TEST_F(Jwt, a_configuration_without_usable_keys_is_refused) {
  const auto config_error = [](std::string_view json) {
    const auto made = read_jwt_config(parse_json(json).value());
    return made ? "" : made.error().message;
  };
  constexpr const char* one_source =
      "exactly one of 'JWTValidationPubKeys', 'JWKSURL', or 'OIDCDiscoveryURL' must be set for "
      "type \"jwt\"";
  EXPECT_EQ(config_error("{}"), one_source);
  EXPECT_EQ(config_error("null"), one_source);
  EXPECT_EQ(config_error(R"({"JWTValidationPubKeys":["nonsense"]})"),
            "error parsing public key JWTValidationPubKeys[0]: data does not contain any valid "
            "RSA, ECDSA, or ED25519 public keys");
  EXPECT_EQ(config_error(R"({"Unknown":1})"),
            "error decoding config: 1 error(s) decoding:\n\n* '' has invalid keys: Unknown");
  EXPECT_EQ(config_error(R"({"JWKSURL":"file:///etc/keys.json"})"),
            "'JWKSURL' must begin with https:// or http://, not \"file\"");
  EXPECT_EQ(config_error(R"({"OIDCDiscoveryURL":"unix:///run/issuer"})"),
            "'OIDCDiscoveryURL' must begin with https:// or http://, not \"unix\"");
  EXPECT_EQ(config_error(R"({"JWKSURL":"HTTPS://issuer/keys"})"), "");
  EXPECT_EQ(config_error(R"({"JWKS":{"keys":[{"kty":"RSA","n":"","e":""}]}})"),
            "error parsing JWKS: the key set has no RSA, EC or Ed25519 public key");
}

TEST_F(Jwt, a_set_may_have_keys_for_other_purposes) {
  JwtConfig made;
  made.jwks = issuer.jwks();
  made.jwks.insert(made.jwks.find('[') + 1, R"({"kty":"oct","k":"AA"},{"kty":"EC","crv":"x"},)");
  EXPECT_EQ(error_of(made, issuer.sign(R"({"exp":1700000100})")), "");
}

TEST_F(Jwt, keys_are_fetched_from_the_issuer) {
  const auto made = read_jwt_config(parse_json(R"({"OIDCDiscoveryURL":"https://issuer",
                     "OIDCDiscoveryCACert":"-----BEGIN CERTIFICATE-----"})")
                                        .value());
  ASSERT_TRUE(made) << made.error().message;
  EXPECT_TRUE(made->fetches_keys());
  EXPECT_EQ(made->server_ca, "-----BEGIN CERTIFICATE-----");
  const std::string jwt = issuer.sign(R"({"exp":1700000100})");
  EXPECT_FALSE(is_signed(*made, jwt));
  JwtConfig fetched = *made;
  fetched.jwks = issuer.jwks();
  EXPECT_TRUE(is_signed(fetched, jwt));
}

TEST_F(Jwt, a_code_gives_a_token_for_this_client_and_this_login) {
  const auto read = [](std::string_view json) {
    return read_jwt_config(parse_json(json).value(), "oidc");
  };
  EXPECT_EQ(read("{}").error().message, "'OIDCDiscoveryURL' must be set for type \"oidc\"");
  auto made = read(R"({"OIDCDiscoveryURL":"https://issuer","OIDCClientID":"ours",
                       "OIDCClientSecret":"s","AllowedRedirectURIs":["http://localhost:8550/"],
                       "OIDCScopes":["groups"]})");
  ASSERT_TRUE(made) << made.error().message;
  made->jwks = issuer.jwks();
  made->nonce = "n";
  EXPECT_EQ(validation_error(*made, R"({"exp":1700000100,"aud":"ours","nonce":"n"})"), "");
  EXPECT_EQ(validation_error(*made, R"({"exp":1700000100,"aud":"theirs","nonce":"n"})"),
            "error validating claims: the token was issued for another client (aud)");
  EXPECT_EQ(validation_error(*made, R"({"exp":1700000100,"aud":"ours","nonce":"m"})"),
            "error validating claims: the token belongs to another login (nonce)");
}

TEST(PublicKey, signatures_of_every_algorithm_are_those_of_rfc_7518) {
  // RFC 7515 A.3: an ECDSA signature, whose key is in JWK.
  const auto key = PublicKey::from_jwk(parse_json(R"({"kty":"EC","crv":"P-256",
                     "x":"f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU",
                     "y":"x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0"})")
                                           .value());
  ASSERT_TRUE(key);
  const std::string text =
      "eyJhbGciOiJFUzI1NiJ9.eyJpc3MiOiJqb2UiLA0KICJleHAiOjEzMDA4MTkzODAsDQogImh0dHA6Ly9leGFtcGxlLm"
      "NvbS9pc19yb290Ijp0cnVlfQ";
  const std::string signature =
      decode_base64url(
          "DtEhU3ljbEg8L38VWAfUAqOyKAM6-Xx-F4GawxaepmXFCgfTjDxw5djxLa8ISlSApmWQxfKTUJqPP3-Kg6NU1Q")
          .value();
  EXPECT_TRUE(key->verifies("ES256", text, signature));
  EXPECT_FALSE(key->verifies("ES384", text, signature));
  EXPECT_FALSE(key->verifies("ES256", text + "x", signature));
  EXPECT_FALSE(key->verifies("ES256", text, signature.substr(1)));
}

TEST(BindName, reports_the_position_of_a_syntax_error) {
  const BindVariables variables = {{"value.team", "DEV"}};
  EXPECT_EQ(fill_bind_name("role-${value.team}", variables), "role-dev");
  const auto error = [&](std::string_view text) {
    return fill_bind_name(text, variables).error().message;
  };
  EXPECT_EQ(error("${value.none}"), "1:3: unknown variable accessed: value.none");
  EXPECT_EQ(error("${"), "parse error at 1:3: expected expression but found end of string");
  EXPECT_EQ(error("Bad ${name"), "parse error at 1:11: expected \"}\" but found end of string");
}

}  // namespace
}  // namespace conclave::api
