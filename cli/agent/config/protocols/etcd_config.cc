#include "cli/agent/config/load_steps.h"

#include <fmt/format.h>
#include <chrono>
#include <cstdint>
#include <string_view>

namespace conclave::cli {
namespace {

struct EtcdNumberRule {
  std::string_view path;
  std::int64_t api::etcd::Options::* member;
  std::int64_t least;
  std::int64_t most;
};

constexpr EtcdNumberRule etcd_number_rules[] = {
    {"etcd.auto_compaction_revisions", &api::etcd::Options::retained_revisions, 0,
     std::int64_t{1} << 50},
    {"etcd.max_conns_per_client", &api::etcd::Options::connections_per_client_max, 0, 1 << 30},
    {"etcd.max_history_bytes", &api::etcd::Options::history_bytes_max, 0, std::int64_t{1} << 50},
    {"etcd.max_request_bytes", &api::etcd::Options::request_bytes_max, 1024, 3 << 20},
    {"etcd.max_txn_ops", &api::etcd::Options::txn_operations_max, 1, 4096},
};

Result<void> check_etcd_limits(const Settings& settings, const api::etcd::Options& etcd) {
  for (const EtcdNumberRule& rule : etcd_number_rules) {
    const std::int64_t value = etcd.*rule.member;
    if (value >= rule.least && value <= rule.most) continue;
    return refuse(fmt::format("{} must be {} to {}, not {}", settings.place_of(rule.path),
                              rule.least, rule.most, value));
  }
  if (etcd.retention < Nanos::zero())
    return refuse(settings.place_of("etcd.auto_compaction_retention") + " must not be negative");
  if (etcd.progress_interval < std::chrono::milliseconds(100) ||
      etcd.progress_interval > std::chrono::hours(24)) {
    return refuse(settings.place_of("etcd.progress_notify_interval") + " must be 100ms to 24h");
  }
  if (!etcd.client_url.empty() && !etcd.client_url.starts_with("http://") &&
      !etcd.client_url.starts_with("https://")) {
    return refuse(settings.place_of("etcd.advertise_url") + " must begin with http:// or https://");
  }
  return {};
}

}  // namespace

Result<void> settle_etcd(const Settings& settings, AgentConfig& config) {
  CONCLAVE_TRY(check_etcd_limits(settings, config.etcd));
  if (config.ports.etcd <= 0) return {};
  if (!config.server) {
    return refuse(settings.place_of("ports.etcd") +
                  ": only servers have the etcd API; point its clients at them");
  }
  const TlsOptions& tls = config.etcd_tls;
  if (config.ports.etcd == config.ports.http || config.ports.etcd == config.ports.https) {
    return refuse(settings.place_of("ports.etcd") + ": the HTTP API has this port");
  }
  if (tls.certificate_file.empty() != tls.key_file.empty())
    return refuse("the etcd port needs both tls.etcd.cert_file and key_file, or neither");
  if (tls.verify && tls.ca_file.empty() && tls.ca_path.empty())
    return refuse("the etcd port cannot check client certificates without tls.etcd.ca_file");
  // A CA that also signs the certificates of agents would let every host read all keys.
  const bool has_own_ca = !settings.text("tls.etcd.ca_file").value_or("").empty() ||
                          !settings.text("tls.etcd.ca_path").value_or("").empty();
  if ((tls.verify || has_own_ca) && tls.certificate_file.empty()) {
    return refuse(
        "the etcd port cannot check client certificates without TLS: set tls.etcd.cert_file and "
        "key_file");
  }
  if (has_own_ca && !tls.verify)
    config.warnings.emplace_back(
        "tls.etcd has a CA, but client certificates count only with tls.etcd.verify_incoming");
  config.etcd.trusts_certificates = tls.verify && has_own_ca;
  config.etcd.is_http_restricted =
      !config.block_endpoints.empty() || !config.allow_write_http_from.empty() ||
      (config.ports.https > 0 && config.https_tls.verify && !tls.verify);
  return {};
}

}  // namespace conclave::cli
