#include "api/cloud/object_store/envelope.h"

#include <openssl/cms.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/rsa.h>
#include <openssl/x509v3.h>

#include "api/cloud/object_store/envelope_key.h"
#include "base/core/hash.h"
#include "base/core/text.h"

namespace conclave::api {
namespace {

/// OpenSSL counts bytes in an int, and its buffers grow by a third.
constexpr std::size_t envelope_bytes_max = std::size_t{1} << 30;

using CmsPtr = std::unique_ptr<CMS_ContentInfo, OpensslRelease<CMS_ContentInfo_free>>;
using OctetsPtr = std::unique_ptr<ASN1_OCTET_STRING, OpensslRelease<ASN1_OCTET_STRING_free>>;

std::unexpected<Error> openssl_failed(std::string_view doing) {
  return fail(ErrorCode::failed, std::string(doing) + ": " + take_openssl_reason());
}

template <class T>
Result<std::string> der_of(const T* object, int (*encode)(const T*, unsigned char**)) {
  const int size = encode(object, nullptr);
  if (size <= 0) return openssl_failed("cannot encode DER");
  std::string der(static_cast<std::size_t>(size), '\0');
  auto* end = reinterpret_cast<unsigned char*>(der.data());
  if (encode(object, &end) != size) return openssl_failed("cannot encode DER");
  return der;
}

Result<std::string> fingerprint_of(const Result<KeyPtr>& key) {
  if (!key) return std::unexpected(key.error());
  CONCLAVE_TRY_ASSIGN(const std::string der, der_of<EVP_PKEY>(key->get(), i2d_PUBKEY));
  return encode_hex(sha256(der));
}

/// OpenSSL takes recipients only as certificates. Of this one, an envelope keeps nothing but the
/// key identifier (RFC 5280, 4.2.1.2), so any signature will do.
Result<CertificatePtr> certificate_for(EVP_PKEY* key) {
  CertificatePtr made(X509_new());
  const OctetsPtr identifier(ASN1_OCTET_STRING_new());
  const KeyPtr signer(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"));
  unsigned char digest[EVP_MAX_MD_SIZE];
  unsigned int size = 0;
  X509* certificate = made.get();
  if (!made || !identifier || !signer || X509_set_version(certificate, X509_VERSION_3) != 1 ||
      X509_gmtime_adj(X509_getm_notBefore(certificate), 0) == nullptr ||
      X509_gmtime_adj(X509_getm_notAfter(certificate), 0) == nullptr ||
      X509_set_pubkey(certificate, key) != 1 ||
      X509_pubkey_digest(certificate, EVP_sha1(), digest, &size) != 1 ||
      ASN1_OCTET_STRING_set(identifier.get(), digest, static_cast<int>(size)) != 1 ||
      X509_add1_ext_i2d(certificate, NID_subject_key_identifier, identifier.get(), 0, 0) != 1 ||
      X509_sign(certificate, signer.get(), EVP_sha256()) <= 0) {
    return openssl_failed("cannot use the key");
  }
  return made;
}

/// The defaults would be PKCS #1 v1.5 and SHA-1.
bool choose_algorithms(EVP_PKEY_CTX* context, bool is_rsa) {
  if (!is_rsa) return EVP_PKEY_CTX_set_ecdh_kdf_md(context, EVP_sha256()) > 0;
  return EVP_PKEY_CTX_set_rsa_padding(context, RSA_PKCS1_OAEP_PADDING) > 0 &&
         EVP_PKEY_CTX_set_rsa_oaep_md(context, EVP_sha256()) > 0 &&
         EVP_PKEY_CTX_set_rsa_mgf1_md(context, EVP_sha256()) > 0;
}

bool is_addressed_to(CMS_ContentInfo* envelope, X509* certificate) {
  auto* recipients = CMS_get0_RecipientInfos(envelope);
  for (int nth = 0; nth < sk_CMS_RecipientInfo_num(recipients); ++nth) {
    CMS_RecipientInfo* recipient = sk_CMS_RecipientInfo_value(recipients, nth);
    const int type = CMS_RecipientInfo_type(recipient);
    if (type == CMS_RECIPINFO_TRANS &&
        CMS_RecipientInfo_ktri_cert_cmp(recipient, certificate) == 0) {
      return true;
    }
    if (type != CMS_RECIPINFO_AGREE) continue;
    auto* keys = CMS_RecipientInfo_kari_get0_reks(recipient);
    for (int at = 0; at < sk_CMS_RecipientEncryptedKey_num(keys); ++at) {
      CMS_RecipientEncryptedKey* key = sk_CMS_RecipientEncryptedKey_value(keys, at);
      if (CMS_RecipientEncryptedKey_cert_cmp(key, certificate) == 0) return true;
    }
  }
  return false;
}

}  // namespace

Result<std::string> recipient_fingerprint(std::string_view public_pem) {
  return fingerprint_of(read_recipient_key(public_pem));
}

Result<std::string> private_key_fingerprint(std::string_view private_pem) {
  return fingerprint_of(read_decryption_key(private_pem));
}

Result<std::string> encrypt_for(std::string_view public_pem, std::string_view plain) {
  if (plain.size() >= envelope_bytes_max) return fail(ErrorCode::too_large, "too large to encrypt");
  CONCLAVE_TRY_ASSIGN(const KeyPtr key, read_recipient_key(public_pem));
  CONCLAVE_TRY_ASSIGN(const CertificatePtr certificate, certificate_for(key.get()));
  constexpr unsigned int flags = CMS_BINARY | CMS_PARTIAL | CMS_KEY_PARAM | CMS_USE_KEYID;
  const CmsPtr envelope(CMS_encrypt(nullptr, nullptr, EVP_aes_256_gcm(), flags));
  const BioPtr input(
      BIO_new_mem_buf(plain.empty() ? "" : plain.data(), static_cast<int>(plain.size())));
  if (!envelope || !input) return openssl_failed("cannot encrypt");
  CMS_RecipientInfo* recipient = CMS_add1_recipient_cert(envelope.get(), certificate.get(), flags);
  if (recipient == nullptr ||
      !choose_algorithms(CMS_RecipientInfo_get0_pkey_ctx(recipient),
                         EVP_PKEY_is_a(key.get(), "RSA") == 1) ||
      CMS_final(envelope.get(), input.get(), nullptr, flags) != 1) {
    return openssl_failed("cannot encrypt");
  }
  ERR_clear_error();
  return der_of<CMS_ContentInfo>(envelope.get(), i2d_CMS_ContentInfo);
}

Result<std::string> decrypt_with(std::string_view private_pem, std::string_view sealed) {
  if (sealed.size() > envelope_bytes_max + (1 << 20)) {
    return fail(ErrorCode::too_large, "too large to decrypt");
  }
  CONCLAVE_TRY_ASSIGN(const KeyPtr key, read_decryption_key(private_pem));
  CONCLAVE_TRY_ASSIGN(const CertificatePtr certificate, certificate_for(key.get()));
  const auto* const begin = reinterpret_cast<const unsigned char*>(sealed.data());
  const unsigned char* end = begin;
  const CmsPtr envelope(sealed.empty()
                            ? nullptr
                            : d2i_CMS_ContentInfo(nullptr, &end, static_cast<long>(sealed.size())));
  // Other types of CMS would decrypt without a check of their integrity.
  if (!envelope || end != begin + sealed.size() ||
      OBJ_obj2nid(CMS_get0_type(envelope.get())) != NID_id_smime_ct_authEnvelopedData) {
    ERR_clear_error();
    return fail(ErrorCode::corrupt, "it is cut off, damaged, or not CMS AuthEnvelopedData");
  }
  // `openssl cms -encrypt` names the recipient by its certificate, so the key is tried anyway.
  const bool is_ours = is_addressed_to(envelope.get(), certificate.get());
  const BioPtr output(BIO_new(BIO_s_mem()));
  if (!output) return openssl_failed("cannot decrypt");
  const int done = CMS_decrypt(envelope.get(), key.get(), is_ours ? certificate.get() : nullptr,
                               nullptr, output.get(), CMS_BINARY);
  ERR_clear_error();
  if (done != 1 && !is_ours) return fail(ErrorCode::denied, "it is encrypted for another key");
  if (done != 1) return fail(ErrorCode::corrupt, "it is damaged: its authentication fails");
  char* bytes = nullptr;
  const long size = BIO_get_mem_data(output.get(), &bytes);
  return size > 0 ? std::string(bytes, static_cast<std::size_t>(size)) : std::string();
}

}  // namespace conclave::api
