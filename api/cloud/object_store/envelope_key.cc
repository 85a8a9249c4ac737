#include "api/cloud/object_store/envelope_key.h"

#include <fmt/format.h>
#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <algorithm>
#include <ranges>

#include "base/core/pem.h"
#include "base/core/text.h"

namespace conclave::api {
namespace {

constexpr int rsa_bits_min = 2048;
constexpr std::size_t pem_bytes_max = std::size_t{64} << 10;

std::size_t occurrences(std::string_view text, std::string_view part) {
  std::size_t count = 0;
  for (auto at = text.find(part); at != text.npos; at = text.find(part, at + part.size())) ++count;
  return count;
}

/// The text as OpenSSL reads it: no indentation, no empty lines, and LF as the line end.
Result<std::string> tidy_pem(std::string_view pem, std::string_view subject) {
  const auto wrong = [subject](std::string_view why) {
    return refuse(fmt::format("{} {}", subject, why));
  };
  if (pem.size() > pem_bytes_max) return wrong("is too large for a key in PEM");
  if (pem.starts_with("\xff\xfe") || pem.starts_with("\xfe\xff")) {
    return wrong("is in UTF-16; save it as UTF-8");
  }
  if (pem.starts_with("\xef\xbb\xbf")) pem.remove_prefix(3);
  if (pem.starts_with("ssh-") || pem.starts_with("ecdsa-sha2-") || pem.starts_with("age1") ||
      pem.contains("BEGIN OPENSSH") || pem.contains("BEGIN PGP") || pem.contains("AGE-SECRET-")) {
    return wrong("is a key of SSH, PGP or age; create one with `openssl genpkey`");
  }
  if (!pem.contains("-----BEGIN ")) return wrong(pem_problem(pem, PemKind::private_key));
  std::string text(pem);
  std::ranges::replace(text, '\r', '\n');
  std::string tidy;
  for (const auto piece : std::views::split(text, '\n')) {
    const std::string_view line = trim_spaces(std::string_view(piece));
    if (!line.empty()) tidy.append(line).append("\n");
  }
  return tidy;
}

BioPtr bio_of(const std::string& text) {
  return BioPtr(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
}

/// Also gives an EC key its usual encoding, so that both halves have the same fingerprint.
Result<KeyPtr> usable(KeyPtr key, std::string_view subject) {
  ERR_clear_error();
  if (key == nullptr) {
    return refuse(fmt::format("{} is damaged or cut off, or its line breaks are lost", subject));
  }
  if (EVP_PKEY_is_a(key.get(), "RSA") == 1) {
    const int bits = EVP_PKEY_get_bits(key.get());
    if (bits >= rsa_bits_min) return key;
    return refuse(
        fmt::format("{} has {} bits; RSA needs at least {}", subject, bits, rsa_bits_min));
  }
  char group[64] = {};
  if (EVP_PKEY_is_a(key.get(), "EC") == 1 &&
      EVP_PKEY_get_group_name(key.get(), group, sizeof group, nullptr) == 1) {
    const std::string_view curve = group;
    if ((curve == "prime256v1" || curve == "secp384r1" || curve == "secp521r1") &&
        EVP_PKEY_set_utf8_string_param(key.get(), OSSL_PKEY_PARAM_EC_POINT_CONVERSION_FORMAT,
                                       "uncompressed") == 1 &&
        EVP_PKEY_set_utf8_string_param(key.get(), OSSL_PKEY_PARAM_EC_ENCODING, "named_curve") ==
            1) {
      return key;
    }
  }
  ERR_clear_error();
  const char* type = group[0] != '\0' ? group : EVP_PKEY_get0_type_name(key.get());
  return refuse(fmt::format("{} is of the type {}; use RSA, or EC on P-256, P-384 or P-521",
                            subject, type != nullptr ? type : "unknown"));
}

}  // namespace

Result<KeyPtr> read_recipient_key(std::string_view pem) {
  constexpr std::string_view subject = "the public key";
  if (pem.contains("PRIVATE KEY")) {
    return refuse(
        "this is a private key, which must be kept elsewhere; give its public key: `openssl pkey "
        "-in KEY -pubout`");
  }
  CONCLAVE_TRY_ASSIGN(const std::string text, tidy_pem(pem, subject));
  if (occurrences(text, "-----BEGIN ") > 1) {
    return refuse("the public key has several keys or certificates; give only the recipient's");
  }
  if (text.contains("BEGIN CERTIFICATE-----")) {
    const CertificatePtr certificate(
        PEM_read_bio_X509(bio_of(text).get(), nullptr, refuse_pass_phrase, nullptr));
    return usable(KeyPtr(certificate ? X509_get_pubkey(certificate.get()) : nullptr), subject);
  }
  if (!text.contains("PUBLIC KEY-----")) {
    return refuse("the public key has neither BEGIN PUBLIC KEY nor BEGIN CERTIFICATE");
  }
  return usable(
      KeyPtr(PEM_read_bio_PUBKEY(bio_of(text).get(), nullptr, refuse_pass_phrase, nullptr)),
      subject);
}

Result<KeyPtr> read_decryption_key(std::string_view pem) {
  constexpr std::string_view subject = "the private key";
  CONCLAVE_TRY_ASSIGN(const std::string text, tidy_pem(pem, subject));
  if (text.contains("ENCRYPTED PRIVATE KEY-----") || text.contains("Proc-Type: 4,ENCRYPTED")) {
    return refuse(
        "the private key has a passphrase; decrypt it first: `openssl pkey -in KEY -out PLAIN`");
  }
  if (!text.contains("PRIVATE KEY-----")) {
    return refuse("this is not a private key; a public key or a certificate cannot decrypt");
  }
  if (occurrences(text, "PRIVATE KEY-----") > 2) {
    return refuse("the private key has several keys; give only one");
  }
  return usable(
      KeyPtr(PEM_read_bio_PrivateKey(bio_of(text).get(), nullptr, refuse_pass_phrase, nullptr)),
      subject);
}

std::string take_openssl_reason() {
  const char* reason = ERR_reason_error_string(ERR_peek_last_error());
  std::string text = reason != nullptr ? reason : "unknown error of OpenSSL";
  ERR_clear_error();
  return text;
}

}  // namespace conclave::api
