#include "base/core/pem.h"

#include "base/core/text.h"

namespace conclave {

std::string_view pem_problem(std::string_view content, PemKind wanted) {
  constexpr char der_sequence = 0x30;
  const bool has_certificate = content.contains("CERTIFICATE-----");
  const bool has_key = content.contains("PRIVATE KEY-----");
  if (trim_spaces(content).empty()) return "is empty";
  if (!content.contains("-----BEGIN ")) {
    return content.front() == der_sequence ? "is DER or PKCS #12; convert it to PEM" : "is not PEM";
  }
  if (wanted == PemKind::certificate) {
    if (has_certificate) return {};
    return has_key ? "has a private key, but no certificate" : "has no certificate";
  }
  if (!has_key)
    return has_certificate ? "has a certificate, but no private key" : "has no private key";
  if (content.contains("ENCRYPTED PRIVATE KEY-----") ||
      content.contains("Proc-Type: 4,ENCRYPTED")) {
    return "is encrypted; remove its pass phrase with `openssl pkey`";
  }
  return {};
}

}  // namespace conclave
