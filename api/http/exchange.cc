#include "api/http/exchange.h"

#include "api/http/body_stream.h"

namespace conclave::api {
namespace {

class ExchangeBody final : public LiveStream {
 public:
  ExchangeBody(Loop& loop, std::shared_ptr<Exchange> exchange)
      : exchange_(std::move(exchange)), alarm_(loop.executor()) {
    exchange_->on_output = [this] { alarm_.ring_soon(); };
  }
  ~ExchangeBody() override { exchange_->cancel(); }

  Task<Result<std::string>> next() override {
    while (exchange_->unsent().empty() && !exchange_->is_output_ended() &&
           !exchange_->is_cancelled) {
      co_await alarm_.wait(std::chrono::minutes(10), as_result);
    }
    if (exchange_->is_aborted()) co_return fail(ErrorCode::failed, "the response broke off");
    std::string piece(exchange_->unsent());
    exchange_->consume(piece.size());
    co_return piece;
  }
  void client_gone() override {
    exchange_->cancel();
    alarm_.ring_soon();
  }

 private:
  const std::shared_ptr<Exchange> exchange_;
  Alarm alarm_;
};

/// Parked, because only then does the connection notice a client that leaves.
class ParkedExchange final : public Parked {
 public:
  ParkedExchange(Loop& loop, const ExchangeHandler& handler, Request request)
      : loop_(loop), handler_(handler), exchange_(std::make_shared<Exchange>(loop.executor())) {
    exchange_->request = std::move(request);
    exchange_->is_input_ended = true;
  }
  ~ParkedExchange() override {
    if (exchange_ != nullptr) exchange_->cancel();
  }

  void start(std::function<void(Response)> complete) override {
    complete_ = std::move(complete);
    // Posted, so that a short response is complete by then.
    exchange_->on_output = [this] {
      if (std::exchange(is_posted_, true)) return;
      loop_.at_end_of_iteration([this, exchange = exchange_] {
        if (!exchange->is_cancelled) respond();
      });
    };
    loop_.spawn("exchange", handler_(exchange_));
  }

 private:
  void respond() {
    const std::shared_ptr<Exchange> exchange = std::move(exchange_);
    exchange->on_output = nullptr;
    Response response;
    response.status = exchange->status();
    response.content_type = exchange->content_type();
    if (exchange->is_output_ended() && !exchange->is_aborted()) {
      response.body = std::string(exchange->unsent());
    } else {
      response.body = std::make_unique<ExchangeBody>(loop_, exchange);
    }
    complete_(std::move(response));
  }

  Loop& loop_;
  const ExchangeHandler& handler_;
  std::shared_ptr<Exchange> exchange_;  ///< Until the response has it.
  std::function<void(Response)> complete_;
  bool is_posted_ = false;
};

}  // namespace

void Exchange::begin(int status, std::string_view content_type) {
  status_ = status;
  content_type_ = content_type;
  notify();
}

void Exchange::write(std::string_view bytes) {
  if (is_cancelled) return;
  if (sent_ >= congested_bytes) output_.erase(0, std::exchange(sent_, 0));
  output_.append(bytes);
  notify();
}

void Exchange::end(std::vector<Header> trailers) {
  trailers_ = std::move(trailers);
  is_output_ended_ = true;
  notify();
}

void Exchange::abort() {
  is_aborted_ = true;
  end();
}

void Exchange::respond(int status, std::string_view content_type, std::string_view body) {
  begin(status, content_type);
  write(body);
  end();
}

void Exchange::consume(std::size_t bytes) {
  const bool was_congested = is_congested();
  sent_ += bytes;
  if (sent_ == output_.size()) {
    sent_ = 0;
    output_.clear();
    if (output_.capacity() > congested_bytes / 16) output_.shrink_to_fit();
  }
  if (was_congested && !is_congested()) wake();
}

void Exchange::cancel() {
  is_cancelled = true;
  request.cancellation.cancel();
  on_output = nullptr;
  consume(unsent().size());
  wake();
}

Response serve_exchange(Loop& loop, const ExchangeHandler& handler, Request request) {
  Response response;
  response.parked = std::make_unique<ParkedExchange>(loop, handler, std::move(request));
  return response;
}

}  // namespace conclave::api
