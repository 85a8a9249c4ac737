#include "cli/commands/diagnose/doctor_certificates.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include "base/core/utc.h"

namespace conclave::cli {
namespace {

/// Thresholds that also have an alert in packaging/prometheus/alerts.yml use the same value.
constexpr Nanos own_certificate_min = std::chrono::hours(24 * 14);
constexpr Nanos renewed_certificate_min = std::chrono::hours(12);
/// Two expiry times (from the metric and the node's report) this close mean the same certificate.
constexpr Nanos same_expiry_slack = std::chrono::minutes(1);

/// Returns the remaining lifetime of each live node's cluster-issued certificate.
std::map<std::string, Nanos> issued_certificates(const DoctorFacts& facts) {
  std::map<std::string, Nanos> issued;
  if (!facts.security) return issued;
  for (const api::NodeSecurityReport& node : facts.security->nodes) {
    const auto end = parse_utc(node.certificate_ends);
    if (end && node.status == "alive") issued[node.name] = *end - facts.now;
  }
  return issued;
}

}  // namespace

std::vector<CertificateExpiry> expiring_certificates(const DoctorFacts& facts) {
  using enum CertificateTrouble;
  std::map<std::string, CertificateExpiry> ends;
  const auto add = [&](const std::string& node, Nanos left, bool is_renewed) {
    // Cluster-issued certificates are renewed halfway through their lifetime.
    const Nanos ttl =
        is_renewed ? parse_duration(facts.security->certificate_ttl).value_or(Nanos{}) : Nanos{};
    if (left >= (is_renewed ? std::min(renewed_certificate_min, ttl / 4) : own_certificate_min))
      return;
    const CertificateExpiry end{node, left,
                                left <= Nanos{} ? expired
                                : is_renewed    ? not_renewed
                                                : to_replace};
    const auto [at, is_new] = ends.try_emplace(node, end);
    if (left < at->second.left) at->second = end;
  };
  // In an unsecured cluster, only auto_encrypt agents use issued certificates; metrics show which.
  const bool is_secured = facts.security && facts.security->step != "open";
  const std::map<std::string, Nanos> issued = issued_certificates(facts);
  for (const NodeState& node : facts.nodes) {
    for (const auto& [_, reading] : node.metrics.of("consul_agent_tls_cert_expiry")) {
      const Nanos left = std::chrono::seconds(static_cast<std::int64_t>(reading.value));
      const auto own = issued.find(node.name);
      const bool is_issued =
          own != issued.end() && std::chrono::abs(own->second - left) < same_expiry_slack;
      add(node.name, left, is_secured || is_issued);
    }
  }
  for (const auto& [node, left] : issued) {
    if (is_secured) add(node, left, true);
  }
  std::vector<CertificateExpiry> all;
  all.reserve(ends.size());
  for (auto& [node, end] : ends) all.push_back(std::move(end));
  return all;
}

}  // namespace conclave::cli
