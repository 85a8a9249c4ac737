// A connection's handshake, and the renewals of its session.

#include <algorithm>
#include <chrono>
#include <string>

#include "api/zookeeper/reply.h"
#include "base/core/hash.h"
#include "daemon/tables/zookeeper/clients.h"
#include "daemon/zookeeper/connection/connections.h"

namespace conclave::daemon::zookeeper {
namespace {

constexpr Nanos handshake_time_max = std::chrono::seconds(10);
/// For a client to prove an identity that has a permission. A person may have to paste a token.
constexpr Nanos introduction_time_max = std::chrono::minutes(1);
/// A busy session is renewed this often within its timeout.
constexpr int renewals_per_timeout = 20;
/// Pings overtake requests that have waited for this part of the timeout. A client waits a third.
constexpr int ping_delays_per_timeout = 6;

bool is_being_removed(const ReadRows& rows, std::uint64_t session) {
  bool has_nodes = false;
  visit_ephemerals(rows, session, [&](const EphemeralRow&) {
    has_nodes = true;
    return false;
  });
  return has_nodes && !find_session(rows, session);
}

}  // namespace

void Connection::handshake(std::string_view frame) {
  const auto given = decode_handshake(frame);
  if (!given || host_.is_cut_off()) return close();
  const bool is_new = given->session == 0;
  if (is_new && !owner_.may_open_session(client_.address))
    return drop(Drop::limit, "its address has reached zookeeper.max_sessions_per_client");
  Admission admission;
  if (is_new) admission = admit({.opcode = OpCode::create_session});
  if (!admission.is_admitted) return enter(Wait::tick);
  const Options& options = owner_.options_;
  timeout_ = std::clamp<Nanos>(std::chrono::milliseconds(given->timeout_ms),
                               options.session_timeout_min, options.session_timeout_max);
  const std::string password =
      is_new ? host_.random_bytes(password_bytes) : std::string(given->password);
  const auto timeout_ms = static_cast<std::uint64_t>(timeout_ / std::chrono::milliseconds(1));
  joining_ = std::make_unique<Joining>(Joining{
      .command = {given->session, sha256(password), timeout_ms, owner_.server_, client_.address},
      .password = password,
      .last_zxid = given->last_zxid,
      .has_read_only_flag = given->has_read_only_flag,
      .audit = std::move(admission.audit)});
  consume(frame);
  enter(Phase::joining);
  if (given->last_zxid <= static_cast<std::int64_t>(owner_.zxid_)) return connect();
  host_.catch_up(vital_requester(), then([this](const Result<void>& caught_up) {
                   if (!caught_up) return close();
                   if (joining_->last_zxid <= static_cast<std::int64_t>(owner_.zxid_))
                     return connect();
                   drop(Drop::ahead,
                        "it has seen zxid " + std::to_string(joining_->last_zxid) +
                            ", which this cluster has not reached: it comes from another cluster, "
                            "so restart it, or import that cluster's data");
                 }));
}

Requester Connection::vital_requester() const {
  Requester requester = client_;
  requester.flow.is_vital = true;
  return requester;
}

/// After an error the client tries again. A session that it never learns of expires.
void Connection::connect() {
  joining_->proposed_at = host_.now();
  host_.propose(vital_requester(), joining_->command, then([this](Result<Outcome> outcome) {
                  if (!outcome || !outcome->error.empty()) return close();
                  joining_->outcome = std::move(*outcome);
                }));
}

void Connection::join() {
  if (!joining_->outcome) return;
  const Outcome outcome = *joining_->outcome;
  if (!outcome.done) {
    // The client would open a new session, and create nodes that still exist.
    host_.read([&](const ReadRows& rows) {
      joining_->awaits_removal = is_being_removed(rows, joining_->command.session);
    });
    if (joining_->awaits_removal) return;
    append_handshake_reply(output_.tail(), 0, 0, std::string(password_bytes, '\0'),
                           joining_->has_read_only_flag);
    has_session_ended_ = true;
    enter(Phase::ending);
    return;
  }
  if (owner_.zxid_ < outcome.revision) {
    owner_.joining_[outcome.revision] = weak_from_this();
    return;
  }
  std::optional<SessionRow> row;
  host_.read([&](const ReadRows& rows) { row = find_session(rows, outcome.zookeeper_session()); });
  if (!row || row->connection != outcome.revision) return close();
  const std::unique_ptr<Joining> joined = std::move(joining_);
  if (joined->command.session == 0) owner_.count_session(row->id, client_.address);
  session_ = row->id;
  batch_.bind(row->id, row->connection);
  owner_.by_session_[session_] = this;
  renewal_.note_connect(joined->proposed_at);
  append_handshake_reply(output_.tail(), row->timeout_ms, session_, joined->password,
                         joined->has_read_only_flag);
  finish_audit(std::move(joined->audit), Code::ok, outcome.revision);
  host_.note_credentials(client_);
  renewal_.request();
  enter(Phase::serving);
}

bool Connection::is_confirmed(Nanos now) const {
  return has_session_ended_ || now < renewal_.confirmed_from() + timeout_ / 3;
}

/// Only what the client sends keeps its session alive.
void Connection::renew(Nanos now) {
  if (session_ == 0 || has_session_ended_ || !renewal_.try_begin(now)) return;
  host_.renew(session_, then([this, now](const Result<bool>& is_renewed) {
                if (is_renewed && *is_renewed) return renewal_.confirm(now);
                renewal_.fail();
              }));
}

void Connection::tick(Nanos now) {
  if (wait_ == Wait::tick) {
    enter(Wait::none);
    renewal_.request();
    wake();
  }
  if (session_ == 0) {
    if (now - accepted_at_ > handshake_time_max) return close();
    if (joining_ != nullptr && joining_->awaits_removal) wake();
    return;
  }
  if (consumed_ < input_.size() && phase_ == Phase::serving) {
    if (!input_waits_since_) input_waits_since_ = now;
    const bool is_overdue = now - *input_waits_since_ >= timeout_ / ping_delays_per_timeout;
    if (is_overdue && host_.lets_pings_overtake() && !std::exchange(pings_overtake_, true)) wake();
    // The server cannot hear a client that it does not read.
    const bool waits_for_server =
        turn_ == Turn::awaited || (long_ != nullptr && long_->is_with_host);
    if (waits_for_server && !has_input_ended_ && !wants_input()) renewal_.request();
  }
  renewal_.tick();
  if (renewal_.is_requested() && !has_session_ended_) heard_at_ = now;
  if (now - heard_at_ > 2 * timeout_) return close();  // Its expiry has not reached this server.
  if (renewal_.unconfirmed_for(now) > timeout_ / 3)
    return drop(Drop::unconfirmed, "no leader has confirmed its session");
  const bool is_late = now - accepted_at_ > introduction_time_max;
  if (is_late && !was_granted_ && permissions() != nullptr && !was_granted_) {
    host_.propose(client_, ZkExpire{session_, batch_.command().connection},
                  [](const Result<Outcome>&) {});
    return drop(Drop::permission, "none of its identities has a `znode` permission");
  }
  if (now - renewal_.confirmed_from() >= timeout_ / renewals_per_timeout) renew(now);
  if (is_closed()) return;
  if (wait_ == Wait::failed_sync) return synchronize();
  if (batch_.state() == PendingBatch::State::failed) retry_batch();
}

}  // namespace conclave::daemon::zookeeper
