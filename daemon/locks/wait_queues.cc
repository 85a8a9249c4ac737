#include "daemon/locks/wait_queues.h"

#include <algorithm>
#include <chrono>
#include <list>
#include <map>
#include <utility>
#include <vector>

#include "base/core/printable.h"
#include "base/run/sleep.h"
#include "daemon/access/authorization/command_permissions.h"
#include "daemon/access/cluster_state.h"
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
  std::function<void(Result<TakenTask>)> complete;  ///< Empty: he has his answer, or is gone.
  bool tries = false;                               ///< A TakeTask for him has no outcome yet.
  bool is_over = false;                             ///< His time to wait is.

  void answer(Result<TakenTask> result) {
    timer.cancel();
    if (const auto once = std::exchange(complete, nullptr)) once(std::move(result));
  }
};

/// Lives as long as somebody stands in it.
class WaitQueue : public std::enable_shared_from_this<WaitQueue> {
 public:
  WaitQueue(AccessContext& context, std::string queue)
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
      waiter->answer(std::unexpected(cut_off_error()));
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
    AccessContext& context = line->context_;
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
      waiter->answer(co_await read_taken_task(&context, *outcome));
    } else if (has_failed) {
      waiter->answer(std::unexpected(outcome.error()));
    } else {
      waiter->answer(no_task(line->queue_));
    }
  }

  /// Its client has gone meanwhile. If this fails, the lease ends some day.
  static Task<void> give_back(AccessContext* context, std::string queue, Outcome taken) {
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
    waiter->answer(barrier ? no_task(line->queue_) : std::unexpected(barrier.error()));
  }

  AccessContext& context_;
  const std::string queue_;
  std::list<std::shared_ptr<TaskWaiter>> waiters_;  ///< In the order in which they came.
  std::uint64_t trying_ = 0;
  bool is_looking_ = false;
  std::unique_ptr<Bell> bell_;
};

namespace {

/// Those of one loop.
class WaitQueues {
 public:
  std::shared_ptr<WaitQueue> find_or_create(AccessContext& context, const std::string& name) {
    std::erase_if(queues_, [](const auto& entry) { return entry.second.expired(); });
    auto queue = queues_[name].lock();
    if (queue == nullptr) queues_[name] = queue = std::make_shared<WaitQueue>(context, name);
    return queue;
  }

 private:
  std::map<std::string, std::weak_ptr<WaitQueue>> queues_;
};

}  // namespace

TaskWait::TaskWait(AccessContext& context, Requester requester, Command command)
    : queue_(context.service<WaitQueues>()->find_or_create(
          context, body_as<TakeTask>(command.body)->queue)) {
  // The request's audit entry may end before an attempt does.
  note_changes(requester, command.body);
  requester.audit = nullptr;
  waiter_ = std::make_shared<TaskWaiter>(context.loop, std::move(requester), std::move(command));
}

TaskWait::~TaskWait() {
  waiter_->complete = nullptr;
  waiter_->timer.cancel();
  if (!waiter_->tries) queue_->leave(waiter_);
}

void TaskWait::start(Nanos timeout, std::function<void(Result<TakenTask>)> complete) {
  waiter_->complete = std::move(complete);
  queue_->join(waiter_, timeout);
}

Task<Result<TakenTask>> read_taken_task(AccessContext* context, Outcome taken) {
  if (current_revision(*context) < taken.revision) {
    // Another server leads: this one may have to catch up.
    const auto barrier = co_await await_barrier(context, nullptr, api::ReadOptions{});
    if (!barrier) co_return std::unexpected(barrier.error());
  }
  const ReadSnapshot snapshot = whole_state(*context);
  const auto task = find_task(snapshot.rows(), taken.fence);
  if (!task || task->state != TaskState::taken || task->taken != taken.revision) {
    co_return fail(ErrorCode::conflict, "the lease ended before this answer");
  }
  co_return TakenTask{.id = taken.fence,
                      .attempt = taken.revision,
                      .body = read_task_body(snapshot.rows(), taken.fence)};
}

std::unexpected<Error> no_task(const std::string& queue) {
  return fail(ErrorCode::not_found, "queue " + in_quotes(queue) + " has no task that is ready");
}

}  // namespace conclave::daemon
