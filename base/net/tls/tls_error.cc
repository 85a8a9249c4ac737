#include "base/net/tls/tls_error.h"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <array>
#include <boost/asio/error.hpp>
#include <optional>
#include <system_error>

namespace conclave {
namespace {

struct Words {
  int code;
  const char* text;
};

/// Alerts of RFC 8446, section 6.
constexpr std::array<Words, 25> alerts = {{
    {10, "unexpected message"},
    {20, "bad record MAC"},
    {22, "record overflow"},
    {40, "handshake failure"},
    {42, "bad certificate"},
    {43, "unsupported certificate"},
    {44, "revoked certificate"},
    {45, "expired certificate"},
    {46, "unknown certificate"},
    {47, "illegal parameter"},
    {48, "unknown certificate authority"},
    {49, "access denied"},
    {50, "error decoding message"},
    {51, "error decrypting message"},
    {70, "protocol version not supported"},
    {71, "insufficient security level"},
    {80, "internal error"},
    {86, "inappropriate fallback"},
    {90, "user canceled"},
    {100, "no renegotiation"},
    {109, "missing extension"},
    {110, "unsupported extension"},
    {112, "unrecognized name"},
    {116, "certificate required"},
    {120, "no application protocol"},
}};

constexpr std::array<Words, 6> own_findings = {{
    {SSL_R_WRONG_VERSION_NUMBER, "tls: first record does not look like a TLS handshake"},
    {SSL_R_HTTP_REQUEST, "tls: first record does not look like a TLS handshake"},
    {SSL_R_PACKET_LENGTH_TOO_LONG, "tls: oversized record received"},
    {SSL_R_UNSUPPORTED_PROTOCOL, "tls: server selected unsupported protocol version"},
    {SSL_R_DECRYPTION_FAILED_OR_BAD_RECORD_MAC, "local error: tls: bad record MAC"},
    {SSL_R_UNEXPECTED_MESSAGE, "local error: tls: unexpected message"},
}};

template <std::size_t n>
const char* find(const std::array<Words, n>& table, int code) {
  const auto at = std::ranges::find(table, code, &Words::code);
  return at == table.end() ? nullptr : at->text;
}

/// Returns the number of the alert that the peer sent, or nullopt for a local error.
std::optional<int> alert_of(unsigned long code) {
  const int alert = ERR_GET_REASON(code) - SSL_AD_REASON_OFFSET;
  return ERR_GET_LIB(code) == ERR_LIB_SSL && alert >= 0 ? std::optional(alert) : std::nullopt;
}

}  // namespace

std::string system_error(int code) {
  if (code == ECANCELED || code == EBADF) return "i/o timeout";
  std::string text = std::generic_category().message(code);
  if (!text.empty() && text[0] >= 'A' && text[0] <= 'Z') text[0] = static_cast<char>(text[0] + 32);
  return text;
}

Error tls_error(unsigned long code) {
  if (const std::optional<int> alert = alert_of(code)) {
    const char* name = find(alerts, *alert);
    const std::string number = "alert(" + std::to_string(*alert) + ")";
    return {ErrorCode::io, "remote error: tls: " + (name == nullptr ? number : name),
            alert == SSL_AD_INSUFFICIENT_SECURITY ? Reason::tls_insufficient_security
                                                  : Reason::tls_alert};
  }
  if (const char* text = find(own_findings, ERR_GET_REASON(code))) return {ErrorCode::io, text};
  const char* word = ERR_reason_error_string(code);
  return {ErrorCode::io, std::string("tls: ") + (word == nullptr ? "handshake failed" : word)};
}

Error keyed_handshake_error(Error error, unsigned long code, bool server) {
  const auto denied = [&](const char* why) { return Error{ErrorCode::denied, why, error.reason}; };
  const int cause = ERR_GET_REASON(code);
  if (server) {
    const bool is_garbled =
        cause == SSL_R_DECRYPTION_FAILED_OR_BAD_RECORD_MAC || cause == SSL_R_UNEXPECTED_MESSAGE;
    if (alert_of(code) || is_garbled) return error;
    return denied("the caller's `encrypt` key is not in this node's keyring");
  }
  switch (cause) {
    case SSL_R_TLSV1_ALERT_INSUFFICIENT_SECURITY:
      return denied(
          "this node has `encrypt` set but the peer does not: both must have the same key");
    case SSL_R_SSLV3_ALERT_HANDSHAKE_FAILURE:
    case SSL_R_SSLV3_ALERT_ILLEGAL_PARAMETER:
    case SSL_R_TLSV1_ALERT_PROTOCOL_VERSION:
      return denied("the peer does not accept our `encrypt` key: it uses a different key");
    case SSL_R_CERTIFICATE_VERIFY_FAILED:
      return denied("the peer requires a certificate, but this node has none in tls.internal_rpc");
    default:
      return error;
  }
}

Error certified_handshake_error(Error error, unsigned long code, bool server) {
  if (alert_of(code)) error.code = ErrorCode::denied;
  if (!server && error.reason == Reason::tls_insufficient_security) {
    error.message = "the peer does not support TLS: it has no certificate in tls.internal_rpc";
  }
  return error;
}

}  // namespace conclave
