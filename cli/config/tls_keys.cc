#include "cli/config/key_tables.h"

/// TLS by listener: one entry per key, in the order of the paths.

namespace conclave::cli {
namespace {

using enum KeyClass;
using enum KeyType;

constexpr KeyEntry tls_entries[] = {
    {"tls.defaults.ca_file", text, implemented, "",
     "all listeners: file with the CA certificates to trust"},
    {"tls.defaults.ca_path", text, implemented, "",
     "all listeners: directory with CA certificates to trust"},
    {"tls.defaults.cert_file", text, implemented, "",
     "all listeners: file with the certificate of this agent"},
    {"tls.defaults.key_file", text, implemented, "",
     "all listeners: file with the private key of this agent"},
    {"tls.defaults.tls_cipher_suites", text, implemented, "",
     "all listeners: cipher suites for TLS 1.2, separated by commas"},
    {"tls.defaults.tls_min_version", text, implemented, "\"TLSv1_2\"",
     "all listeners: minimum version of TLS, from TLSv1_0 to TLSv1_3"},
    {"tls.defaults.verify_incoming", boolean, implemented, "false",
     "all listeners: require client certificates"},
    {"tls.defaults.verify_outgoing", boolean, implemented, "false",
     "all listeners: verify the certificates of servers"},
    {"tls.defaults.verify_server_hostname", boolean, implemented, "false",
     "all listeners: not allowed here; set it in tls.internal_rpc"},
    {"tls.grpc.ca_file", text, later, "", "gRPC: file with the CA certificates to trust", no_grpc},
    {"tls.grpc.ca_path", text, later, "", "gRPC: directory with CA certificates to trust", no_grpc},
    {"tls.grpc.cert_file", text, later, "", "gRPC: file with the certificate of this agent",
     no_grpc},
    {"tls.grpc.key_file", text, later, "", "gRPC: file with the private key of this agent",
     no_grpc},
    {"tls.grpc.tls_cipher_suites", text, later, "",
     "gRPC: cipher suites for TLS 1.2, separated by commas", no_grpc},
    {"tls.grpc.tls_min_version", text, later, "\"TLSv1_2\"",
     "gRPC: minimum version of TLS, from TLSv1_0 to TLSv1_3", no_grpc},
    {"tls.grpc.use_auto_cert", boolean, later, "false",
     "gRPC: use the certificate from auto_encrypt", no_grpc},
    {"tls.grpc.verify_incoming", boolean, later, "false", "gRPC: require client certificates",
     no_grpc},
    {"tls.grpc.verify_outgoing", boolean, implemented, "false", "gRPC: not allowed"},
    {"tls.grpc.verify_server_hostname", boolean, implemented, "false",
     "gRPC: not allowed here; valid only for internal RPC"},
    {"tls.https.ca_file", text, implemented, "", "HTTPS: file with the CA certificates to trust"},
    {"tls.https.ca_path", text, implemented, "", "HTTPS: directory with CA certificates to trust"},
    {"tls.https.cert_file", text, implemented, "",
     "HTTPS: file with the certificate of this agent"},
    {"tls.https.key_file", text, implemented, "", "HTTPS: file with the private key of this agent"},
    {"tls.https.tls_cipher_suites", text, implemented, "",
     "HTTPS: cipher suites for TLS 1.2, separated by commas"},
    {"tls.https.tls_min_version", text, implemented, "\"TLSv1_2\"",
     "HTTPS: minimum version of TLS, from TLSv1_0 to TLSv1_3"},
    {"tls.https.verify_incoming", boolean, implemented, "false",
     "HTTPS: require client certificates"},
    {"tls.https.verify_outgoing", boolean, moot, "false",
     "HTTPS: no effect, because listeners make no outgoing connections"},
    {"tls.https.verify_server_hostname", boolean, implemented, "false",
     "HTTPS: not allowed here; set it in tls.internal_rpc"},
    {"tls.internal_rpc.ca_file", text, implemented, "",
     "RPC between nodes: file with the CA certificates to trust"},
    {"tls.internal_rpc.ca_path", text, implemented, "",
     "RPC between nodes: directory with CA certificates to trust"},
    {"tls.internal_rpc.cert_file", text, implemented, "",
     "RPC between nodes: file with the certificate of this agent"},
    {"tls.internal_rpc.key_file", text, implemented, "",
     "RPC between nodes: file with the private key of this agent"},
    {"tls.internal_rpc.tls_cipher_suites", text, implemented, "",
     "RPC between nodes: cipher suites for TLS 1.2, separated by commas"},
    {"tls.internal_rpc.tls_min_version", text, implemented, "\"TLSv1_2\"",
     "RPC between nodes: minimum version of TLS, from TLSv1_0 to TLSv1_3"},
    {"tls.internal_rpc.verify_incoming", boolean, implemented, "false",
     "RPC between nodes: require client certificates"},
    {"tls.internal_rpc.verify_outgoing", boolean, implemented, "false",
     "RPC between nodes: verify the certificates of servers"},
    {"tls.internal_rpc.verify_server_hostname", boolean, implemented, "false",
     "RPC between nodes: only a node with a certificate for server.<datacenter>.<domain> may act "
     "as a server"},
};

}  // namespace

std::span<const KeyEntry> tls_keys() { return tls_entries; }

}  // namespace conclave::cli
