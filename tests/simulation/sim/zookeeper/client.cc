#include "tests/simulation/sim/zookeeper/client.h"

#include <algorithm>
#include <utility>

namespace conclave::sim {
namespace {

constexpr std::int32_t xid_of_events = -1;
constexpr std::int32_t xid_of_pings = -2;
constexpr std::int32_t xid_of_set_watches = -8;

}  // namespace

void ZooKeeperClient::act() {
  begin_session();
  connect();
  work();
}

void ZooKeeperClient::begin_session() {
  witness_.emplace(outside_.truth, outside_.coverage);
  timeout_ = rng().between(1, 8) * seconds;
  session_ = 0;
  password_.assign(16, '\0');
  holds_lock_ = is_ending_ = false;
}

void ZooKeeperClient::connect() {
  if (outside_.closed) return;
  if (is_ending_) begin_session();
  socket_ = std::make_shared<TreeSocket>(
      any_server(), outside_.truth.tree().open(),
      [this](const std::string& bytes) { receive(bytes); }, [this] { disconnect(); });
  socket_->send(
      encode_handshake(witness_->last_zxid(), timeout_ / milliseconds, session_, password_));
  sent_at_ = heard_at_ = now();
  keep_time(attempt_);
}

void ZooKeeperClient::disconnect() {
  std::exchange(socket_, nullptr)->close();
  ++attempt_;
  is_connected_ = false;
  input_.clear();
  unanswered_.clear();
  say_belief();
  // After a long wait, the handshake races with the session's expiry.
  after(rng().below(rng().chance(1, 10) ? timeout_ : 200 * milliseconds), [this] { connect(); });
}

void ZooKeeperClient::keep_time(std::uint64_t attempt) {
  if (attempt != attempt_) return;
  if (now() >= gives_up_at()) return disconnect();
  if (now() >= sent_at_ + timeout_ / 3) send({.opcode = zk::OpCode::ping, .xid = xid_of_pings});
  after(std::min(gives_up_at(), sent_at_ + timeout_ / 3) - now(),
        [this, attempt] { keep_time(attempt); });
}

void ZooKeeperClient::send(TreeRequest request) {
  if (request.xid == 0) request.xid = ++last_xid_;
  if (request.is_write()) outside_.truth.tree().sent(socket_->address(), request.write);
  socket_->send(encode_request(request));
  sent_at_ = now();
  unanswered_.push_back(std::move(request));
}

void ZooKeeperClient::receive(const std::string& bytes) {
  input_ += bytes;
  while (input_.size() >= 4 && input_.size() - 4 >= load_u32_be(input_.data())) {
    const std::string frame = input_.substr(4, load_u32_be(input_.data()));
    input_.erase(0, 4 + frame.size());
    if (is_connected_) {
      take_reply(frame);
    } else {
      take_handshake(frame);
    }
  }
  if (is_connected_) heard_at_ = now();
  say_belief();
}

void ZooKeeperClient::take_handshake(std::string_view frame) {
  zk::JuteReader in(frame);
  in.int32();
  const std::uint64_t timeout_ms = in.u32_be();
  const std::uint64_t session = in.u64_be();
  if (timeout_ms == 0) {
    require(session_ != 0 && !outside_.truth.model().tree().sessions().contains(session_),
            "37: a client is told that its session has expired, and it lives");
    is_ending_ = true;
    return disconnect();
  }
  require(timeout_ms * milliseconds == timeout_ && (session_ == 0 || session == session_),
          "37: a client gets another session or timeout than it has asked for");
  if (session_ != 0) ++outside_.coverage.zookeeper_resumptions;
  session_ = session;
  password_ = in.text();
  is_connected_ = true;
  witness_->connected(socket_->address(), session);
  if (witness_->watches().empty()) return;
  send({.opcode = zk::OpCode::set_watches2,
        .restored = witness_->watches(),
        .xid = xid_of_set_watches,
        .zxid = witness_->last_zxid()});
}

void ZooKeeperClient::take_reply(std::string_view frame) {
  zk::JuteReader in(frame);
  const std::int32_t xid = in.int32();
  const std::uint64_t zxid = in.u64_be();
  if (xid == xid_of_events) {
    in.int32();
    const auto type = static_cast<zk::EventType>(in.int32());
    in.int32();
    return witness_->see_event({zxid, type, std::string(in.text())});
  }
  require(!unanswered_.empty() && unanswered_.front().xid == xid,
          "33: a reply is not for the oldest request");
  const TreeRequest request = std::move(unanswered_.front());
  unanswered_.pop_front();
  witness_->see_reply(request, zxid, render_reply(request.opcode, in));
  learn(request, zxid);
}

void ZooKeeperClient::say_belief() {
  const bool trusts = is_connected_ && !is_ending_;
  outside_.truth.tree().believes(session_, trusts ? gives_up_at() : 0, holds_lock_);
}

}  // namespace conclave::sim
