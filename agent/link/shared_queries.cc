#include "agent/link/shared_queries.h"

#include <utility>
#include <vector>

#include "api/http/body_stream.h"
#include "api/rpc/repeat.h"

namespace conclave::agent {

using Complete = std::function<void(api::Response)>;

/// One query at a server, and the clients that wait for it.
struct SharedQueries::Query {
  std::string identity;
  std::list<Complete> waiting;
  std::shared_ptr<api::CallCancel> cancel = std::make_shared<api::CallCancel>();
};

struct SharedQueries::State {
  State(Loop& on_main, Link& over, Metrics& metrics)
      : main(on_main),
        link(over),
        upstream(metrics.gauge("consul.client.blocking.upstream",
                               "Blocking queries in flight to servers")),
        joined(metrics.counter("consul.client.blocking.shared",
                               "Blocking queries merged with an identical one in flight")) {}

  Loop& main;
  Link& link;
  Gauge& upstream;
  Counter& joined;
  std::map<std::string, std::shared_ptr<Query>> queries;
  std::uint64_t unshared = 0;  ///< Counts the queries that got an identity of their own.

  void forget(const std::shared_ptr<Query>& query) {
    const auto at = queries.find(query->identity);
    if (at != queries.end() && at->second == query) queries.erase(at);
    upstream.set(static_cast<double>(queries.size()));
  }
};

/// A client that waits. Destroyed when it has its answer, or has disconnected.
class SharedQueries::Waiting final : public api::Parked {
 public:
  Waiting(std::shared_ptr<State> state, api::Request request)
      : state_(std::move(state)), request_(std::move(request)) {}

  ~Waiting() override {
    if (query_ == nullptr || !placed_) return;
    query_->waiting.erase(place_);
    if (!query_->waiting.empty()) return;
    state_->forget(query_);
    query_->cancel->cancel();
  }

  void start(Complete complete) override {
    std::string identity = shared_identity(request_);
    if (has_condition(request_))
      identity.append(1, '\0').append(std::to_string(++state_->unshared));
    auto& slot = state_->queries[identity];
    const bool is_first = slot == nullptr;
    if (is_first) {
      slot = std::make_shared<Query>();
      slot->identity = std::move(identity);
    } else {
      state_->joined.add();
    }
    query_ = slot;
    placed_ = true;
    place_ = query_->waiting.insert(query_->waiting.end(),
                                    [this, told = std::move(complete)](api::Response response) {
                                      placed_ = false;
                                      told(std::move(response));
                                    });
    api::Request request = std::move(request_);
    if (!is_first) return;
    state_->upstream.set(static_cast<double>(state_->queries.size()));
    state_->main.spawn("blocking query", run(state_, query_, std::move(request)));
  }

 private:
  const std::shared_ptr<State> state_;
  api::Request request_;
  std::shared_ptr<Query> query_;
  std::list<Complete>::iterator place_;
  bool placed_ = false;
};

SharedQueries::SharedQueries(Loop& main, Link& link, Metrics& metrics)
    : state_(std::make_shared<State>(main, link, metrics)) {}

api::Response SharedQueries::park(api::Request request) {
  api::Response response;
  response.parked = std::make_unique<Waiting>(state_, std::move(request));
  return response;
}

Task<void> SharedQueries::run(std::shared_ptr<State> state, std::shared_ptr<Query> query,
                              api::Request request) {
  api::Response response;
  for (;;) {
    response = co_await state->link.call_until(request, query->cancel);
    if (query->waiting.size() > 1) {
      response = co_await api::whole_if_short(std::move(response), api::whole_body_bytes_max);
    }
    if (!std::holds_alternative<std::unique_ptr<api::BodyStream>>(response.body)) break;
    // A stream has one reader. For the others the query is repeated, without more waiting.
    if (!query->waiting.empty()) tell_first(*query, std::move(response));
    if (query->waiting.empty()) {
      state->forget(query);
      co_return;
    }
    request.target = api::with_wait(request.target, std::chrono::milliseconds(1));
  }
  state->forget(query);
  if (auto* text = std::get_if<std::string>(&response.body)) {
    response.body = std::make_shared<const std::string>(std::move(*text));
  }
  const auto* body = std::get_if<api::SharedBody>(&response.body);
  while (!query->waiting.empty()) {
    api::Response copy;
    copy.status = response.status;
    copy.content_type = response.content_type;
    copy.headers = response.headers;
    if (body != nullptr) copy.body = *body;
    tell_first(*query, std::move(copy));
  }
}

/// Completing may destroy the client that waits, which must not be in the list any more then.
void SharedQueries::tell_first(Query& query, api::Response response) {
  const Complete complete = std::move(query.waiting.front());
  query.waiting.pop_front();
  complete(std::move(response));
}

bool has_condition(const api::Request& request) {
  return request.has_parameter("value") || request.has_parameter("instances") ||
         request.has_parameter("holders");
}

std::string caller_identity(const api::Request& request) {
  std::string identity;
  for (const char* name : {"x-consul-token", "authorization", "x-consul-namespace"}) {
    identity.append(1, '\0').append(request.header(name));
  }
  return identity;
}

std::string shared_identity(const api::Request& request) {
  std::string identity = request.target + caller_identity(request);
  // The answer depends on where the client is.
  if (request.parameter("near").value_or("") == "_ip") {
    identity.append(1, '\0').append(request.client_address);
  }
  return identity;
}

}  // namespace conclave::agent
