#include "daemon/http/wait_queues.h"

#include <algorithm>
#include <chrono>
#include <list>
#include <utility>
#include <vector>

#include "api/rest/respond.h"
#include "base/core/printable.h"
#include "base/run/sleep.h"
#include "daemon/access/command_permissions.h"
#include "daemon/access/contact.h"
#include "daemon/access/read.h"
#include "daemon/access/write.h"
#include "daemon/read/queue_read.h"
#include "daemon/tables/meta.h"

namespace conclave::daemon {

namespace {

constexpr Nanos take_retry_after = std::chrono::milliseconds(500);

/// What the line waits for: any change of the queue.
struct QueueChanges {
  std::string queue;
  Evaluation operator()(const PermittedRows& rows, ListOutput&) const {
    return {.index = index_now(rows.all(), queue)};
  }
  static std::uint64_t index_now(const ReadRows& rows, const std::string& queue) {
    const auto row = find_queue(rows, queue);
    return not_zero(row ? row->modify_index : read_meta(rows).queues_index);
  }
};

/// It may be different in a moment.
bool is_transient(const Error& error) {
  return error.code == ErrorCode::no_leader || error.code == ErrorCode::unknown_outcome;
}

}  // namespace

/// A client in the line.
struct TaskWaiter {
  TaskWaiter(Loop& loop, Requester who, Command what)
      : requester(std::move(who)), command(std::move(what)), timer(loop.executor()) {}

  const Requester requester;
  const Command command;
  Timer timer;
  std::function<void(api::Response)> complete;  ///< Empty: he has his answer, or is gone.
  bool tries = false;                           ///< A TakeTask for him has no outcome yet.
  bool is_over = false;                         ///< His time to wait is.

  void answer(api::Response response) {
    timer.cancel();
    if (const auto once = std::exchange(complete, nullptr)) once(std::move(response));
  }
};

/// Lives as long as somebody stands in it.
class WaitQueue : public std::enable_shared_from_this<WaitQueue> {
 public:
  WaitQueue(ServerContext& context, std::string queue)
      : context_(context), queue_(std::move(queue)) {}

  void join(const std::shared_ptr<TaskWaiter>& waiter, Nanos wait) {
    waiters_.push_back(waiter);
    waiter->timer.expires_after(wait);
    waiter->timer.async_wait(
        [line = weak_from_this(), waiter](const boost::system::error_code& error) {
          const auto alive = line.lock();
          if (!error && alive != nullptr)
            alive->context_.loop.spawn("end of waiting", end_wait(alive, waiter));
        });
    if (bell_ == nullptr) listen();
    look();
  }
  void leave(const std::shared_ptr<TaskWaiter>& waiter) { waiters_.remove(waiter); }

 private:
  /// Rings at the next change of the queue.
  class Bell final : public Subscriber {
   public:
    explicit Bell(WaitQueue& line) : line_(line) {}

   private:
    void receive(std::shared_ptr<const Evaluation>) override {
      WaitQueue& line = line_;
      line.listen();  // This is gone now.
      line.look();
    }
    WaitQueue& line_;
  };

  void listen() {
    bell_ = std::make_unique<Bell>(*this);
    const std::uint64_t index = QueueChanges::index_now(whole_state(context_).rows(), queue_);
    // In nobody's name: what it finds is shown to nobody.
    subscribe(context_, *bell_,
              {.identity = "changes of queue " + queue_,
               .interest = {.topics = {{TopicKind::queue, queue_}}, .key_prefixes = {}},
               .query = PermittedQuery(context_, Requester{}, QueueChanges{queue_})},
              {.index = index}, false);
    bell_->await_next();
  }

  /// Once for all that happens in this turn of the loop.
  void look() {
    if (std::exchange(is_looking_, true)) return;
    context_.loop.at_end_of_iteration([line = weak_from_this()] {
      if (const auto alive = line.lock()) alive->serve();
    });
  }

  std::uint64_t ready_tasks() const {
    const auto row = find_queue(whole_state(context_).rows(), queue_);
    return row ? row->ready : 0;
  }

  /// Those who are trying follow when they have their outcome.
  void send_all_away() {
    for (const auto& waiter : std::list(waiters_)) {
      if (waiter->tries) continue;
      leave(waiter);
      waiter->answer(api::error_response(cut_off_error()));
    }
  }

  /// Lets as many try as there are tasks.
  void serve() {
    is_looking_ = false;
    if (is_cut_off(context_.replica)) return send_all_away();
    std::vector<std::shared_ptr<TaskWaiter>> next;
    const std::uint64_t ready = ready_tasks();
    for (const auto& waiter : waiters_) {
      if (trying_ >= ready) break;
      if (std::exchange(waiter->tries, true)) continue;
      ++trying_;
      next.push_back(waiter);
    }
    for (const auto& waiter : next) {
      context_.loop.spawn("task for who waits", take(shared_from_this(), waiter));
    }
  }

  static Task<void> take(std::shared_ptr<WaitQueue> line, std::shared_ptr<TaskWaiter> waiter) {
    ServerContext& context = line->context_;
    const auto outcome = co_await commit(&context, &waiter->requester, waiter->command);
    const bool has_failed = !outcome.has_value();
    if (has_failed && is_transient(outcome.error()))
      co_await sleep_for(context.loop, take_retry_after);
    --line->trying_;
    waiter->tries = false;
    const bool is_taken = !has_failed && outcome->done;
    const bool goes_on = !waiter->is_over && !is_taken &&
                         (!has_failed || is_transient(outcome.error())) && waiter->complete;
    if (!goes_on) line->leave(waiter);
    // If this server is behind, the bell is going to ring.
    line->look();
    if (goes_on) co_return;
    if (!waiter->complete) {
      if (is_taken) co_await give_back(&context, line->queue_, *outcome);
    } else if (is_taken) {
      waiter->answer(co_await answer_taker(&context, *outcome));
    } else if (has_failed) {
      waiter->answer(api::error_response(outcome.error()));
    } else {
      waiter->answer(no_task(line->queue_));
    }
  }

  /// Its client has gone meanwhile. If this fails, the lease ends some day.
  static Task<void> give_back(ServerContext* context, std::string queue, Outcome taken) {
    co_await commit_as_server(context, {.body = ChangeTask{.verb = TaskVerb::leave,
                                                           .queue = std::move(queue),
                                                           .task = taken.fence,
                                                           .taken = taken.revision},
                                        .request_id = {}});
  }

  /// Only a server that is current may say that there is no task.
  static Task<void> end_wait(std::shared_ptr<WaitQueue> line, std::shared_ptr<TaskWaiter> waiter) {
    const auto barrier = co_await await_barrier(&line->context_, nullptr, api::ReadOptions{});
    waiter->is_over = true;
    if (waiter->tries || !waiter->complete) co_return;
    if (barrier && line->ready_tasks() > line->trying_) {
      waiter->tries = true;
      ++line->trying_;
      co_return co_await take(std::move(line), std::move(waiter));
    }
    line->leave(waiter);
    waiter->answer(barrier ? no_task(line->queue_) : api::error_response(barrier.error()));
  }

  ServerContext& context_;
  const std::string queue_;
  std::list<std::shared_ptr<TaskWaiter>> waiters_;  ///< In the order in which they came.
  std::uint64_t trying_ = 0;
  bool is_looking_ = false;
  std::unique_ptr<Bell> bell_;
};

namespace {

/// What remains of the request while its client waits.
class ParkedTaker final : public api::Parked {
 public:
  ParkedTaker(std::shared_ptr<WaitQueue> line, std::shared_ptr<TaskWaiter> waiter, Nanos wait)
      : line_(std::move(line)), waiter_(std::move(waiter)), wait_(wait) {}
  ~ParkedTaker() override {
    waiter_->complete = nullptr;
    waiter_->timer.cancel();
    if (!waiter_->tries) line_->leave(waiter_);
  }

  void start(std::function<void(api::Response)> complete) override {
    waiter_->complete = std::move(complete);
    line_->join(waiter_, wait_);
  }

 private:
  const std::shared_ptr<WaitQueue> line_;
  const std::shared_ptr<TaskWaiter> waiter_;
  const Nanos wait_;
};

}  // namespace

std::shared_ptr<WaitQueues> WaitQueues::of(ServerContext& context) {
  if (context.wait_queues == nullptr) context.wait_queues = std::make_shared<WaitQueues>(context);
  return context.wait_queues;
}

std::shared_ptr<WaitQueue> WaitQueues::line_of(const std::string& queue) {
  std::erase_if(lines_, [](const auto& entry) { return entry.second.expired(); });
  auto line = lines_[queue].lock();
  if (line == nullptr) {
    line = std::make_shared<WaitQueue>(context_, queue);
    lines_[queue] = line;
  }
  return line;
}

api::Response WaitQueues::answer_waiter(Requester requester, Command command, Nanos wait) {
  // His request may end before an attempt for him does.
  note_changes(requester, command.body);
  requester.audit = nullptr;
  auto line = line_of(body_as<TakeTask>(command.body)->queue);
  auto waiter =
      std::make_shared<TaskWaiter>(context_.loop, std::move(requester), std::move(command));
  api::Response response;
  response.parked = std::make_unique<ParkedTaker>(std::move(line), std::move(waiter), wait);
  response.watches_client = true;
  return response;
}

Task<api::Response> answer_taker(ServerContext* context, Outcome taken) {
  if (read_meta(whole_state(*context).rows()).revision < taken.revision) {
    // Another server leads: this one may have to catch up.
    const auto barrier = co_await await_barrier(context, nullptr, api::ReadOptions{});
    if (!barrier.has_value()) co_return api::error_response(barrier.error());
  }
  const ReadSnapshot snapshot = whole_state(*context);
  const auto task = find_task(snapshot.rows(), taken.fence);
  if (!task || task->state != TaskState::taken || task->taken != taken.revision) {
    co_return api::text_response(409, "the lease ended before this answer\n");
  }
  api::Response response;
  response.content_type = "application/octet-stream";
  response.body = read_task_body(snapshot.rows(), taken.fence);
  response.set_header(task_header,
                      std::to_string(taken.fence) + "-" + std::to_string(taken.revision));
  co_return response;
}

api::Response no_task(const std::string& queue) {
  return api::text_response(404, "queue " + in_quotes(queue) + " has no task that is ready\n");
}

}  // namespace conclave::daemon
