#pragma once

/// Clients of this server who wait for tasks. Those who wait for tasks of the same queue stand in
/// one line, and when some are ready, as many from the front try to take one: nobody else is even
/// woken. Who was not fast enough, because others wait at other servers, keeps his place.
///
/// Nothing of this is part of the state: waiting costs no writes, and if the server dies, no task
/// was given to somebody who is gone. One for each loop, of which everything here is.

#include <map>
#include <memory>
#include <string>

#include "api/http/message.h"
#include "base/core/duration.h"
#include "base/run/loop.h"
#include "daemon/access/requester.h"
#include "daemon/command/command.h"
#include "daemon/http/context.h"

namespace conclave::daemon {

/// Which task, and which attempt at it: `<task>-<attempt>`.
inline constexpr const char* task_header = "X-Conclave-Task";

class WaitQueue;

class WaitQueues : public std::enable_shared_from_this<WaitQueues> {
 public:
  explicit WaitQueues(ServerContext& context) : context_(context) {}
  /// Those of the context's loop.
  static std::shared_ptr<WaitQueues> of(ServerContext& context);

  /// Answers with a task as soon as there is one for the worker, or that there is none when `wait`
  /// is over. A server that cannot know that answers 500. Requires: it may take one, and `command`
  /// is a TakeTask.
  api::Response answer_waiter(Requester requester, Command command, Nanos wait);

 private:
  friend class WaitQueue;
  std::shared_ptr<WaitQueue> line_of(const std::string& queue);

  ServerContext& context_;
  std::map<std::string, std::weak_ptr<WaitQueue>> lines_;
};

/// The answer to who has taken a task: its body. Requires: the outcome of that TakeTask, done.
Task<api::Response> answer_taker(ServerContext* context, Outcome taken);
/// 404.
api::Response no_task(const std::string& queue);

}  // namespace conclave::daemon
