#include "agent/http/relay.h"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "agent/http/shared_stream.h"
#include "agent/http/stream_source.h"
#include "api/http/body_stream.h"
#include "api/rest/respond.h"
#include "api/rpc/lasting_calls.h"

namespace conclave::agent {

namespace {

using Body = std::unique_ptr<api::BodyStream>;

/// Converts the headers of Server-Sent Events to query parameters for the server. If a parameter is
/// repeated, the last value wins.
void move_headers_to_query(api::Request& request) {
  const std::string_view place = request.header("last-event-id");
  if (!place.empty()) add_query_parameter(request, "after", place);
  const bool wants_events = request.header("accept").contains("text/event-stream");
  if (wants_events && !request.has_parameter("format"))
    add_query_parameter(request, "format", "sse");
}

/// One client's stream. It starts with a dedicated server stream, then joins the stream shared by
/// clients that watch the same data.
class RelayedStream final : public api::LiveStream {
 public:
  RelayedStream(Link& link, SharedStreams& streams, api::Request request, Body body, bool is_sse)
      : link_(link),
        streams_(streams),
        request_(std::move(request)),
        is_sse_(is_sse),
        identity_(stream_identity(request_, is_sse)),
        own_(std::make_unique<StreamSource>(link, request_, is_sse, "", std::move(body))) {}

  Task<Result<std::string>> next() override {
    while (!is_gone_) {
      Result<std::string> events;
      if (shared_ == nullptr) {
        events = co_await own_->next();
        if (!events || events->empty()) co_return events;
        id_ = own_->id();
        if (!identity_.empty() && has_caught_up(*events)) join();
      } else if (const auto shared = co_await next_shared(); is_gone_) {
        break;
      } else if (shared != nullptr) {
        ++place_;
        events = events_after(*shared, is_sse_, id_);
        end_of_events(*events, is_sse_, id_);
      } else if (has_sent_error_) {
        break;
      } else {
        leave_shared();
        own_ = std::make_unique<StreamSource>(link_, request_, is_sse_, id_, nullptr);
      }
      has_sent_error_ |= ends_with_error(*events);
      if (!events->empty()) co_return events;
    }
    leave_shared();
    co_return std::string();
  }
  void client_gone() override {
    is_gone_ = true;
    if (own_ != nullptr) own_->leave();
    if (shared_ != nullptr && is_waiting_) {
      shared_->wake();
    } else {
      leave_shared();
    }
  }

 private:
  Task<SharedStream::Events> next_shared() {
    is_waiting_ = true;
    auto events = co_await shared_->next(place_, &is_gone_);
    is_waiting_ = false;
    co_return events;
  }
  void join() {
    shared_ = streams_.join(identity_, link_.loop(), own_);
    if (shared_ != nullptr) place_ = shared_->place_after(id_);
  }
  void leave_shared() {
    if (shared_ != nullptr) std::exchange(shared_, nullptr)->leave();
  }

  Link& link_;
  SharedStreams& streams_;
  const api::Request request_;
  const bool is_sse_;
  const std::string identity_;
  std::unique_ptr<StreamSource> own_;  ///< nullptr while the client uses a shared stream.
  std::shared_ptr<SharedStream> shared_;
  std::uint64_t place_ = 0;  ///< Position in the shared stream.
  std::string id_;           ///< ID of the last event sent to the client.
  bool is_waiting_ = false;  ///< Blocked on the shared stream.
  bool has_sent_error_ = false;
  bool is_gone_ = false;
};

}  // namespace

Task<api::Response> relay_stream(Link* link, SharedStreams* streams, api::Request request) {
  move_headers_to_query(request);
  api::Response response = co_await link->call_until(request, nullptr);
  const bool wants_events =
      request.parameter("format").value_or(
          request.header("accept").contains("text/event-stream") ? "sse" : "") == "sse";
  const auto* failure = std::get_if<std::string>(&response.body);
  if (wants_events && failure != nullptr && (response.status >= 500 || response.status == 429)) {
    co_return api::failure_as_event(*failure);
  }
  if (auto* body = std::get_if<Body>(&response.body); body != nullptr && response.status == 200) {
    const bool is_sse = response.content_type == "text/event-stream";
    response.body = std::make_unique<RelayedStream>(*link, *streams, std::move(request),
                                                    std::move(*body), is_sse);
  }
  co_return response;
}

}  // namespace conclave::agent
