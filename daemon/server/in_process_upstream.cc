#include "daemon/server/in_process_upstream.h"

#include <algorithm>
#include <boost/asio/this_coro.hpp>
#include <optional>
#include <string_view>
#include <utility>

#include "api/http/body_stream.h"
#include "api/rest/respond.h"
#include "base/run/clock.h"
#include "base/run/condition.h"
#include "base/run/run_on.h"

namespace conclave::daemon {
namespace {

constexpr std::size_t sink_piece_bytes = std::size_t{64} << 10;
constexpr Nanos look_for_answer_again = std::chrono::minutes(1);

/// A body that has arrived whole, for a handler that takes it in pieces.
Task<void> pour(std::string body, std::shared_ptr<api::BodySink> sink) {
  std::string_view rest = body;
  while (!rest.empty()) {
    const std::size_t size = std::min(rest.size(), sink_piece_bytes);
    sink->take(rest.substr(0, size));
    rest.remove_prefix(size);
    if (sink->is_full()) co_await sink->drain();
  }
}

}  // namespace

/// Of the front's loop.
struct InProcessUpstream::Wait {
  explicit Wait(Loop& front) : waiter(front) {}
  Condition waiter;
  bool abandoned = false;
};

Task<api::Response> InProcessUpstream::call(api::Request request) {
  co_return co_await api::whole_response(co_await call_until(std::move(request), nullptr));
}

Task<api::Response> InProcessUpstream::call_until(api::Request request,
                                                  std::shared_ptr<api::CallEnd> end) {
  auto wait = std::make_shared<Wait>(front_);
  if (end != nullptr) {
    // The node that has the client's connection has already allowed for the grace period.
    request.cancellation = CancelToken(system_clock().boot_now() - cancel_grace);
    end->on_abandoned([front = &front_, wait, cancellation = request.cancellation] {
      cancellation.cancel();
      front->post([wait] {
        wait->abandoned = true;
        wait->waiter.notify_all();
      });
    });
  }
  // Loop::is_here() would also be true on the agent's thread, until the front's thread has started.
  const Executor caller = co_await boost::asio::this_coro::executor;
  if (caller == front_.executor()) co_return co_await answer(std::move(request), std::move(wait));
  api::Response response = co_await run_on(front_, answer(std::move(request), std::move(wait)));
  co_return api::from_loop(front_, std::move(response));
}

Task<api::Response> InProcessUpstream::answer(api::Request request, std::shared_ptr<Wait> wait) {
  if (auto sink = router_.body_sink(request)) {
    request.sink = sink;
    co_await pour(std::exchange(request.body, {}), std::move(sink));
  }
  api::Response response = co_await router_.handle(std::move(request));
  while (response.parked) {
    const std::unique_ptr<api::Parked> parked = std::move(response.parked);
    std::optional<api::Response> due;
    parked->start([&due, &wait](api::Response answered) {
      due = std::move(answered);
      wait->waiter.notify_all();
    });
    while (!due && !wait->abandoned) co_await wait->waiter.wait_for(look_for_answer_again);
    if (!due)
      co_return api::text_response(500, "the caller is no longer waiting for this response");
    response = std::move(*due);
  }
  co_return response;
}

}  // namespace conclave::daemon
