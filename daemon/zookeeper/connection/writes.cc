// A connection's writes, from the request to the reply.

#include <algorithm>
#include <vector>

#include "api/zookeeper/reply.h"
#include "base/core/assert.h"
#include "daemon/quota/space_class.h"
#include "daemon/state/zookeeper/cost.h"
#include "daemon/zookeeper/connection/connections.h"

namespace conclave::daemon::zookeeper {
namespace {

/// Refuses the writes of the class that gets space last, so that the others have another attempt.
/// Returns false if no write needs space.
bool refuse_least_urgent(std::vector<ZkWrite>& writes, const ReadRows& rows) {
  std::vector<SpaceClass> classes;
  classes.reserve(writes.size());
  for (const ZkWrite& write : writes) classes.push_back(space_class_of(write, rows));
  const SpaceClass last = writes.empty() ? SpaceClass::removal : std::ranges::max(classes);
  if (last == SpaceClass::removal) return false;
  for (std::size_t i = 0; i < writes.size(); ++i) {
    if (classes[i] == last) writes[i] = {.is_refused = true};
  }
  return true;
}

}  // namespace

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

void Connection::add_write(Request request, std::unique_ptr<Audit> audit, std::size_t bytes) {
  CONCLAVE_ASSERT_WHY(!is_batch_proposed_, "a proposed batch takes no more writes");
  const bool closes_session = request.opcode == OpCode::close_session;
  if (closes_session) phase_ = Phase::ending;
  const std::uint64_t rows = rows_of_ops(request.ops);
  batch_.writes.push_back({std::move(request.ops), closes_session});
  batch_bytes_ += bytes;
  batch_rows_ += rows;
  pending_.push_back({request.xid, request.opcode, std::move(request.parts), host_.now(),
                      std::move(audit), bytes, rows});
}

/// Whichever attempt is applied first counts, and its effects say what it has done.
void Connection::propose_batch() {
  if (!std::exchange(is_batch_proposed_, true)) {
    batch_.client = client_.credentials;
    // Clients disconnect right after closeSession, and still want their ephemeral nodes gone.
    const bool closes_session = pending_.back().opcode == OpCode::close_session;
    batch_cancellation_ = closes_session ? CancelToken() : CancelToken(host_.now());
    if (has_input_ended_) batch_cancellation_.cancel();
  }
  Requester requester = client_;
  requester.cancellation = batch_cancellation_;
  host_.propose(std::move(requester), batch_,
                then([this, number = batch_.number](const Result<Outcome>& outcome) {
                  if (outcome || number != batch_.number) return;
                  if (!batch_cancellation_.check(host_.now())) return close();
                  if (outcome.error().code == ErrorCode::too_large)
                    return drop(Drop::limit, outcome.error().message);
                  needs_retry_ = true;
                  if (outcome.error().reason != Reason::no_space) return;
                  host_.read([this](const ReadRows& rows) {
                    needs_retry_ = !refuse_least_urgent(batch_.writes, rows);
                  });
                  if (!needs_retry_) propose_batch();
                }));
}

/// A batch ends early if it is too much work. Its other writes then begin the next one.
void Connection::answer_write(const Effect& effect, bool ends_batch) {
  CONCLAVE_ASSERT_WHY(!pending_.empty(), "only this connection proposes its writes");
  PendingWrite write = std::move(pending_.front());
  pending_.pop_front();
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
  batch_bytes_ -= write.bytes;
  batch_rows_ -= write.rows;
  if (!ends_batch && !pending_.empty()) return;
  ++batch_.number;
  batch_.writes.erase(batch_.writes.begin(), batch_.writes.end() - std::ssize(pending_));
  is_batch_proposed_ = needs_retry_ = false;
}

}  // namespace conclave::daemon::zookeeper
