#pragma once

/// Calls to the agent for commands that do several things at once (`lock`, `watch`): those of
/// AgentClient on a loop, with the deadlines that such commands need. Loop thread only.

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/core/duration.h"
#include "cli/commands/client_flags.h"

namespace conclave::cli {

/// A request that does not block fails after this.
inline constexpr Nanos request_limit = std::chrono::seconds(30);
/// As long as a server lets anybody wait for a lock or a task.
inline constexpr Nanos server_wait_max = std::chrono::hours(24);

/// For `?wait`: whole milliseconds, at least one.
std::string wait_text(Nanos wait);

/// The answer to a GET. A 404 is an answer too, with an index to wait on.
struct Found {
  bool exists = false;
  std::string body;
  std::uint64_t index = 0;   ///< X-Consul-Index; 0 = the endpoint has none.
  std::string fence;         ///< X-Conclave-Fence, "" = none.
  std::string content_hash;  ///< X-Consul-ContentHash, "" = the endpoint has none.
};

/// The result of an attempt to acquire a lock.
struct Acquired {
  bool done = false;
  std::string fence;  ///< X-Conclave-Fence; "" from a Consul server.
};

/// True for errors that may pass by themselves: no leader, an agent that is restarting, a 429.
bool is_transient(const Error& error);

class AgentTasks {
 public:
  using Query = std::vector<AgentClient::Query>;

  AgentTasks(Loop& loop, const Terminal& terminal, const AgentClient& client)
      : loop_(loop), terminal_(terminal), client_(client) {}

  /// From now on, all requests but blocking queries reuse one connection, which stays open.
  void keep_connection() { kept_ = std::make_shared<api::KeptConnection>(); }

  /// Errors: ErrorCode::io without a response, and unexpected_response() with Retries::yes for
  /// every status except 200 and 404.
  Task<Result<Found>> get(std::string path, Query query, Nanos limit = request_limit);
  /// Blocks until something is newer than `index`, for at most `wait`. With index 0 it does not
  /// block.
  Task<Result<Found>> get_newer(std::string path, Query query, std::uint64_t index, Nanos wait);
  /// Blocks until the hash of the answer is no longer `hash`, for at most `wait`. With "" it does
  /// not block.
  Task<Result<Found>> get_other(std::string path, Query query, std::string hash, Nanos wait);
  /// PUT or DELETE; returns the body of the answer. A 404 is the error `not_found`.
  Task<Result<std::string>> change(std::string method, std::string path, Query query = {},
                                   std::string body = {}, Nanos limit = request_limit);
  /// Returns a response with status 200, 404 or 409. A write is carried out once, however often it
  /// is sent with the same `id`; "" = no request ID.
  Task<Result<api::ClientResponse>> put(const std::string& path, Query query, std::string body,
                                        Nanos limit, std::string id);
  /// PUT of a key with `acquire` among its parameters.
  Task<Result<Acquired>> acquire(std::string path, Query query);

 private:
  Task<Result<api::ClientResponse>> send(api::ClientRequest request);
  Task<Result<Found>> get_after_wait(std::string path, Query query, Nanos wait);
  Task<Result<api::ClientResponse>> call(std::string method, std::string path, Query query,
                                         std::string body, Nanos limit);

  Loop& loop_;
  const Terminal& terminal_;
  const AgentClient& client_;
  std::shared_ptr<api::KeptConnection> kept_;
};

}  // namespace conclave::cli
