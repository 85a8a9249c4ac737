#include "cli/commands/child_command.h"

#include <fmt/format.h>
#include <sys/prctl.h>

#include <chrono>
#include <cstring>
#include <utility>

#include "base/core/assert.h"
#include "base/core/text.h"
#include "base/run/clock.h"

namespace conclave::cli {

std::vector<std::string> child_argv(const std::vector<std::string>& words, bool shell,
                                    const Terminal& terminal) {
  if (!shell) return words;
  const std::string program = terminal.environment("SHELL").value_or("");
  return {program.empty() ? "/bin/sh" : program, "-c", fmt::format("{}", fmt::join(words, " "))};
}

std::string describe_end(const Result<ProcessResult>& result) {
  if (!result) return result.error().message;
  if (result->signal != 0) return "signal: " + to_lower_ascii(::strsignal(result->signal));
  if (result->exit_code != 0) return "exit status " + std::to_string(result->exit_code);
  return "";
}

Result<void> ChildCommand::start(ProcessOptions options) {
  CONCLAVE_ASSERT(!runs_);
  const bool has_group = options.own_group;
  CONCLAVE_TRY_ASSIGN(Process process, Process::start(loop_, std::move(options)));
  process_.emplace(std::move(process));
  family_ = has_group ? std::optional(ProcessFamily(pid())) : std::nullopt;
  runs_ = true;
  loop_.spawn("child", wait());
  return {};
}

Task<void> ChildCommand::wait() {
  result_ = co_await process_->wait();
  runs_ = false;
  changed_.notify_all();
}

bool ChildCommand::is_any_left() { return runs_ || (family_ && family_->is_any_left()); }

Task<bool> ChildCommand::end(Nanos grace) {
  // Those who lose their parent become our children. In a container nobody else may collect them.
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  const bool was_in_time = co_await signal_and_wait(SIGTERM, grace);
  if (!was_in_time) co_await signal_and_wait(SIGKILL, std::chrono::seconds(1));
  while (runs_) co_await changed_.wait_for(child_grace);
  ::prctl(PR_SET_CHILD_SUBREAPER, 0);
  co_return was_in_time;
}

/// True: nobody is left.
Task<bool> ChildCommand::signal_and_wait(int number, Nanos patience) {
  constexpr Nanos look_period = std::chrono::milliseconds(20);
  if (family_ && is_any_left()) family_->send_signal(number);
  if (!family_ && runs_) send_signal(number);
  const Nanos deadline = system_clock().boot_now() + patience;
  while (is_any_left() && system_clock().boot_now() < deadline) {
    co_await changed_.wait_for(look_period);
  }
  co_return !is_any_left();
}

}  // namespace conclave::cli
