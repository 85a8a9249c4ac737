// Requests that take more than one turn: large reads, which the host evaluates on a snapshot, and
// setWatches, which goes in steps.

#include <chrono>
#include <utility>

#include "api/zookeeper/jute.h"
#include "api/zookeeper/reply.h"
#include "daemon/zookeeper/connection/connections.h"
#include "daemon/zookeeper/connection/node_reads.h"

namespace conclave::daemon::zookeeper {

/// What the thread for large reads shares with the connection.
struct Connection::KeptRequest {
  std::string frame;
  Request request = {};  ///< It borrows from `frame`.
  Credentials client = {};
  std::uint64_t session = 0;
  std::vector<bool> denied_parts = {};
  std::size_t bytes_max = 0;
  Code code = Code::ok;
  std::string body = {};
};

namespace {

/// A read that fails after so long has run out of time, and is not repeated.
constexpr Nanos failed_read_time_min = std::chrono::seconds(5);
/// Shorter lists are read on the loop.
constexpr std::size_t shared_listing_bytes_min = 16 << 10;

/// False if the host has cut an evaluation short.
bool can_be_scanned(const ReadRows& rows) {
  bool has_rows = false;
  rows.scan(summary_key(), [&](std::string_view, std::string_view) {
    has_rows = true;
    return false;
  });
  return has_rows;
}

bool lists_children(OpCode opcode) {
  return opcode == OpCode::get_children || opcode == OpCode::get_children2;
}

}  // namespace

void Connection::begin_long_request(std::string_view frame, std::unique_ptr<Audit> audit) {
  auto kept = std::make_shared<KeptRequest>(KeptRequest{std::string(frame)});
  kept->request = *decode_request(kept->frame);
  long_ = std::make_unique<LongRequest>(
      LongRequest{.kept = std::move(kept), .bytes = frame.size(), .audit = std::move(audit)});
}

void Connection::continue_long_request() {
  const Request& request = long_->kept->request;
  if (!is_node_read(request.opcode)) {
    if (restore_some_watches(request.restored, long_->restoring))
      end_long_request(owner_.zxid_, long_->restoring.code, nullptr);
    return;
  }
  if (must_await_session_end(request) || answer_from_node()) return;
  long_->is_with_host = true;
  const auto begin = [weak = weak_from_this()] {
    const auto self = weak.lock();
    return self && !self->is_closed() && self->begin_large_read();
  };
  const auto evaluate = [kept = long_->kept](const ReadRows& rows) {
    std::string body;
    kept->code = append_read(body, rows, kept->request,
                             {kept->client, kept->session, kept->denied_parts}, kept->bytes_max);
    // A read that waits to begin again holds no memory.
    if (can_be_scanned(rows)) kept->body = std::move(body);
  };
  host_.read_large(
      client_, {begin, evaluate, then([this](bool is_complete) { end_large_read(is_complete); })});
}

/// Answers a list of children that is refused or is already encoded. Otherwise notes the state of
/// its node, and returns false.
bool Connection::answer_from_node() {
  const Request& request = long_->kept->request;
  if (!lists_children(request.opcode)) return false;
  std::expected<NodeRow, Code> node = std::unexpected(Code::no_auth);
  if (may(Permissions::Need::read, request.path)) {
    host_.read([&](const ReadRows& rows) {
      node = readable_node(rows, request.opcode, request.path, client_.credentials);
    });
  }
  SharedBytes body = node ? owner_.listings_.find(request, node->state) : nullptr;
  if (node && body == nullptr) {
    long_->node = node->state;
    return false;
  }
  const Code code = node ? add_watch(request) : node.error();
  after_events([this, zxid = owner_.zxid_, code, body = std::move(body)] {
    end_long_request(zxid, code, body);
  });
  return true;
}

/// The read happens now, so later events wait for its reply. The host may begin it again at a later
/// state, so its watch belongs to a stand-in until the reply is appended.
bool Connection::begin_large_read() {
  wake();
  undo_large_read();
  if (host_.memory_of(client_).must_read_first || must_await_session_end(long_->kept->request)) {
    long_->is_with_host = false;
    enter(Wait::tick);
    return false;
  }
  if (answer_from_node()) return false;
  KeptRequest& kept = *long_->kept;
  if (kept.request.watch_kinds != 0)
    owner_.watches_.add(id_ | stand_in_bit, kept.request.path, kept.request.watch_kinds);
  kept.denied_parts = denied_parts(kept.request);
  kept.client = client_.credentials;
  kept.session = session_;
  kept.bytes_max =
      kept.request.opcode == OpCode::multi_read ? multi_read_bytes_max : host_.list_bytes_max();
  long_->zxid = owner_.zxid_;
  long_->began_at = host_.now();
  due_.push_back({owner_.next_order_, nullptr});
  return true;
}

void Connection::undo_large_read() {
  if (!std::exchange(long_->zxid, std::nullopt)) return;
  due_.pop_back();
  owner_.watches_.remove_all(id_ | stand_in_bit);
  long_->fired = nullptr;
}

/// Takes over the stand-in's watch, or the event that has used it up.
Code Connection::take_over_watch(Code code) {
  owner_.watches_.remove_all(id_ | stand_in_bit);
  if (code != Code::ok) return code;
  if (long_->fired == nullptr) return add_watch(long_->kept->request);
  backlog_.add(std::move(long_->fired));
  backlog_.count_added();
  return code;
}

void Connection::end_large_read(bool is_complete) {
  const bool took_long = long_->zxid && host_.now() - long_->began_at >= failed_read_time_min;
  if (!is_complete && !took_long) {  // The host's queue is full.
    undo_large_read();
    long_->is_with_host = false;
    enter(Wait::tick);
    return;
  }
  KeptRequest& kept = *long_->kept;
  const Code code = is_complete ? kept.code : Code::quota_exceeded;
  SharedBytes body = std::make_shared<const std::string>(std::exchange(kept.body, {}));
  if (code != Code::ok) {
    body = nullptr;
  } else if (lists_children(kept.request.opcode) && body->size() >= shared_listing_bytes_min) {
    owner_.listings_.add(kept.request, long_->node, body);
  }
  const auto append = [this, code, body] {
    end_long_request(*long_->zxid, take_over_watch(code), body);
  };
  if (is_event_next()) {
    long_->bytes += body == nullptr ? 0 : body->size();
    due_.back().append = append;
  } else {
    due_.pop_back();
    append();
  }
}

void Connection::end_long_request(std::uint64_t zxid, Code code, SharedBytes body) {
  const std::unique_ptr<LongRequest> ended = std::move(long_);
  std::string& out = output_.tail();
  const std::size_t start = out.size();
  Reply(out, ended->kept->request.xid, zxid).end(code);
  if (code == Code::ok && body != nullptr) {
    patch_int32(out, start, out.size() - start - length_bytes + body->size());
    output_.append(std::move(body));
  }
  count_reply();
  finish_audit(std::move(ended->audit), code, 0);
  renewal_.request();
}

}  // namespace conclave::daemon::zookeeper
