#include <fmt/format.h>

#include <algorithm>
#include <ostream>
#include <string>
#include <vector>

#include "api/model/queue.h"
#include "api/rest/names.h"
#include "base/core/printable.h"
#include "cli/commands/client_flags.h"
#include "cli/commands/columns.h"
#include "cli/commands/commands.h"
#include "cli/commands/data_argument.h"

namespace conclave::cli {
namespace {

constexpr std::string_view queue_put_usage =
    R"(Usage: conclave queue put [flags] QUEUE [TASK | @file | -]

  Adds a task to a queue and prints its number. The task is redelivered to workers until one of them
  completes it.

      $ conclave queue put mails 'Hello Ann'
      $ conclave queue put -delay=1h -order=customer-7 orders @order.json)";

constexpr std::string_view queue_list_usage = R"(Usage: conclave queue list [flags] [QUEUE]

  Lists all queues that have tasks, or the tasks of one queue. Dead letters are tasks that have
  failed too often: "queue retry" tries them again, "queue delete" removes them.

      $ conclave queue list
      $ conclave queue list -state=dead mails)";

constexpr std::string_view queue_retry_usage = R"(Usage: conclave queue retry QUEUE [TASK]

  Retries one dead letter, or all dead letters of the queue.)";

constexpr std::string_view queue_delete_usage = R"(Usage: conclave queue delete [flags] QUEUE [TASK]

  Removes a task by its number, even if a worker holds it. -dead removes all dead letters, and -all
  removes all tasks.)";

std::string queue_path(const std::string& queue) { return "/v1/queue/" + escape_path(queue); }

/// Returns the positional arguments, or prints an error if their count or the queue name is
/// invalid.
std::optional<std::vector<std::string>> queue_words(Terminal& terminal, const ParsedFlags& flags,
                                                    std::size_t most) {
  std::vector<std::string> words = flags.positionals();
  if (words.empty() || words.front().empty() || words.size() > most) {
    complain(terminal, words.size() > most ? "Too many arguments" : "Missing QUEUE argument");
    return std::nullopt;
  }
  // Validate the name, or it could address another endpoint: "jobs/take" takes a task from "jobs".
  auto name = api::parse_name(words.front(), api::NameOf::queue);
  if (!name) {
    complain(terminal, name.error().message);
    return std::nullopt;
  }
  words.front() = std::move(*name);
  return words;
}

/// Detects a flag such as "-delay=1h" after the queue name, where it would become the task body.
bool is_flag_among(std::string_view word, const std::vector<FlagSpec>& specs) {
  if (!word.starts_with('-')) return false;
  word.remove_prefix(word.starts_with("--") ? 2 : 1);
  return std::ranges::count(specs, word.substr(0, word.find('=')), &FlagSpec::name) > 0;
}

int print_queue_result(Terminal& terminal, const Result<std::string>& answer,
                       std::string_view success) {
  if (!answer) return complain(terminal, answer.error().message);
  terminal.out << success << "\n";
  return exit_ok;
}

int list_all_queues(Terminal& terminal, const AgentClient& client) {
  const auto queues = client.get<std::vector<api::QueueSummary>>("/v1/queues");
  if (!queues) return complain(terminal, queues.error().message);
  std::vector<std::vector<std::string>> rows = {
      {"Queue", "Ready", "Taken", "Delayed", "Behind", "Dead"}};
  for (const api::QueueSummary& queue : *queues) {
    rows.push_back({queue.queue, std::to_string(queue.ready), std::to_string(queue.taken),
                    std::to_string(queue.delayed), std::to_string(queue.behind),
                    std::to_string(queue.dead)});
  }
  terminal.out << align_columns(std::move(rows));
  return exit_ok;
}

int list_tasks(Terminal& terminal, const AgentClient& client, const std::string& queue,
               const std::string& state) {
  std::vector<AgentClient::Query> query;
  if (!state.empty()) query.push_back({"state", state});
  const auto info = client.get<api::QueueInfo>(queue_path(queue), std::move(query));
  if (!info) return complain(terminal, info.error().message);
  std::vector<std::vector<std::string>> rows = {
      {"Task", "State", "Failures", "Since", "Order", "Worker"}};
  for (const api::QueueTask& task : info->tasks) {
    rows.push_back({std::to_string(task.task), task.state, std::to_string(task.failures),
                    task.since, task.order, task.worker});
  }
  terminal.out << align_columns(std::move(rows));
  return exit_ok;
}

}  // namespace

int run_queue_put(Terminal& terminal, const Arguments& arguments) {
  const std::vector<FlagSpec> own = {
      {"attempts", false,
       "failed attempts before the task becomes a dead letter; 0: unlimited [10]"},
      {"delay", false, "delay before the task is delivered, e.g. 10m [0s]"},
      {"order", false, "ordering key: tasks with the same key run one at a time, in order"},
      {"pause", false, "backoff after the first failure; doubles with each failure [1s]"}};
  auto command = begin_client_command(terminal, queue_put_usage, own, arguments);
  if (command.exit_code) return *command.exit_code;
  const auto words = queue_words(terminal, *command.flags, 2);
  if (!words) return exit_failed;
  if (command.flags->positionals().front().ends_with('/')) {
    return complain(terminal, "The name of a queue must not end in a slash");
  }
  if (words->size() == 2 && is_flag_among(words->back(), own)) {
    return complain(terminal, in_quotes(words->back()) + " must come before the queue name");
  }
  auto data = read_data_argument(words->size() == 2 ? words->back() : "", terminal);
  if (!data) return complain(terminal, data.error().message);
  std::vector<AgentClient::Query> query;
  for (const char* name : {"attempts", "delay", "order", "pause"}) {
    if (const auto value = command.flags->value(name)) query.push_back({name, *value});
  }
  const auto number = command.client->expect_ok("PUT", queue_path(words->front()), std::move(query),
                                                std::move(*data));
  if (!number) return complain(terminal, number.error().message);
  terminal.out << *number;
  return exit_ok;
}

int run_queue_list(Terminal& terminal, const Arguments& arguments) {
  auto command = begin_client_command(
      terminal, queue_list_usage,
      {{"state", false, "only tasks in this state: ready, taken, delayed, behind or dead"}},
      arguments);
  if (command.exit_code) return *command.exit_code;
  if (command.flags->positionals().empty()) return list_all_queues(terminal, *command.client);
  const auto words = queue_words(terminal, *command.flags, 1);
  if (!words) return exit_failed;
  return list_tasks(terminal, *command.client, words->front(),
                    command.flags->value("state").value_or(""));
}

int run_queue_retry(Terminal& terminal, const Arguments& arguments) {
  auto command = begin_client_command(terminal, queue_retry_usage, {}, arguments);
  if (command.exit_code) return *command.exit_code;
  const auto words = queue_words(terminal, *command.flags, 2);
  if (!words) return exit_failed;
  std::vector<AgentClient::Query> query;
  if (words->size() == 2) query.push_back({"task", words->back()});
  const auto answer =
      command.client->expect_ok("PUT", queue_path(words->front()) + "/retry", std::move(query));
  return print_queue_result(terminal, answer, "Queued for retry");
}

int run_queue_delete(Terminal& terminal, const Arguments& arguments) {
  auto command = begin_client_command(
      terminal, queue_delete_usage,
      {{"all", true, "remove all tasks"}, {"dead", true, "remove all dead letters"}}, arguments);
  if (command.exit_code) return *command.exit_code;
  const auto words = queue_words(terminal, *command.flags, 2);
  if (!words) return exit_failed;
  std::vector<AgentClient::Query> query;
  for (const char* name : {"all", "dead"}) {
    if (command.flags->is_on(name)) query.push_back({.name = name, .value = "", .bare = true});
  }
  if (words->size() == 2) query.push_back({"task", words->back()});
  if (query.size() != 1) return complain(terminal, "Specify TASK, -dead or -all");
  if (words->size() == 2) {
    // DELETE succeeds even for a missing task, so that workers can retry safely. GET the task first
    // in order to report a missing one.
    const auto task = command.client->call("GET", queue_path(words->front()), query);
    if (task && task->status == 404) {
      return complain(terminal, "Queue " + in_quotes(words->front()) + " has no task " +
                                    printable(words->back()));
    }
  }
  const auto answer =
      command.client->expect_ok("DELETE", queue_path(words->front()), std::move(query));
  return print_queue_result(terminal, answer, "Removed");
}

}  // namespace conclave::cli
