#include "cli/agent/process/security/tls_part.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <limits>
#include <utility>

#include "base/core/duration.h"
#include "base/net/tls/authorities.h"
#include "base/run/blocking/detached_call.h"
#include "base/run/log.h"

namespace conclave::cli {
namespace {

constexpr Nanos file_poll_period = std::chrono::seconds(5);
/// The shortest poll period. Files are polled more often as the node's certificate nears expiry.
constexpr Nanos file_poll_period_min = std::chrono::milliseconds(250);
constexpr Nanos file_poll_timeout = std::chrono::seconds(5);
constexpr int polls_before_expiry = 10;
/// Expiry warnings start this long before expiry, or for short-lived certificates when a quarter of
/// the lifetime is left.
constexpr Nanos warn_before = std::chrono::hours(24 * 28);
/// For a cluster-issued certificate, warnings start this long before expiry. The time is not a
/// share of the lifetime, because the cluster may stretch the lifetime to cover clock jumps.
constexpr Nanos issued_warn_before = std::chrono::hours(12);
constexpr Nanos warn_again = std::chrono::hours(24);

std::vector<RevokedCertificates> revoked_by(const NodeSecurity& security) {
  std::vector<RevokedCertificates> revoked;
  for (const api::RevokedNode& one : security.revoked) revoked.push_back({one.node, one.before});
  return revoked;
}

bool has_etcd_tls(const AgentConfig& config) {
  return config.ports.etcd > 0 && !config.etcd_tls.certificate_file.empty();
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

std::string describe(const std::vector<TlsOptions>& all) {
  std::string text;
  for (const TlsOptions& options : all) describe(options, text);
  return text;
}

}  // namespace

Result<void> check_tls(const AgentConfig& config) {
  CONCLAVE_TRY(ListenerTls::open(config.https_tls));
  if (has_etcd_tls(config)) CONCLAVE_TRY(ListenerTls::open(config.etcd_tls));
  if (config.ports.zookeeper_tls > 0) CONCLAVE_TRY(ListenerTls::open(config.zookeeper_tls));
  CONCLAVE_TRY(NodeCertificates::open(config.rpc_tls));
  return {};
}

Result<std::unique_ptr<TlsPart>> TlsPart::open(const AgentConfig& config, JobRunner& jobs) {
  std::unique_ptr<TlsPart> part(new TlsPart(jobs));
  part->has_https_ = config.ports.https > 0;
  part->https_options_ = config.https_tls;
  part->etcd_options_ = config.etcd_tls;
  part->zookeeper_options_ = config.zookeeper_tls;
  part->grpc_options_ = config.grpc_tls;
  part->issued_options_ = config.issued_tls;
  part->node_options_ = config.rpc_tls;
  part->seen_ = part->files();
  if (!config.data_dir.empty()) {
    CONCLAVE_TRY_ASSIGN(const NodeSecurity security, load_node_security(config.data_dir));
    part->revoked_ = revoked_by(security);
  }
  CONCLAVE_TRY_ASSIGN(part->https_, ListenerTls::open(part->with_revoked(config.https_tls)));
  if (has_etcd_tls(config)) {
    CONCLAVE_TRY_ASSIGN(part->etcd_, ListenerTls::open(part->with_revoked(config.etcd_tls)));
  }
  if (config.ports.zookeeper_tls > 0) {
    CONCLAVE_TRY_ASSIGN(part->zookeeper_,
                        ListenerTls::open(part->with_revoked(config.zookeeper_tls)));
  }
  CONCLAVE_TRY_ASSIGN(part->grpc_, ListenerTls::open({.verify = false}));
  CONCLAVE_TRY_ASSIGN(part->issued_, ListenerTls::open(config.issued_tls));
  CONCLAVE_TRY_ASSIGN(part->nodes_, NodeCertificates::open(part->nodes_now()));
  jobs.add({.name = "certificate_files",
            .begin =
                [self = part.get()] {
                  self->check_https(self->has_https_);
                  self->reload_grpc();
                },
            .run = [self = part.get()](JobRun) { return self->poll_files(); }});
  return part;
}

TlsOptions TlsPart::with_revoked(TlsOptions options) const {
  options.revoked = revoked_;
  return options;
}

NodeTlsOptions TlsPart::nodes_now() const {
  NodeTlsOptions options = node_options_;
  options.tls.revoked = revoked_;
  return options;
}

void TlsPart::revoke(const NodeSecurity& security) {
  loop_.assert_here();
  std::vector<RevokedCertificates> revoked = revoked_by(security);
  if (revoked == revoked_) return;
  revoked_ = std::move(revoked);
  if (const auto done = reload(); !done) {
    log_error("agent", "Cannot apply certificate revocations yet: {}", done.error().message);
  }
}

void TlsPart::check_https(bool is_on) const {
  if (!is_on || https_->validity()) return;
  log_warn("agent",
           "HTTPS has no certificate, so no client can connect to it: set tls.https.cert_file "
           "and key_file");
}

Task<JobResult> TlsPart::poll_files() {
  // Check the files' metadata on another thread, because the file system may hang. This loop reads
  // the files only if they have changed.
  const std::function<Result<std::string>()> look = [all = all_options()] { return describe(all); };
  DetachedCall call{"the file system of the certificates", file_poll_timeout};
  const Result<std::string> found = co_await run_detached(&loop_, std::move(call), look);
  if (!found) {
    reload_error_ = found.error().message;
  } else if (*found == seen_) {
    reload_error_.clear();
    if (!grpc_error_.empty()) reload_grpc();
  } else {
    reload_if_changed();
  }
  for (const Port& port : ports()) check_expiry(port);
  renewals_due_.set(static_cast<double>(std::ranges::count_if(
      certificates(), [](const auto& life) { return !life.is_issued && life.is_due(); })));
  const auto valid = nodes_->listener().validity();
  const Nanos left =
      valid ? valid->until - clock_.wall_now() : file_poll_period * polls_before_expiry;
  co_return JobResult{
      reload_error_.empty() ? Result<void>() : fail(ErrorCode::failed, reload_error_),
      std::clamp(left / polls_before_expiry, file_poll_period_min, file_poll_period)};
}

std::vector<TlsPart::Port> TlsPart::ports() const {
  std::vector<Port> all;
  if (has_https_) all.push_back({"HTTPS", *https_, https_options_});
  if (etcd_ != nullptr) all.push_back({"etcd", *etcd_, etcd_options_});
  if (zookeeper_ != nullptr) all.push_back({"zookeeper", *zookeeper_, zookeeper_options_});
  if (grpc_options_) all.push_back({"gRPC", *grpc_, *grpc_options_});
  all.push_back({"internal_rpc", nodes_->listener(), node_options_.tls});
  return all;
}

daemon::problems::CertificateLife TlsPart::life_of(Nanos from, Nanos until,
                                                   const std::string& file) const {
  constexpr Nanos second = std::chrono::seconds(1);
  return {.left_s = (until - clock_.wall_now()) / second,
          .lifetime_s = (until - from) / second,
          .is_issued =
              file.ends_with("/security/node.pem") || file.ends_with("/security/authorities.pem"),
          .file = file};
}

std::vector<daemon::problems::CertificateLife> TlsPart::certificates() const {
  std::vector<daemon::problems::CertificateLife> lives;
  for (const Port& port : ports()) {
    const auto valid = port.tls.validity();
    if (valid) lives.push_back(life_of(valid->from, valid->until, port.options.certificate_file));
  }
  return lives;
}

std::vector<daemon::problems::CaLife> TlsPart::authorities() const {
  std::vector<daemon::problems::CaLife> lives;
  for (const Port& port : ports()) {
    std::string file = port.options.ca_file.empty() ? port.options.ca_path : port.options.ca_file;
    if (file.empty()) file = port.options.certificate_file;
    for (const CaInUse& ca : cas_in_use(port.tls)) {
      lives.push_back({.name = ca.name,
                       .life = life_of(ca.from, ca.until, file),
                       .is_root = ca.is_root,
                       .is_in_chain = ca.is_in_chain,
                       .is_renewed = ca.is_renewed});
    }
  }
  return lives;
}

void TlsPart::reload_if_changed() {
  std::string now = files();
  if (now == seen_) return reload_error_.clear();
  const Result<void> done = reload();
  if (done) {
    log_info("agent", "Reloaded changed certificates; new connections use them");
    seen_ = std::move(now);
    reload_error_.clear();
  } else if (std::exchange(reload_error_, done.error().message) != done.error().message) {
    // Only a warning: the certificate and key files are rarely replaced at the same instant.
    log_warn("agent", "Changed certificates cannot be used yet: {}", reload_error_);
  }
}

std::vector<TlsOptions> TlsPart::all_options() const {
  return {https_options_,     etcd_options_,
          zookeeper_options_, grpc_options_.value_or(TlsOptions{}),
          issued_options_,    node_options_.tls};
}

std::string TlsPart::files() const { return describe(all_options()); }

void TlsPart::reload_grpc() {
  if (!grpc_options_) return;
  const Result<void> done = grpc_->reload(with_revoked(*grpc_options_));
  std::string error = done ? "" : done.error().message;
  if (done && !grpc_->validity()) error = "set tls.grpc.cert_file and key_file";
  if (std::exchange(grpc_error_, error) == error || error.empty()) return;
  log_warn("agent", "ports.grpc_tls has no {} certificate: {}",
           grpc_->validity() ? "new" : "usable", error);
}

Result<void> TlsPart::reload() {
  reload_grpc();
  // Try every port, so that one unusable file keeps no renewal or revocation from the others.
  const Result<void> results[] = {
      https_->reload(with_revoked(https_options_)),
      etcd_ != nullptr ? etcd_->reload(with_revoked(etcd_options_)) : Result<void>(),
      zookeeper_ != nullptr ? zookeeper_->reload(with_revoked(zookeeper_options_)) : Result<void>(),
      issued_->reload(issued_options_), nodes_->reload(nodes_now())};
  for (const Result<void>& result : results) {
    if (!result) return result;
  }
  return {};
}

void TlsPart::reconfigure(const AgentConfig& config) {
  loop_.assert_here();
  const bool had_https = std::exchange(has_https_, config.ports.https > 0);
  https_options_ = config.https_tls;
  if (has_etcd_tls(config)) etcd_options_ = config.etcd_tls;
  if (config.ports.zookeeper_tls > 0) zookeeper_options_ = config.zookeeper_tls;
  if (config.grpc_tls) grpc_options_ = config.grpc_tls;
  issued_options_ = config.issued_tls;
  node_options_ = config.rpc_tls;
  seen_ = files();
  if (const auto done = reload(); !done) {
    log_error("agent", "Failed to reload the certificates: {}", done.error().message);
  }
  if (!had_https) check_https(has_https_);
}

void TlsPart::check_expiry(const Port& port) {
  const auto& [what, tls, options] = port;
  const auto valid = tls.validity();
  Gauge*& gauge = expiries_[std::string(what)];
  if (!valid && gauge != nullptr) gauge->set(std::numeric_limits<double>::quiet_NaN());
  if (!valid) return;
  if (gauge == nullptr) {
    gauge = &metrics_.gauge("consul.agent.tls.cert.expiry",
                            "Seconds until the agent's certificate, or a CA of its chain, expires",
                            {{"listener", std::string(what)}});
  }
  Nanos until = valid->until;
  for (const CaInUse& ca : cas_in_use(tls)) {
    if (ca.is_in_chain) until = std::min(until, ca.until);
  }
  const Nanos left = until - clock_.wall_now();
  gauge->set(std::chrono::duration<double>(left).count());
  const bool is_issued = life_of(valid->from, until, options.certificate_file).is_issued;
  if (left >
      std::min(is_issued ? issued_warn_before : warn_before, (valid->until - valid->from) / 4))
    return;
  const Nanos now = clock_.boot_now();
  if (warned_at_ != Nanos{} && now - warned_at_ < warn_again) return;
  warned_at_ = now;
  if (left <= Nanos{}) {
    log_error("agent", "The {} certificate has expired: peers will reject this agent", what);
  } else {
    log_warn("agent", "The {} certificate expires in {}: replace its files", what,
             format_duration(std::chrono::floor<std::chrono::seconds>(left)));
  }
}

}  // namespace conclave::cli
