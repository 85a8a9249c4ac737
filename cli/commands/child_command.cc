#include "cli/commands/child_command.h"

#include <fmt/format.h>
#include <sys/prctl.h>
#include <sys/wait.h>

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
  has_group_ = options.own_group;
  CONCLAVE_TRY_ASSIGN(Process process, Process::start(loop_, std::move(options)));
  process_.emplace(std::move(process));
  runs_ = true;
  loop_.spawn("child", wait());
  return {};
}

Task<void> ChildCommand::wait() {
  result_ = co_await process_->wait();
  runs_ = false;
  changed_.notify_all();
}

bool ChildCommand::is_any_left() const {
  if (runs_ || !has_group_) return runs_;
  while (::waitpid(-pid(), nullptr, WNOHANG) > 0) {
  }
  return ::kill(-pid(), 0) == 0;
}

Task<bool> ChildCommand::end(Nanos grace) {
  constexpr Nanos look_period = std::chrono::milliseconds(20);
  // Those who lose their parent become our children. In a container nobody else may collect them.
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  send_signal(SIGTERM);
  const Nanos deadline = system_clock().boot_now() + grace;
  while (is_any_left() && system_clock().boot_now() < deadline) {
    co_await changed_.wait_for(look_period);
  }
  const bool needs_kill = is_any_left();
  if (needs_kill) ::kill(has_group_ ? -pid() : pid(), SIGKILL);
  while (runs_) co_await changed_.wait_for(look_period);
  ::prctl(PR_SET_CHILD_SUBREAPER, 0);
  co_return !needs_kill;
}

}  // namespace conclave::cli
