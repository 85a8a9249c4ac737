#include "base/net/tls/tls_builder.h"

#include <fmt/format.h>
#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>

#include <openssl/x509v3.h>
#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <memory>
#include <utility>
#include <vector>

#include "base/core/bytes.h"
#include "base/core/openssl_ptr.h"
#include "base/core/pem.h"
#include "base/net/tls/certified_node.h"
#include "base/net/tls/misdated_peers.h"
#include "base/net/tls/x509_build.h"
#include "base/run/clock_readings.h"
#include "base/run/file.h"
#include "base/run/mutex.h"

namespace conclave {
namespace {

/// Maximum intermediate CAs in a chain; the public web needs two or three.
constexpr int chain_depth_max = 8;
/// OpenSSL's level 1: no RSA below 1024 bits and no SHA-1, as in Go.
constexpr int security_level = 1;
/// TLS before 1.2 signs with SHA-1, which needs level 0. Used only if such a version is enabled.
constexpr int security_level_of_old_versions = 0;
/// TLS 1.2 cipher suites, strongest first. Includes the suites that older Go versions offered,
/// because health checks often target old services.
constexpr const char* suites_of_go =
    "ECDHE+AESGCM:ECDHE+CHACHA20:ECDHE+AES+SHA1:kRSA+AESGCM:kRSA+AES+SHA1";
/// TLS 1.3 cipher suites in Go's order. OpenSSL's default prefers AES-256, which is slower.
constexpr const char* suites_13 =
    "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256";
constexpr const char* groups = "X25519:P-256:P-384:P-521";

int number_of(TlsVersion version) {
  switch (version) {
    case TlsVersion::v1_0:
      return TLS1_VERSION;
    case TlsVersion::v1_1:
      return TLS1_1_VERSION;
    case TlsVersion::v1_2:
      return TLS1_2_VERSION;
    case TlsVersion::v1_3:
      return TLS1_3_VERSION;
  }
  return TLS1_2_VERSION;
}

struct Fault {
  std::string reason;
  bool unreadable = false;  ///< The file cannot be opened; `reason` is the errno text.
};

/// Why the last call failed: errno for files that cannot be opened, otherwise OpenSSL's own text.
Fault last_fault() {
  const unsigned long code = ERR_peek_last_error();
  for (unsigned long each = ERR_get_error(); each != 0; each = ERR_get_error()) {
    if (ERR_SYSTEM_ERROR(each)) {
      ERR_clear_error();
      return {std::strerror(ERR_GET_REASON(each)), true};
    }
  }
  const char* reason = ERR_reason_error_string(code);
  return {reason == nullptr ? "unknown reason" : reason};
}

/// Like last_fault(), but inspects the file, as OpenSSL reports most mistakes only as "PEM lib".
Fault fault_of(const std::string& path, PemKind kind) {
  constexpr std::size_t pem_bytes_max = 1 << 20;
  Fault fault = last_fault();
  const auto content = read_file(path, pem_bytes_max);
  const std::string_view problem = content ? pem_problem(*content, kind) : "";
  if (!problem.empty()) fault = {fmt::format("the file {}", problem)};
  return fault;
}

std::unexpected<Error> set_up_failed() {
  return fail(ErrorCode::failed, "tls: set-up failed: " + last_fault().reason);
}

/// Formats a file error as Go does: "open ca.pem: no such file or directory".
std::string go_words(const std::string& path, Fault fault) {
  if (!fault.unreadable) return path + ": " + fault.reason;
  if (!fault.reason.empty()) fault.reason[0] = static_cast<char>(std::tolower(fault.reason[0]));
  return "open " + path + ": " + fault.reason;
}

Result<void> trust_file(SSL_CTX* context, const std::string& path, TlsSide side) {
  if (SSL_CTX_load_verify_file(context, path.c_str()) == 1) return {};
  const Fault fault = last_fault();
  if (side == TlsSide::client) {
    return fail(ErrorCode::bad_request,
                fmt::format("Error loading CA File: {}: {}", path, fault.reason));
  }
  return fail(ErrorCode::bad_request,
              fault.unreadable
                  ? fmt::format("Error loading from {}: {}", path, go_words(path, fault))
                  : fmt::format("failed to parse PEM {}: no valid certificate found", path));
}

Result<void> trust_text(SSL_CTX* context, const std::string& pem) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> text(
      BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), &BIO_free);
  std::size_t added = 0;
  while (text != nullptr) {
    const std::unique_ptr<X509, decltype(&X509_free)> certificate(
        PEM_read_bio_X509(text.get(), nullptr, refuse_pass_phrase, nullptr), &X509_free);
    if (certificate == nullptr) break;
    X509_STORE_add_cert(SSL_CTX_get_cert_store(context), certificate.get());
    ++added;
  }
  ERR_clear_error();
  if (added > 0) return {};
  return refuse("failed to parse PEM: no valid certificate found");
}

/// Trusts each file below `path`. OpenSSL's own directory lookup would need hashed file names.
Result<void> trust_directory(SSL_CTX* context, const std::string& path, TlsSide side) {
  std::error_code error;
  std::size_t files = 0;
  for (auto entry = std::filesystem::recursive_directory_iterator(path, error);
       !error && entry != std::filesystem::recursive_directory_iterator(); entry.increment(error)) {
    if (!entry->is_regular_file(error)) continue;
    CONCLAVE_TRY(trust_file(context, entry->path().string(), side));
    ++files;
  }
  if (error || files == 0) {
    return fail(ErrorCode::bad_request, fmt::format("Error loading CA Path: {}: {}", path,
                                                    error ? error.message() : "no files"));
  }
  return {};
}

/// The CA bundles of common distributions, as in Go's crypto/x509. OpenSSL knows only the path of
/// the distribution that built it, but our release archive also runs on others.
constexpr const char* system_ca_files[] = {
    "/etc/ssl/certs/ca-certificates.crt",
    "/etc/pki/tls/certs/ca-bundle.crt",
    "/etc/ssl/ca-bundle.pem",
    "/etc/pki/tls/cacert.pem",
    "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
    "/etc/ssl/cert.pem",
};

Result<void> trust_system(SSL_CTX* context) {
  if (SSL_CTX_set_default_verify_paths(context) != 1) {
    return fail(ErrorCode::failed, "Error loading the system's CAs: " + last_fault().reason);
  }
  const bool is_chosen =
      std::getenv("SSL_CERT_FILE") != nullptr || std::getenv("SSL_CERT_DIR") != nullptr;
  if (is_chosen || path_exists(X509_get_default_cert_file())) return {};
  for (const char* file : system_ca_files) {
    if (SSL_CTX_load_verify_file(context, file) == 1) break;
  }
  ERR_clear_error();
  return {};
}

Result<void> trust(SSL_CTX* context, const TlsOptions& options, TlsSide side) {
  const bool client = side == TlsSide::client;
  if (client && !options.verify) return {};
  if (!options.ca_text.empty()) return trust_text(context, options.ca_text);
  if (!options.ca_file.empty()) return trust_file(context, options.ca_file, side);
  if (!options.ca_path.empty()) return trust_directory(context, options.ca_path, side);
  if (!client) {
    // Never fall back to the system's CAs, which would admit any public web certificate.
    if (options.verify) return refuse("VerifyIncoming set but no CA certificates were provided");
    return {};
  }
  return trust_system(context);
}

Result<void> identify_by_text(SSL_CTX* context, const TlsOptions& options) {
  const auto reading = [](const std::string& pem) {
    return BioPtr(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
  };
  const auto chain = reading(options.certificate_text);
  const auto next = [&] {
    return CertificatePtr(PEM_read_bio_X509(chain.get(), nullptr, refuse_pass_phrase, nullptr));
  };
  const auto leaf = next();
  const KeyPtr key(PEM_read_bio_PrivateKey(reading(options.key_text).get(), nullptr,
                                           refuse_pass_phrase, nullptr));
  const bool is_loaded =
      leaf && key && SSL_CTX_use_cert_and_key(context, leaf.get(), key.get(), nullptr, 1) == 1;
  while (const auto issuer = next()) SSL_CTX_add1_chain_cert(context, issuer.get());
  ERR_clear_error();
  if (is_loaded) return {};
  return refuse("the client certificate and key are not PEM, or do not belong together");
}

Result<void> identify_client(SSL_CTX* context, const TlsOptions& options) {
  if (!options.certificate_text.empty()) return identify_by_text(context, options);
  if (options.certificate_file.empty() != options.key_file.empty()) {
    return fail(ErrorCode::bad_request,
                "both client cert and client key must be provided, or neither");
  }
  if (options.certificate_file.empty()) return {};
  if (SSL_CTX_use_certificate_chain_file(context, options.certificate_file.c_str()) != 1) {
    return fail(ErrorCode::bad_request,
                fmt::format("Error loading client cert {}: {}", options.certificate_file,
                            fault_of(options.certificate_file, PemKind::certificate).reason));
  }
  if (SSL_CTX_use_PrivateKey_file(context, options.key_file.c_str(), SSL_FILETYPE_PEM) != 1 ||
      SSL_CTX_check_private_key(context) != 1) {
    return fail(ErrorCode::bad_request,
                fmt::format("Error loading client key {}: {}", options.key_file,
                            fault_of(options.key_file, PemKind::private_key).reason));
  }
  return {};
}

/// As in Consul, the server has no certificate unless both the certificate and key files are set.
Result<void> identify_server(SSL_CTX* context, const TlsOptions& options) {
  const std::string& certificate = options.certificate_file;
  const std::string& key = options.key_file;
  if (certificate.empty() || key.empty()) {
    if (!options.verify) return {};
    return refuse(
        "VerifyIncoming requires either a Cert and Key pair in the configuration file, or "
        "auto_encrypt/auto_config be enabled");
  }
  const auto cannot_load = [](const std::string& why) {
    return refuse("Failed to load cert/key pair: " + why);
  };
  if (SSL_CTX_use_certificate_chain_file(context, certificate.c_str()) != 1) {
    return cannot_load(go_words(certificate, fault_of(certificate, PemKind::certificate)));
  }
  if (SSL_CTX_use_PrivateKey_file(context, key.c_str(), SSL_FILETYPE_PEM) == 1 &&
      SSL_CTX_check_private_key(context) == 1) {
    return {};
  }
  const int reason = ERR_GET_REASON(ERR_peek_last_error());
  if (ERR_GET_LIB(ERR_peek_last_error()) == ERR_LIB_X509 &&
      (reason == X509_R_KEY_VALUES_MISMATCH || reason == X509_R_KEY_TYPE_MISMATCH)) {
    ERR_clear_error();
    return cannot_load(fmt::format(
        "tls: private key does not match public key: {} is not the key of {}", key, certificate));
  }
  return cannot_load(go_words(key, fault_of(key, PemKind::private_key)));
}

Result<void> offer(SSL_CTX* context, const std::vector<std::string>& protocols) {
  std::string wire;
  for (const std::string& name : protocols) {
    append_u8(wire, static_cast<std::uint8_t>(name.size()));
    wire += name;
  }
  const auto* bytes = reinterpret_cast<const unsigned char*>(wire.data());
  // Unlike most OpenSSL functions, SSL_CTX_set_alpn_protos() returns 0 on success.
  if (wire.empty() ||
      SSL_CTX_set_alpn_protos(context, bytes, static_cast<unsigned>(wire.size())) == 0)
    return {};
  return set_up_failed();
}

/// The ALPN callback. It prefers HTTP/2 to HTTP/1.1; a client with neither continues without ALPN.
int select_http2(SSL*, const unsigned char** chosen, unsigned char* chosen_size,
                 const unsigned char* offered, unsigned offered_size, void*) {
  static constexpr unsigned char ours[] = "\x02h2\x08http/1.1";
  const int found = SSL_select_next_proto(const_cast<unsigned char**>(chosen), chosen_size, ours,
                                          sizeof ours - 1, offered, offered_size);
  return found == OPENSSL_NPN_NEGOTIATED ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_NOACK;
}

bool is_of_client(X509_STORE_CTX* chain) {
  return SSL_is_server(static_cast<const SSL*>(
             X509_STORE_CTX_get_ex_data(chain, SSL_get_ex_data_X509_STORE_CTX_idx()))) == 1;
}

/// Checks key usage as Go does: only extended key usages matter, in every certificate of the chain
/// that lists any.
bool allows_use(X509_STORE_CTX* chain) {
  const std::uint32_t wanted = is_of_client(chain) ? XKU_SSL_CLIENT : XKU_SSL_SERVER;
  const STACK_OF(X509)* certificates = X509_STORE_CTX_get0_chain(chain);
  for (int i = 0; i < sk_X509_num(certificates); ++i) {
    // All bits are set if the certificate lists no extended key usage.
    const std::uint32_t usages = X509_get_extended_key_usage(sk_X509_value(certificates, i));
    if ((usages & (wanted | XKU_ANYEKU)) == 0) return false;
  }
  return true;
}

/// Sets the verification time to one at which the leaf is valid, so that OpenSSL checks everything
/// except the leaf's dates. Returns zero if the leaf is valid at any clock reading
/// (clock_readings.h). Otherwise returns how long ago the leaf expired; negative = not valid yet.
Nanos choose_verification_time(X509_STORE_CTX* chain) {
  const X509* leaf = X509_STORE_CTX_get0_cert(chain);
  const Nanos first = unix_time(X509_get0_notBefore(leaf));
  const Nanos last = unix_time(X509_get0_notAfter(leaf)) - Nanos(1);
  const std::vector<Nanos> times = clock_memory().read().all();
  const auto within =
      std::ranges::find_if(times, [&](Nanos time) { return first <= time && time <= last; });
  const Nanos nearest = times.front() < first ? first : last;
  const bool is_valid = within != times.end();
  X509_STORE_CTX_set_time(chain, 0, (is_valid ? *within : nearest) / std::chrono::seconds(1));
  return is_valid ? Nanos{} : times.front() - nearest;
}

/// A context's revocation list. It lives as long as the context, which connections share.
struct Revocations {
  Mutex mutex;
  std::vector<RevokedCertificates> revoked GUARDED_BY(mutex);
};

void free_revocations(void*, void* list, CRYPTO_EX_DATA*, int, long, void*) {
  delete static_cast<Revocations*>(list);
}

int revocations_index() {
  static const int index = SSL_CTX_get_ex_new_index(0, nullptr, nullptr, nullptr, free_revocations);
  return index;
}

/// Runs the standard verification, then checks key usage and the cluster's revocation list.
int verify_chain(X509_STORE_CTX* chain, void* list) {
  const auto node = certified_node(X509_STORE_CTX_get0_cert(chain));
  const Nanos ahead = node ? choose_verification_time(chain) : Nanos{};
  const int good = X509_verify_cert(chain);
  if (good != 1) return good;
  const auto reject = [chain](int error) {
    X509_STORE_CTX_set_error(chain, error);
    return X509_STORE_CTX_get_verify_cb(chain)(0, chain);
  };
  if (node && !is_of_client(chain) && X509_STORE_CTX_get_error(chain) == X509_V_OK)
    note_peer_dates(node->name, ahead);
  if (ahead != Nanos{})
    return reject(ahead > Nanos{} ? X509_V_ERR_CERT_HAS_EXPIRED : X509_V_ERR_CERT_NOT_YET_VALID);
  if (!allows_use(chain)) return reject(X509_V_ERR_INVALID_PURPOSE);
  auto& revocations = *static_cast<Revocations*>(list);
  const MutexLock lock(revocations.mutex);
  return node && is_revoked(*node, revocations.revoked) ? reject(X509_V_ERR_CERT_REVOKED) : 1;
}

/// Installs verify_chain(), with an empty revocation list.
bool verify_as_go_does(SSL_CTX* context) {
  auto list = std::make_unique<Revocations>();
  if (SSL_CTX_set_ex_data(context, revocations_index(), list.get()) != 1) return false;
  SSL_CTX_set_cert_verify_callback(context, verify_chain, list.release());
  // Treat every trusted certificate as a trust anchor, even an intermediate CA without its root.
  return X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context), X509_V_FLAG_PARTIAL_CHAIN) == 1 &&
         SSL_CTX_set_purpose(context, X509_PURPOSE_ANY) == 1;
}

/// Trusts `also_ca_file` if it exists; it may be created after the process starts.
Result<void> trust_more(SSL_CTX* context, const TlsOptions& options, TlsSide side) {
  std::error_code unknown;
  const std::string& path = options.also_ca_file;
  const bool is_there = !path.empty() && std::filesystem::exists(path, unknown);
  return options.verify && is_there ? trust_file(context, path, side) : Result<void>();
}

int verify_mode(const TlsOptions& options, TlsSide side) {
  if (!options.verify) return SSL_VERIFY_NONE;
  return side == TlsSide::client ? SSL_VERIFY_PEER
                                 : SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
}

}  // namespace

Result<TlsContextPtr> build_tls_context(const TlsOptions& options, TlsSide side) {
  ERR_clear_error();
  const bool client = side == TlsSide::client;
  TlsContextPtr context(SSL_CTX_new(client ? TLS_client_method() : TLS_server_method()));
  SSL_CTX* raw = context.get();
  const char* suites = options.suites.empty() ? suites_of_go : options.suites.c_str();
  if (raw == nullptr || SSL_CTX_set_min_proto_version(raw, number_of(options.oldest)) != 1 ||
      SSL_CTX_set_cipher_list(raw, suites) != 1 || SSL_CTX_set_ciphersuites(raw, suites_13) != 1 ||
      SSL_CTX_set1_groups_list(raw, groups) != 1 || SSL_CTX_set_num_tickets(raw, 0) != 1) {
    return set_up_failed();
  }
  SSL_CTX_set_security_level(
      raw, options.oldest < TlsVersion::v1_2 ? security_level_of_old_versions : security_level);
  // Clients accept servers without secure renegotiation. That is safe, as we never renegotiate.
  SSL_CTX_set_options(
      raw, SSL_OP_NO_COMPRESSION | SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET |
               (client ? SSL_OP_LEGACY_SERVER_CONNECT : SSL_OP_CIPHER_SERVER_PREFERENCE));
  SSL_CTX_set_session_cache_mode(raw, SSL_SESS_CACHE_OFF);
  // Frees the 34 KiB of buffers of idle connections.
  SSL_CTX_set_mode(raw, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_ENABLE_PARTIAL_WRITE |
                            SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  SSL_CTX_set_verify_depth(raw, chain_depth_max);
  SSL_CTX_set_verify(raw, verify_mode(options, side), nullptr);
  SSL_CTX_set_default_passwd_cb(raw, refuse_pass_phrase);
  if (!verify_as_go_does(raw)) return set_up_failed();
  set_revoked(raw, options.revoked);
  CONCLAVE_TRY(offer(raw, options.protocols));
  if (options.accepts_http2) SSL_CTX_set_alpn_select_cb(raw, select_http2, nullptr);
  CONCLAVE_TRY(trust(raw, options, side));
  CONCLAVE_TRY(trust_more(raw, options, side));
  CONCLAVE_TRY(client ? identify_client(raw, options) : identify_server(raw, options));
  return context;
}

void set_revoked(ssl_ctx_st* context, std::vector<RevokedCertificates> revoked) {
  auto& revocations = *static_cast<Revocations*>(SSL_CTX_get_ex_data(context, revocations_index()));
  const MutexLock lock(revocations.mutex);
  revocations.revoked = std::move(revoked);
}

}  // namespace conclave
