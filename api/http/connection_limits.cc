// How a connection counts towards the limits per client address (ClientPool) and memory.

#include <fmt/format.h>
#include <sys/socket.h>

#include <chrono>
#include <utility>

#include "api/http/connection.h"
#include "api/http/server_state.h"
#include "base/run/sharing/memory_budget.h"
#include "base/run/sleep.h"

namespace conclave::api {
namespace {

constexpr Nanos place_retry_interval = std::chrono::milliseconds(50);
constexpr int place_retries_max = 20;

/// Watchers send `wait` also with their first query, which has no index yet.
bool may_block(const Request& head) {
  return head.has_parameter("index") || head.has_parameter("wait") || head.has_parameter("hash");
}

}  // namespace

bool Connection::may_read_body(const Request& request, HeldBody& held) {
  constexpr std::size_t large_body_bytes = 16 << 10;
  const std::shared_ptr<ClientAccount>& client = share_->flow().account;
  if (held.permit != nullptr || request.body.size() < large_body_bytes ||
      !MemoryBudget::of_process().is_large_holder(*client)) {
    return true;
  }
  std::erase_if(server_->body_permits, [](const auto& entry) { return entry.second.expired(); });
  const auto [entry, is_free] = server_->body_permits.try_emplace(client.get());
  if (!is_free) return false;
  // The permit keeps the account, whose address is its key.
  held.permit = std::make_shared<std::shared_ptr<ClientAccount>>(client);
  entry->second = held.permit;
  return true;
}

bool Connection::move_to_blocking_pool() {
  const HttpLimits& limits = server_->limits;
  return !closed_ && limits.client_pool == ClientPool::http &&
         client_.move_to(ClientPool::blocking, limits.blocking_per_client_max);
}

std::string Connection::place_request(const Request& head) {
  if (head.query.empty() || server_->limits.client_pool != ClientPool::http) return {};
  // A write that waits for a lock or a task keeps its ordinary place if it cannot move.
  if (!may_block(head) || move_to_blocking_pool() || head.method != Method::get) return {};
  return server_->note_refusal(client_.address(), ClientPool::blocking);
}

Task<void> Connection::await_place(std::shared_ptr<Connection> self) {
  const HttpLimits& limits = self->server_->limits;
  for (int retry = 0; retry < place_retries_max; ++retry) {
    co_await sleep_for(self->server_->loop, place_retry_interval);
    if (self->closed_) co_return;
    if (self->client_.move_to(limits.client_pool, limits.connections_per_client_max)) {
      self->server_->loop.spawn("http connection", run(self, nullptr));
      co_return;
    }
  }
  self->client_.leave();
  turn_away(self);
}

void Connection::turn_away(const std::shared_ptr<Connection>& self) {
  ServerState& server = *self->server_;
  std::string text = server.note_refusal(self->client_.address(), server.limits.client_pool);
  server.wait_for_refused(self);
  server.loop.spawn("http refusal", send_refusal(self, std::move(text)));
}

Task<void> Connection::send_refusal(std::shared_ptr<Connection> self, std::string text) {
  // A handshake only to say so would cost more than the connection that is refused.
  if (self->transport_.is_encrypted()) {
    ::shutdown(self->transport_.descriptor(), SHUT_WR);  // The client reads EOF, not a reset.
    co_return self->close();
  }
  const std::string head = fmt::format(
      "HTTP/1.1 429 Too Many Requests\r\nContent-Type: text/plain\r\nContent-Length: {}\r\n"
      "Connection: close\r\n\r\n",
      text.size());
  std::size_t sent = 0;
  if (self->send(head, text, sent)) co_await self->linger();
  self->close();
}

}  // namespace conclave::api
