#include "cli/agent/process/security/certificate_renewer.h"

#include <algorithm>
#include <utility>

#include "api/model/security_step.h"
#include "base/core/version.h"
#include "base/net/tls/certificates.h"
#include "base/run/clock_readings.h"
#include "base/run/log.h"

namespace conclave::cli {
namespace {

constexpr Nanos report_period_min = std::chrono::milliseconds(100);
constexpr Nanos report_period_max = std::chrono::hours(1);
constexpr Nanos report_retry_period = std::chrono::seconds(2);
constexpr Nanos remind_period = std::chrono::seconds(15);
constexpr Nanos apply_retry_period = std::chrono::seconds(15);
constexpr Nanos expired_retry_period = std::chrono::seconds(10);
constexpr Nanos clock_watch_period = std::chrono::seconds(1);
constexpr Nanos time_jump_min = std::chrono::seconds(5);

}  // namespace

CertificateRenewer::CertificateRenewer(JobRunner& jobs, TlsPart& tls, const Identity& identity,
                                       std::string name, SendReport send_report)
    : clock_(jobs.clock()),
      tls_(tls),
      data_dir_(identity.data_dir),
      id_(identity.node_id),
      name_(std::move(name)),
      send_report_(std::move(send_report)),
      job_(jobs.add({.name = "certificate_renewal", .run = [this](JobRun) { return run(); }})) {
  jobs.add({.name = "clock_watch", .period = clock_watch_period, .run = [this] {
              return watch_clock();
            }});
}

JobResult CertificateRenewer::watch_clock() {
  const Nanos now = readings_of(clock_).own;
  if (std::chrono::abs(now - std::exchange(watched_at_, now)) < time_jump_min) return {};
  has_time_jumped_ = true;
  next_enrolment_ = {};
  job_.wake();
  return {};
}

Result<void> CertificateRenewer::read() {
  CONCLAVE_TRY_ASSIGN(stored_, load_node_security(data_dir_));
  CONCLAVE_TRY_ASSIGN(credentials_, load_node_credentials(data_dir_));
  const auto facts = read_certificate(credentials_.certificate);
  valid_from_ = facts ? facts->from : Nanos{};
  expires_at_ = facts ? facts->until : Nanos{};
  return {};
}

Result<void> CertificateRenewer::start(const TextList& conflicts) {
  CONCLAVE_TRY(read());
  step_ = stored_.step;
  if (!conflicts.empty() && step_ != api::SecurityStep::open) {
    step_ = static_cast<api::SecurityStep>(static_cast<std::uint8_t>(step_) - 1);
    problem_ = conflicts.front();
    next_apply_ = clock_.boot_now() + apply_retry_period;
  }
  next_report_ = clock_.boot_now() + report_period_max;
  return {};
}

void CertificateRenewer::note_decision(const std::string& server, std::uint64_t number) {
  server_ = server;
  // Fetch a new decision without a pause: it may revoke a certificate.
  if (number > std::max(number_, stored_.number)) rest_until_ = clock_.boot_now();
  number_ = number;
  // `number` is 0 if the server has lost this node's report, after a restart or an address change,
  // so resend the report. It is also 0 until the cluster's first security decision. So a node that
  // knows of no decision and has no problem resends only once per `remind_period`.
  const bool has_report = stored_.number != 0 || !node_problem().empty() ||
                          clock_.boot_now() >= rest_until_ + remind_period;
  if (number == 0 && has_report) reported_to_.reset();
  // If the certificate is not valid yet, report again, so that the server rechecks it. The clock of
  // its issuer may have been ahead.
  if (valid_from_ > clock_.wall_now() && clock_.boot_now() >= rest_until_ + report_retry_period) {
    reported_to_.reset();
  }
  if (needs_sync() && clock_.boot_now() >= rest_until_) job_.wake();
}

void CertificateRenewer::set_sync_problem(const std::string& problem) {
  sync_problem_ = problem.empty() ? "" : std::string(daemon::sync_problem_prefix) + problem;
  reported_to_.reset();
  job_.wake(rest_until_ - clock_.boot_now());
}

void CertificateRenewer::set_host_problem(const std::string& problem) {
  host_problem_ = problem;
  reported_to_.reset();
  job_.wake(rest_until_ - clock_.boot_now());
}

Nanos CertificateRenewer::time_left() const {
  const bool is_used =
      tls_.nodes()->options().tls.certificate_file == SecurityFiles(data_dir_).certificate;
  if (!renew_expired_ || expires_at_ == Nanos{} || !is_used) return report_period_max;
  const Nanos now = clock_.wall_now();
  return now < valid_from_ ? Nanos{} : expires_at_ - now;
}

Task<JobResult> CertificateRenewer::run() {
  const auto until_enrolment = [this] {
    return std::max(time_left(), next_enrolment_ - clock_.boot_now());
  };
  const auto until_due = [this] {
    if (!server_) return report_period_max;
    return std::max(needs_sync() ? Nanos{} : next_report_, rest_until_) - clock_.boot_now();
  };
  Result<void> done;
  if (until_enrolment() <= Nanos{}) done = co_await renew_expired();
  // Sync even if the renewal failed: the certificate may be valid by the server's clock.
  if (until_due() <= Nanos{} && !job_.is_stopped()) done = co_await sync_with_server();
  co_return JobResult(done, std::clamp(std::min(until_due(), until_enrolment()), report_period_min,
                                       report_period_max));
}

Task<Result<void>> CertificateRenewer::renew_expired() {
  next_enrolment_ = clock_.boot_now() + expired_retry_period;
  const auto done = co_await renew_expired_();
  if (job_.is_stopped()) co_return Result<void>();
  if (const auto result = done ? read() : done; !result) {
    if (logged_.is_new(result.error().message, clock_.boot_now())) {
      log_error("agent", "This node's certificate {} and could not be renewed yet: {}",
                clock_.wall_now() < valid_from_ ? "begins in the future" : "has expired",
                result.error().message);
    }
    co_return result;
  }
  log_info("agent", "Renewed this node's expired certificate");
  tls_.reload_if_changed();
  if (time_left() > Nanos{}) next_enrolment_ = {};
  co_return Result<void>();
}

Task<Result<void>> CertificateRenewer::sync_with_server() {
  const std::string server = *server_;
  const std::string problem = node_problem();
  has_time_jumped_ = false;
  auto call = make_call();
  auto reply = call ? co_await send_report_(server, std::move(*call))
                    : Result<daemon::SecurityReply>(std::unexpected(call.error()));
  const Nanos now = clock_.boot_now();
  // Servers of older versions do not implement this RPC.
  const bool is_old = !reply && reply.error().code == ErrorCode::not_found;
  if ((reply || is_old) && problem == node_problem()) reported_to_ = server;
  next_report_ = now + (reply ? reply->ask_again : report_period_max);
  const bool is_behind = !reply || reply->security.number < std::max(number_, stored_.number);
  rest_until_ = now + (is_behind ? report_retry_period : report_period_min);
  if (is_old || job_.is_stopped()) co_return Result<void>();
  if (reply && is_behind) next_report_ = std::min(next_report_, rest_until_);
  const auto done =
      reply ? co_await take(std::move(*reply)) : Result<void>(std::unexpected(reply.error()));
  if (reply) {
    if (done && !store_problem_.empty()) reported_to_.reset();
    store_problem_ = done ? "" : "cannot store its certificate and token: " + done.error().message;
  }
  if (step_ != stored_.step) next_report_ = std::min(next_report_, next_apply_);
  if (done) co_return done;
  next_report_ = rest_until_ = clock_.boot_now() + report_retry_period;
  if (logged_.is_new(done.error().message, clock_.boot_now())) {
    log_warn("agent", "cannot sync the cluster's security settings yet: {}", done.error().message);
  }
  co_return done;
}

Result<daemon::SecurityCall> CertificateRenewer::make_call() {
  // The key is written to disk together with its first certificate.
  if (credentials_.key.empty()) {
    CONCLAVE_TRY_ASSIGN(credentials_.key, make_key());
  }
  CONCLAVE_TRY_ASSIGN(std::string public_key, public_key_of(credentials_.key));
  const std::string& problem = store_problem_.empty() ? problem_ : store_problem_;
  return daemon::SecurityCall{.id = id_,
                              .name = name_,
                              .step = step_,
                              .has_token = !stored_.token.empty(),
                              .public_key = std::move(public_key),
                              .certificate = credentials_.certificate,
                              .version = std::string(conclave_version),
                              .problem = problem.empty() ? node_problem() : problem};
}

Result<void> CertificateRenewer::take_credentials(daemon::SecurityReply& reply) {
  NodeCredentials credentials = credentials_;
  const bool is_renewed = !reply.certificate.empty();
  if (is_renewed) credentials.certificate = std::move(reply.certificate);
  if (!reply.ca_bundle.empty()) credentials.ca_bundle = std::move(reply.ca_bundle);
  if (credentials == credentials_) return {};
  CONCLAVE_TRY(store_node_credentials(data_dir_, credentials));
  credentials_ = std::move(credentials);
  const auto facts = read_certificate(credentials_.certificate);
  valid_from_ = facts ? facts->from : Nanos{};
  expires_at_ = facts ? facts->until : Nanos{};
  tls_.reload_if_changed();
  if (is_renewed) log_info("agent", "Received a new node certificate from the cluster");
  return {};
}

Task<Result<void>> CertificateRenewer::take(daemon::SecurityReply reply) {
  NodeSecurity& received = reply.security;
  // Ignore a reply that is older than the stored state, unless a new certificate is urgent. Such a
  // reply may come from a server that is still replaying its log, and name a replaced CA.
  const Nanos now = clock_.wall_now();
  const bool can_wait = valid_from_ <= now && expires_at_ - now > report_period_max;
  if (received.number < stored_.number && can_wait) co_return Result<void>();
  const bool is_current = received.number >= std::max<std::uint64_t>(stored_.number, 1);
  // Revoke before writing any file, so that a full disk does not keep a removed node in.
  if (is_current) tls_.revoke(received);
  if (auto taken = take_credentials(reply); !taken) co_return taken;
  if (!is_current) co_return Result<void>();
  if (received.token.empty()) received.token = stored_.token;
  if (received != stored_) {
    if (auto result = store_node_security(data_dir_, received); !result) co_return result;
    if (received.token != stored_.token || received.step != stored_.step) next_apply_ = Nanos{};
    const bool has_other_token = received.token != stored_.token;
    stored_ = std::move(received);
    if (has_other_token && step_ == stored_.step) co_await apply_step();
  }
  if (step_ != stored_.step && clock_.boot_now() >= next_apply_) co_await apply_step();
  co_return Result<void>();
}

/// Applies the target step, and reports the outcome at once: the cluster is waiting for the report.
Task<void> CertificateRenewer::apply_step() {
  const api::SecurityStep step = stored_.step;
  const auto done = apply_ ? co_await apply_() : Result<void>();
  reported_to_.reset();
  if (done) {
    step_ = step;
    problem_.clear();
    log_info("agent", "Applied security step: {}", api::step_text(step));
    co_return;
  }
  problem_ = done.error().message;
  next_apply_ = clock_.boot_now() + apply_retry_period;
  log_warn("agent", "Cannot apply security step {}: {}", api::step_text(step), problem_);
}

}  // namespace conclave::cli
