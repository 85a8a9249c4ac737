#include "cli/run/security/certificate_renewer.h"

#include <algorithm>
#include <utility>

#include "api/model/security_step.h"
#include "base/core/version.h"
#include "base/net/tls/certificates.h"
#include "base/run/log.h"

namespace conclave::cli {
namespace {

constexpr Nanos ask_period_min = std::chrono::milliseconds(100);
constexpr Nanos ask_period_max = std::chrono::hours(1);
/// After a failure.
constexpr Nanos ask_again_after = std::chrono::seconds(2);
constexpr Nanos remind_period = std::chrono::seconds(15);
constexpr Nanos follow_period = std::chrono::seconds(15);
constexpr Nanos come_back_period = std::chrono::seconds(10);

}  // namespace

CertificateRenewer::CertificateRenewer(Loop& main, const Clock& clock, TlsPart& tls,
                                       const Identity& identity, std::string name, Tell tell)
    : main_(main),
      clock_(clock),
      tls_(tls),
      data_dir_(identity.data_dir),
      id_(identity.node_id),
      name_(std::move(name)),
      tell_(std::move(tell)),
      wake_(main) {}

Result<void> CertificateRenewer::read() {
  CONCLAVE_TRY_ASSIGN(told_, load_node_security(data_dir_));
  CONCLAVE_TRY_ASSIGN(credentials_, load_node_credentials(data_dir_));
  const auto facts = read_certificate(credentials_.certificate);
  ends_ = facts ? facts->until : Nanos{};
  return {};
}

Result<void> CertificateRenewer::start(const TextList& objections) {
  CONCLAVE_TRY(read());
  step_ = told_.step;
  if (!objections.empty() && step_ != api::SecurityStep::open) {
    step_ = static_cast<api::SecurityStep>(static_cast<std::uint8_t>(step_) - 1);
    problem_ = objections.front();
    next_follow_ = clock_.boot_now() + follow_period;
  }
  next_ask_ = clock_.boot_now() + ask_period_max;
  main_.spawn("security", keep());
  return {};
}

void CertificateRenewer::stop() {
  stopped_ = true;
  wake_.notify_all();
}

void CertificateRenewer::heard(const std::string& server, std::uint64_t number) {
  server_ = server;
  number_ = number;
  // The server has forgotten this node: it was restarted, or the node's address has changed.
  // Before the first decision a server cannot say so, and is told again now and then.
  const bool has_something_to_tell = told_.number != 0 || !sync_problem_.empty() ||
                                     clock_.boot_now() >= rest_until_ + remind_period;
  if (number == 0 && has_something_to_tell) asked_.reset();
  if (has_news() && clock_.boot_now() >= rest_until_) wake_.notify_all();
}

void CertificateRenewer::set_sync_problem(const std::string& problem) {
  sync_problem_ = problem.empty() ? "" : std::string(daemon::sync_problem_prefix) + problem;
  asked_.reset();
  wake_.notify_all();
}

Nanos CertificateRenewer::time_left() const {
  const bool is_used =
      tls_.nodes()->options().tls.certificate_file == SecurityFiles(data_dir_).certificate;
  return way_back_ && ends_ != Nanos{} && is_used ? ends_ - clock_.wall_now() : ask_period_max;
}

Task<void> CertificateRenewer::keep() {
  while (!stopped_) {
    const Nanos due = std::max(has_news() ? Nanos{} : next_ask_, rest_until_);
    const Nanos now = clock_.boot_now();
    if (time_left() <= Nanos{}) {
      co_await come_back();
    } else if (now >= due && server_) {
      co_await look();
    } else {
      const Nanos wait = std::min(server_ ? due - now : ask_period_max, time_left());
      co_await wake_.wait_for(std::clamp(wait, ask_period_min, ask_period_max));
    }
  }
}

Task<void> CertificateRenewer::come_back() {
  const auto done = co_await way_back_();
  if (stopped_) co_return;
  if (const auto kept = done ? read() : done; !kept) {
    if (said_.is_new(kept.error().message, clock_.boot_now())) {
      log_error("agent", "The certificate of this node has ended, and there is no new one yet: {}",
                kept.error().message);
    }
    co_await wake_.wait_for(come_back_period);
    co_return;
  }
  log_info("agent", "The certificate of this node had ended: there is a new one");
  tls_.look_now();
}

Task<void> CertificateRenewer::look() {
  const std::string server = *server_;
  const std::string sync_problem = sync_problem_;
  auto call = make_call();
  auto reply = call ? co_await tell_(server, std::move(*call))
                    : Result<daemon::SecurityReply>(std::unexpected(call.error()));
  const Nanos now = clock_.boot_now();
  // An earlier version has nothing to say.
  const bool is_old = !reply && reply.error().code == ErrorCode::not_found;
  if ((reply || is_old) && sync_problem == sync_problem_) asked_ = server;
  next_ask_ = now + (reply ? reply->ask_again : ask_period_max);
  const bool is_behind = !reply || reply->security.number < std::max(number_, told_.number);
  rest_until_ = now + (is_behind ? ask_again_after : ask_period_min);
  if (is_old || stopped_) co_return;
  if (reply && is_behind) next_ask_ = std::min(next_ask_, rest_until_);
  const auto done =
      reply ? co_await take(std::move(*reply)) : Result<void>(std::unexpected(reply.error()));
  if (step_ != told_.step) next_ask_ = std::min(next_ask_, next_follow_);
  if (done) co_return;
  next_ask_ = rest_until_ = clock_.boot_now() + ask_again_after;
  if (said_.is_new(done.error().message, clock_.boot_now())) {
    log_warn("agent", "cannot follow the security of the cluster yet: {}", done.error().message);
  }
}

Result<daemon::SecurityCall> CertificateRenewer::make_call() {
  // It is written with the first certificate that is made for it.
  if (credentials_.key.empty()) {
    CONCLAVE_TRY_ASSIGN(credentials_.key, make_key());
  }
  CONCLAVE_TRY_ASSIGN(std::string public_key, public_key_of(credentials_.key));
  return daemon::SecurityCall{.id = id_,
                              .name = name_,
                              .step = step_,
                              .has_token = !told_.token.empty(),
                              .public_key = std::move(public_key),
                              .certificate = credentials_.certificate,
                              .version = std::string(conclave_version),
                              .problem = problem_.empty() ? sync_problem_ : problem_};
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
  ends_ = facts ? facts->until : Nanos{};
  tls_.look_now();
  if (is_renewed) log_info("agent", "This node has a new certificate of its cluster");
  return {};
}

Task<Result<void>> CertificateRenewer::take(daemon::SecurityReply reply) {
  NodeSecurity& told = reply.security;
  // A server that replays its log may still know only a CA that has been replaced.
  const bool can_wait = ends_ - clock_.wall_now() > ask_period_max;
  if (told.number < told_.number && can_wait) co_return Result<void>();
  if (auto taken = take_credentials(reply); !taken) co_return taken;
  if (told.number < std::max<std::uint64_t>(told_.number, 1)) co_return Result<void>();
  if (told.token.empty()) told.token = told_.token;
  if (told != told_) {
    if (auto kept = store_node_security(data_dir_, told); !kept) co_return kept;
    if (told.token != told_.token || told.step != told_.step) next_follow_ = Nanos{};
    const bool has_other_token = told.token != told_.token;
    told_ = std::move(told);
    tls_.revoke(told_);
    if (has_other_token && step_ == told_.step) co_await follow();
  }
  if (step_ != told_.step && clock_.boot_now() >= next_follow_) co_await follow();
  co_return Result<void>();
}

/// Whatever comes of it is told at once, because the cluster waits for this node.
Task<void> CertificateRenewer::follow() {
  const api::SecurityStep step = told_.step;
  const auto done = follow_ ? co_await follow_() : Result<void>();
  asked_.reset();
  if (done) {
    step_ = step;
    problem_.clear();
    log_info("agent", "This node has become {}", api::step_text(step));
    co_return;
  }
  problem_ = done.error().message;
  next_follow_ = clock_.boot_now() + follow_period;
  log_warn("agent", "This node cannot become {}: {}", api::step_text(step), problem_);
}

}  // namespace conclave::cli
