#pragma once

/// The blocking queries of this host's clients. Clients that ask the same with the same token share
/// one query at a server, with the wait of the first, and its answer. Only an answer that is too
/// long for memory or has no end is not shared: the query is then repeated for each client. When
/// the last client has disconnected, the query is cancelled. Loop of the HTTP connections (main).

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <string>

#include "agent/link/link.h"
#include "api/http/message.h"
#include "base/run/metrics.h"

namespace conclave::agent {

class SharedQueries {
 public:
  /// `link` outlives this object.
  SharedQueries(Loop& main, Link& link, Metrics& metrics);

  /// A parked response, to be completed when the server answers.
  api::Response park(api::Request request);

 private:
  struct Query;
  struct State;
  class Waiting;
  static Task<void> run(std::shared_ptr<State> state, std::shared_ptr<Query> query,
                        api::Request request);
  static void tell_first(Query& query, api::Response response);

  const std::shared_ptr<State> state_;
};

/// Whether nothing is found until a condition holds. Such an answer has no index to follow, and
/// its client counts on the whole of its own wait: it is neither kept nor shared.
bool has_condition(const api::Request& request);
/// Equal for requests whose headers name the same token: only these may share anything.
std::string caller_identity(const api::Request& request);
/// Equal for requests that may share an answer: target and token, as they were sent.
std::string shared_identity(const api::Request& request);

}  // namespace conclave::agent
