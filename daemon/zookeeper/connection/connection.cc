#include "daemon/zookeeper/connection/connection.h"

#include <algorithm>

#include "api/zookeeper/reply.h"
#include "base/core/assert.h"
#include "base/core/bytes.h"
#include "daemon/zookeeper/connection/connections.h"

namespace conclave::daemon::zookeeper {
namespace {

constexpr std::size_t length_bytes = 4;
constexpr std::size_t handshake_bytes_max = 1024;
/// An idle connection keeps buffers up to this size.
constexpr std::size_t kept_buffer_bytes = 16 << 10;

void empty_buffer(std::string& buffer) {
  buffer.clear();
  if (buffer.capacity() > kept_buffer_bytes) buffer.shrink_to_fit();
}

}  // namespace

Connection::Connection(Connections& owner, std::uint64_t id, Client client,
                       std::function<void()> on_progress)
    : owner_(owner),
      host_(owner.host_),
      id_(id),
      on_progress_(std::move(on_progress)),
      client_(std::move(client)),
      accepted_at_(host_.now()),
      heard_at_(accepted_at_) {}

void Connection::wake() {
  if (on_progress_) owner_.schedule(*this);
}

bool Connection::wants_input() const {
  if (phase_ >= Phase::ending || has_input_ended_) return false;
  const std::size_t waiting = input_.size() - consumed_;
  if (waiting < waiting_input_bytes_max) return true;
  const auto frame_bytes_max = static_cast<std::uint32_t>(owner_.options_.request_bytes_max);
  return waiting < length_bytes + std::min(load_u32_be(&input_[consumed_]), frame_bytes_max);
}

void Connection::receive(std::string_view bytes) {
  if (phase_ >= Phase::ending) return;
  if (consumed_ > input_.size() / 2) input_.erase(0, std::exchange(consumed_, 0));
  input_.append(bytes);
  heard_at_ = host_.now();
  needs_renewal_ = true;
  wake();
}

void Connection::end_input() {
  has_input_ended_ = true;
  batch_cancellation_.cancel();
  if (!is_closed()) wake();
}

void Connection::take_output(std::string& into) {
  empty_buffer(into);
  if (is_closed() || unlogged_ > 0) return;
  if (output_.empty()) {
    if (phase_ == Phase::ending && pending_.empty()) close();
    return;
  }
  if (const Nanos now = host_.now(); !is_confirmed(now)) return renew(now);
  if (output_.size() >= reply_backlog_bytes_max) wake();
  into.swap(output_);
}

void Connection::close() {
  if (is_closed()) return;
  phase_ = Phase::closed;
  wake();
  owner_.watches_.remove_all(id_);
  if (owner_.of_session(session_) == this) owner_.by_session_.erase(session_);
  batch_cancellation_.cancel();
  pending_.clear();
  joining_.reset();
  owner_.all_.erase(id_);
}

void Connection::stop_serving() {
  if (phase_ < Phase::serving) return close();
  if (phase_ == Phase::serving) phase_ = Phase::ending;
  wake();
}

void Connection::drop(Drop why, std::string_view sentence) {
  host_.note_drop(client_, why, sentence);
  close();
}

bool Connection::takes_requests() const {
  return (phase_ == Phase::handshake || phase_ == Phase::serving) && !is_batch_proposed_ &&
         !sync_ && catch_up_ != CatchUp::running && !is_throttled_ &&
         output_.size() < reply_backlog_bytes_max;
}

void Connection::advance(Nanos until) {
  if (phase_ == Phase::joining) join();
  while (takes_requests()) {
    const auto frame = next_frame();
    if (!frame) {
      if (has_input_ended_) stop_serving();
      break;
    }
    if (phase_ == Phase::handshake) {
      handshake(*frame);
    } else if (!take_request(*frame)) {
      break;
    }
    if (consumed_ < input_.size() && host_.now() >= until) {
      wake();
      break;
    }
  }
  if (consumed_ == input_.size()) {
    consumed_ = 0;
    empty_buffer(input_);
  }
  if (!pending_.empty() && !is_batch_proposed_) propose_batch();
  if (!on_progress_) return;
  if (is_closed()) return std::exchange(on_progress_, nullptr)();
  on_progress_();
}

std::optional<std::string_view> Connection::next_frame() {
  const std::string_view waiting = std::string_view(input_).substr(consumed_);
  if (waiting.size() < length_bytes) return std::nullopt;
  const std::size_t size = load_u32_be(waiting.data());
  if (phase_ == Phase::handshake && size > handshake_bytes_max) {
    close();
  } else if (size > static_cast<std::size_t>(owner_.options_.request_bytes_max)) {
    host_.note_drop(client_, Drop::limit, "a request is larger than zookeeper.max_request_bytes");
    stop_serving();
  } else if (waiting.size() - length_bytes >= size) {
    return waiting.substr(length_bytes, size);
  }
  return std::nullopt;
}

/// A request that has waited here keeps the session alive like one that has just arrived.
void Connection::consume(std::string_view frame) {
  consumed_ += length_bytes + frame.size();
  CONCLAVE_ASSERT_WHY(consumed_ <= input_.size(), "only complete frames are consumed");
  ++received_;
  catch_up_ = CatchUp::none;
  needs_renewal_ = true;
}

/// False: the request must wait.
bool Connection::take_request(std::string_view frame) {
  auto request = decode_request(frame);
  if (!request) {
    stop_serving();
    return false;
  }
  const bool is_logged =
      request->problem == Code::ok && is_write(request->opcode) && !first_denied(*request);
  const bool fits =
      pending_.size() < batch_writes_max && batch_bytes_ + frame.size() <= batch_bytes_max;
  if (!pending_.empty() && !(is_logged && fits)) return false;
  if (!is_logged && must_catch_up(*request)) return false;
  Admission admission = admit(*request);
  if (!admission.is_admitted) {
    is_throttled_ = true;
    return false;
  }
  consume(frame);
  ++(is_write(request->opcode) ? owner_.traffic_.writes : owner_.traffic_.reads);
  if (is_logged) {
    add_write(std::move(*request), std::move(admission.audit), frame.size());
    return true;
  }
  const Code code = answer(*request);
  finish_audit(std::move(admission.audit), code, 0);
  if (code == Code::unimplemented || code == Code::auth_failed) stop_serving();
  return true;
}

void Connection::notify(const NodeEvent& event, std::uint64_t zxid) {
  // A client that merely missed the event would wait for ever.
  if (!may(Permissions::Need::read, event.path))
    return drop(Drop::permission, "it watches a node that its rules no longer let it read");
  if (!permits(*event.acl, perm::read, client_.credentials)) return;
  if (output_.size() > output_bytes_max) return drop(Drop::output, "it does not read its events");
  append_event(output_, static_cast<std::int64_t>(zxid), event.type, event.path);
  ++sent_;
  ++owner_.traffic_.events;
  wake();
}

void Connection::take_effect(const Effect& effect) {
  if (effect.connection != batch_.connection) return close();  // Expired, or resumed elsewhere.
  if (effect.kind == Effect::Kind::connected) return;
  has_session_ended_ = effect.ends_session();
  answer_write(effect);
  wake();
}

void Connection::finish_audit(std::unique_ptr<Audit> audit, Code code, std::uint64_t zxid) {
  if (audit == nullptr) return;
  ++unlogged_;
  audit->finish(code, zxid, then([this] { --unlogged_; }));
}

void Connection::count_reply() {
  ++sent_;
  ++owner_.traffic_.replies;
}

}  // namespace conclave::daemon::zookeeper
