#include "cli/run/security/tls_part.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <limits>
#include <utility>

#include "base/core/duration.h"
#include "base/run/log.h"
#include "base/run/sleep.h"

namespace conclave::cli {
namespace {

constexpr Nanos look_period = std::chrono::seconds(5);
/// Certificates that live shortly are replaced often.
constexpr Nanos look_period_min = std::chrono::milliseconds(250);
constexpr int looks_before_end = 10;
/// Warnings begin so long before the end, or for certificates that live shortly when a quarter of
/// their time is left.
constexpr Nanos warn_before = std::chrono::hours(24 * 28);
constexpr Nanos warn_again = std::chrono::hours(24);

std::vector<RevokedCertificates> revoked_by(const NodeSecurity& told) {
  std::vector<RevokedCertificates> revoked;
  for (const api::RevokedNode& one : told.revoked) revoked.push_back({one.node, one.before});
  return revoked;
}

void describe(const std::string& path, std::string& out) {
  struct stat found{};
  if (path.empty() || ::stat(path.c_str(), &found) != 0) return;
  out += fmt::format("{} {} {} {}.{}\n", path, found.st_ino, found.st_size, found.st_mtim.tv_sec,
                     found.st_mtim.tv_nsec);
}

void describe(const TlsOptions& options, std::string& out) {
  for (const std::string* path :
       {&options.ca_file, &options.also_ca_file, &options.certificate_file, &options.key_file}) {
    describe(*path, out);
  }
  if (options.ca_path.empty()) return;
  std::error_code error;
  for (auto entry = std::filesystem::recursive_directory_iterator(options.ca_path, error);
       !error && entry != std::filesystem::recursive_directory_iterator(); entry.increment(error)) {
    describe(entry->path().string(), out);
  }
}

}  // namespace

Result<void> check_tls(const AgentConfig& config) {
  CONCLAVE_TRY(ListenerTls::open(config.https_tls));
  CONCLAVE_TRY(NodeCertificates::open(config.rpc_tls));
  return {};
}

Result<std::unique_ptr<TlsPart>> TlsPart::open(const AgentConfig& config, Loop& main,
                                               const Clock& clock, Metrics& metrics) {
  std::unique_ptr<TlsPart> part(new TlsPart(main, clock, metrics));
  part->has_https_ = config.ports.https > 0;
  part->https_options_ = config.https_tls;
  part->node_options_ = config.rpc_tls;
  part->seen_ = part->files();
  if (!config.data_dir.empty()) {
    CONCLAVE_TRY_ASSIGN(const NodeSecurity told, load_node_security(config.data_dir));
    part->revoked_ = revoked_by(told);
  }
  CONCLAVE_TRY_ASSIGN(part->https_, ListenerTls::open(part->https_now()));
  CONCLAVE_TRY_ASSIGN(part->nodes_, NodeCertificates::open(part->nodes_now()));
  return part;
}

TlsOptions TlsPart::https_now() const {
  TlsOptions options = https_options_;
  options.revoked = revoked_;
  return options;
}

NodeTlsOptions TlsPart::nodes_now() const {
  NodeTlsOptions options = node_options_;
  options.tls.revoked = revoked_;
  return options;
}

void TlsPart::revoke(const NodeSecurity& told) {
  std::vector<RevokedCertificates> revoked = revoked_by(told);
  if (revoked == revoked_) return;
  revoked_ = std::move(revoked);
  if (const auto done = reload(); !done) {
    log_error("agent", "Revoked certificates cannot be refused yet: {}", done.error().message);
  }
}

void TlsPart::start() {
  look_at_https(has_https_);
  main_.spawn("certificates", look_after_files());
}

void TlsPart::look_at_https(bool is_on) const {
  if (!is_on || https_->validity()) return;
  log_warn("agent",
           "HTTPS has no certificate, so no client can connect to it: set tls.https.cert_file "
           "and key_file");
}

Task<void> TlsPart::look_after_files() {
  while (!stopped_) {
    look_now();
    if (has_https_) look_at_validity("HTTPS", *https_);
    look_at_validity("internal_rpc", nodes_->listener());
    const auto valid = nodes_->listener().validity();
    const Nanos left = valid ? valid->until - clock_.wall_now() : look_period * looks_before_end;
    co_await sleep_for(main_, std::clamp(left / looks_before_end, look_period_min, look_period));
  }
}

void TlsPart::look_now() {
  std::string now = files();
  if (now == seen_) return;
  const Result<void> done = reload();
  if (done) {
    log_info("agent", "The certificates have changed and are used for new connections");
    seen_ = std::move(now);
    trouble_.clear();
  } else if (std::exchange(trouble_, done.error().message) != done.error().message) {
    // Certificate and key are rarely replaced at the same moment.
    log_warn("agent", "Changed certificates cannot be used yet: {}", trouble_);
  }
}

std::string TlsPart::files() const {
  std::string text;
  describe(https_options_, text);
  describe(node_options_.tls, text);
  return text;
}

Result<void> TlsPart::reload() {
  CONCLAVE_TRY(https_->reload(https_now()));
  return nodes_->reload(nodes_now());
}

void TlsPart::reconfigure(const AgentConfig& config) {
  const bool had_https = std::exchange(has_https_, config.ports.https > 0);
  https_options_ = config.https_tls;
  node_options_ = config.rpc_tls;
  seen_ = files();
  if (const auto done = reload(); !done) {
    log_error("agent", "Failed to reload the certificates: {}", done.error().message);
  }
  if (!had_https) look_at_https(has_https_);
}

void TlsPart::look_at_validity(std::string_view what, const ListenerTls& tls) {
  const auto valid = tls.validity();
  Gauge*& gauge = expiries_[std::string(what)];
  if (!valid && gauge != nullptr) gauge->set(std::numeric_limits<double>::quiet_NaN());
  if (!valid) return;
  if (gauge == nullptr) {
    gauge = &metrics_.gauge("consul.agent.tls.cert.expiry",
                            "Seconds until the agent's certificate ends",
                            {{"listener", std::string(what)}});
  }
  const Nanos left = valid->until - clock_.wall_now();
  gauge->set(std::chrono::duration<double>(left).count());
  if (left > std::min(warn_before, (valid->until - valid->from) / 4)) return;
  const Nanos now = clock_.boot_now();
  if (warned_at_ != Nanos{} && now - warned_at_ < warn_again) return;
  warned_at_ = now;
  if (left <= Nanos{}) {
    log_error("agent", "The certificate of {} has expired: others refuse this agent", what);
  } else {
    log_warn("agent", "The certificate of {} ends in {}: replace its files", what,
             format_duration(std::chrono::floor<std::chrono::seconds>(left)));
  }
}

}  // namespace conclave::cli
