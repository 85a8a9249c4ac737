#include "api/rpc/served.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/run/clock.h"
#include "base/run/log.h"

namespace conclave::api {
namespace {

/// Callers ping after half of silence_ms_max, so a caller that is silent for longer is gone.
constexpr unsigned timeout_factor = 3;
constexpr Nanos look_again = std::chrono::minutes(1);

}  // namespace

Served::Served(std::shared_ptr<RpcContext> context, std::shared_ptr<const RpcHandlerTable> handlers,
               std::shared_ptr<FramedStream> stream, const RpcIdentity& caller)
    : context_(std::move(context)),
      handlers_(std::move(handlers)),
      stream_(std::move(stream)),
      peer_{.node_id = caller.node_id,
            .name = caller.name,
            .address = stream_->peer(),
            .is_certified = stream_->certified_node().has_value(),
            .certified_at = stream_->certified_node().value_or(CertifiedNode{}).revision,
            .may_serve = stream_->peer_may_serve()},
      inbox_(context_->options.body_bytes_max, context_->options.queued_bytes_max),
      drained_(context_->loop) {}

Task<void> Served::run(std::shared_ptr<Served> self, std::string welcome) {
  const auto& stream = self->stream_;
  stream->set_silence_max(self->context_->silence_max());
  stream->set_frame_limit(rpc_frame_bytes_max);
  stream->set_meter(self->context_->meter());
  Result<void> ended = co_await stream->write(welcome);
  if (ended) {
    stream->set_source([weak = std::weak_ptr(self)](std::string& out) {
      const auto served = weak.lock();
      if (!served) return;
      served->outbox_.fill(out);
      served->drained_.notify_all();
    });
    ended = co_await self->read_calls();
  }
  if (!ended && ended.error().code != ErrorCode::io) {
    const std::string line = fmt::format("closing the connection from {} at {}: {}",
                                         self->peer_.name, stream->peer(), ended.error().message);
    if (self->context_->said.is_new(line, system_clock().boot_now())) log_warn("rpc", "{}", line);
  }
  // An error that comes sooner than any timeout is a reset.
  self->has_hung_up_ = ended.has_value() || stream->standstill().unheard < silence_rounds - 1;
  stream->close();
  self->abandon_calls();
  self->outbox_.clear();
}

void Served::abandon_calls() {
  for (const auto& [id, end] : std::exchange(running_, {})) end->abandon();
  drained_.notify_all();
}

/// At once, because the loops that bodies come from may end before this one runs again.
void Served::close(const std::string& reason) {
  stream_->close(reason);
  abandon_calls();
}

Task<Result<void>> Served::read_calls() {
  for (;;) {
    const auto frame = stream_->next();
    if (!frame) co_return std::unexpected(frame.error());
    if (*frame) {
      const Result<void> taken = take(**frame);
      if (!taken) co_return taken;
      continue;
    }
    // Read no more requests from a caller that does not read its answers.
    while (stream_->is_open() && outbox_.bytes() > context_->options.unread_bytes_max) {
      co_await drained_.wait_for(context_->silence_max());
    }
    const Result<bool> more = co_await stream_->receive();
    if (!more) co_return std::unexpected(more.error());
    if (!*more) co_return Result<void>();
  }
}

Result<void> Served::take(std::string_view bytes) {
  CONCLAVE_TRY_ASSIGN(const RpcFrame frame, decode_rpc_frame(bytes));
  switch (frame.kind) {
    case RpcFrameKind::call:
    case RpcFrameKind::more:
      return begin(frame);
    case RpcFrameKind::cancel:
      if (frame.id == rpc_goodbye_id) may_call_ = false;
      if (frame.id == rpc_reads_reasons_id) peer_.reads_reasons = true;
      if (auto given_up = running_.extract(frame.id)) given_up.mapped()->abandon();
      inbox_.drop(frame.id);
      outbox_.withdraw(frame.id);
      return {};
    case RpcFrameKind::ping:
      outbox_.push_now({.kind = RpcFrameKind::pong});
      stream_->wake();
      return {};
    case RpcFrameKind::window:
      if (const auto at = bodies_.find(frame.id); at != bodies_.end()) {
        at->second->window += std::min(frame.size, rpc_window_bytes);
        at->second->changed.notify_all();
      }
      return {};
    case RpcFrameKind::reply:
    case RpcFrameKind::error:
    case RpcFrameKind::pong:
    case RpcFrameKind::head:
    case RpcFrameKind::end:
      break;
  }
  return fail(ErrorCode::corrupt, "the peer sent an unsolicited response");
}

Result<void> Served::begin(const RpcFrame& frame) {
  CONCLAVE_TRY_ASSIGN(auto call, inbox_.add(frame));
  if (!call) return {};
  context_->calls.add();
  if (stream_->is_revoked()) {
    refuse_call(call->id, ErrorCode::denied, "the certificate of " + peer_.name + " was revoked");
    return {};
  }
  if (context_->refuses_calls || context_->stopped) {
    refuse_call(call->id, ErrorCode::io, "this node is stopping");
    return {};
  }
  const RpcHandlerTable::Entry* const entry = handlers_->find(call->method);
  if (entry != nullptr && entry->caller == RpcCaller::server && !stream_->peer_may_serve()) {
    refuse_call(call->id, ErrorCode::denied,
                "the caller's certificate is not a server certificate");
    return {};
  }
  if (tasks_ >= context_->options.calls_max) {
    refuse_call(call->id, ErrorCode::too_many,
                fmt::format("too many concurrent calls on one connection (limit: {})",
                            context_->options.calls_max));
    return {};
  }
  auto end = std::make_shared<CallEnd>();
  if (!running_.emplace(call->id, end).second) {
    return fail(ErrorCode::corrupt, "the peer used the same ID for two calls");
  }
  ++tasks_;
  context_->loop.spawn("rpc call",
                       answer(shared_from_this(), entry, std::move(*call), std::move(end)));
  return {};
}

Task<void> Served::answer(std::shared_ptr<Served> self, const RpcHandlerTable::Entry* entry,
                          Inbox::Whole call, std::shared_ptr<CallEnd> end) {
  if (entry == nullptr) {
    self->reply(call.id,
                fail(ErrorCode::not_found, fmt::format("method {} is not supported here",
                                                       static_cast<unsigned>(call.method))));
  } else {
    Result<RpcReply> result = co_await entry->handler(self->peer_, std::move(call.body), end);
    if (result && result->body != nullptr) {
      co_await send_body(self, call.id, std::move(*result), end);
    } else if (result) {
      self->reply(call.id, std::move(result->record));
    } else {
      self->reply(call.id, std::unexpected(std::move(result).error()));
    }
  }
  --self->tasks_;
}

void Served::reply(std::uint64_t id, Result<std::string> result) {
  if (!result) context_->failed.add();
  if (running_.erase(id) == 0 || !stream_->is_open()) return;
  const RpcOptions& options = context_->options;
  if (!result) {
    return refuse_call(id, result.error().code, std::move(result.error().message),
                       result.error().reason);
  }
  if (result->size() > options.body_bytes_max) {
    return refuse_call(id, ErrorCode::too_large,
                       fmt::format("the reply has {} bytes; the limit is {}", result->size(),
                                   options.body_bytes_max));
  }
  if (outbox_.bytes() + result->size() > options.queued_bytes_max) {
    return refuse_call(id, ErrorCode::unavailable,
                       fmt::format("more than {} bytes of replies are waiting to be read",
                                   options.queued_bytes_max));
  }
  outbox_.push({.kind = RpcFrameKind::reply, .id = id}, std::move(*result));
  stream_->wake();
}

Task<void> Served::send_body(std::shared_ptr<Served> self, std::uint64_t id, RpcReply reply,
                             std::shared_ptr<CallEnd> end) {
  if (!self->running_.contains(id)) co_return;
  if (reply.record.size() > rpc_piece_bytes_max) {
    self->running_.erase(id);
    co_return self->refuse_call(id, ErrorCode::too_large, "the reply's headers are too long");
  }
  BodyStream& source = *reply.body;
  DepartingBody body(self->context_->loop);
  self->bodies_.emplace(id, &body);
  end->on_abandoned([&source, &body] {
    body.is_wanted = false;
    body.changed.notify_all();
    source.client_gone();
  });
  const std::uint64_t length = source.length().value_or(0);
  self->finite_bodies_ += length > 0 ? 1 : 0;
  self->send_piece({.kind = RpcFrameKind::head, .id = id, .size = length}, std::move(reply.record),
                   body);
  // The source is not asked before there is room for what it gives.
  std::string rest;
  while (co_await self->wait_for_room(&body)) {
    if (rest.empty()) {
      Result<std::string> piece = co_await source.next();
      if (!body.is_wanted) break;
      if (!piece || piece->empty()) {
        self->running_.erase(id);
        if (piece) self->outbox_.push_now({.kind = RpcFrameKind::end, .id = id});
        if (!piece) self->refuse_call(id, piece.error().code, std::move(piece.error().message));
        self->stream_->wake();
        break;
      }
      rest = std::move(*piece);
    }
    const std::size_t size = std::min<std::uint64_t>(rest.size(), body.window);
    body.window -= size;
    self->send_piece({.kind = RpcFrameKind::more, .id = id}, rest.substr(0, size), body);
    rest.erase(0, size);
  }
  self->finite_bodies_ -= length > 0 ? 1 : 0;
  self->bodies_.erase(id);
}

/// Room in the caller's window and on the connection. False: nobody reads any more.
Task<bool> Served::wait_for_room(DepartingBody* body) {
  while (body->is_wanted) {
    if (body->is_queued || body->window == 0) {
      co_await body->changed.wait_for(look_again);
    } else if (outbox_.bytes() > context_->options.unread_bytes_max) {
      co_await drained_.wait_for(look_again);
    } else {
      co_return true;
    }
  }
  co_return false;
}

void Served::send_piece(const RpcFrame& head, std::string bytes, DepartingBody& body) {
  body.is_queued = true;
  outbox_.push(head, std::move(bytes), [&body] {
    body.is_queued = false;
    body.changed.notify_all();
  });
  stream_->wake();
}

void Served::refuse_call(std::uint64_t id, ErrorCode code, std::string text, Reason reason) {
  text.resize(std::min(text.size(), rpc_piece_bytes_max));
  outbox_.push_now({.kind = RpcFrameKind::error,
                    .id = id,
                    .code = code,
                    .bytes = text,
                    .reason = peer_.reads_reasons ? reason : Reason::none});
  stream_->wake();
}

void Served::say_goodbye() { refuse_call(rpc_goodbye_id, ErrorCode::io, "this node is stopping"); }

void Served::sweep() {
  if (stream_->is_revoked()) {
    stream_->close("the peer's certificate was revoked");
    drained_.notify_all();
    return;
  }
  constexpr unsigned timeout_rounds = timeout_factor * silence_rounds;
  const FramedStream::Standstill& still = stream_->observe();
  if (still.untaken >= timeout_rounds || still.idle >= timeout_rounds) {
    stream_->close("the peer has been idle for too long");
    drained_.notify_all();
  }
}

}  // namespace conclave::api
