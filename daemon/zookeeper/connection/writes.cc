// A connection's writes, from the request to the reply.

#include "api/zookeeper/reply.h"
#include "daemon/zookeeper/connection/connections.h"

namespace conclave::daemon::zookeeper {

std::optional<std::size_t> Connection::first_denied(const Request& request) {
  if (permissions() == nullptr) return std::nullopt;
  for (std::size_t i = 0; i < request.ops.size(); ++i) {
    const NodeOp& op = request.ops[i];
    const auto need =
        op.verb == NodeVerb::check ? Permissions::Need::read : Permissions::Need::write;
    if (!may(need, op.is_sequential() ? op.path + "0000000000" : op.path)) return i;
  }
  return std::nullopt;
}

void Connection::propose_batch() {
  batch_.propose(client_.credentials, host_.now());
  if (has_input_ended_) batch_.cancellation().cancel();
  send_batch();
}

void Connection::retry_batch() {
  batch_.retry();
  send_batch();
}

void Connection::send_batch() {
  Requester requester = client_;
  requester.cancellation = batch_.cancellation();
  host_.propose(
      std::move(requester), batch_.command(),
      then([this, number = batch_.command().number](const Result<Outcome>& outcome) {
        if (outcome || number != batch_.command().number) return;
        if (!batch_.cancellation().check(host_.now())) return close();
        if (outcome.error().code == ErrorCode::too_large)
          return drop(Drop::limit, outcome.error().message);
        batch_.fail();
        if (outcome.error().reason != Reason::no_space) return;
        bool has_shrunk = false;
        host_.read([&](const ReadRows& rows) { has_shrunk = batch_.refuse_least_urgent(rows); });
        if (has_shrunk) retry_batch();
      }));
}

void Connection::answer_write(const Effect& effect, bool ends_batch) {
  PendingBatch::Write write = batch_.take_answered(ends_batch);
  Reply reply(output_.tail(), write.xid, effect.zxid);
  if (write.opcode != OpCode::multi) {
    if (!effect.results.empty())
      append_result(output_.tail(), write.opcode, effect.results.front());
  } else if (effect.code == Code::ok) {
    append_multi(output_.tail(), write.parts, effect.results);
  } else {
    append_failed_multi(output_.tail(), write.parts.size(), effect.failed_op, effect.code);
  }
  reply.end(write.opcode == OpCode::multi ? Code::ok : effect.code);
  count_reply();
  activity_.write_latency = host_.now() - write.began;
  activity_.write_latencies.add(activity_.write_latency);
  host_.note_write(activity_.write_latency);
  finish_audit(std::move(write.audit), effect.code, effect.code == Code::ok ? effect.zxid : 0);
}

}  // namespace conclave::daemon::zookeeper
