#include "base/run/watchdog.h"

#include <gtest/gtest.h>
#include <sys/wait.h>

#include <csignal>

#include "base/run/clock.h"
#include "base/run/process.h"

namespace conclave {
namespace {

TEST(Watchdog, kills_a_command_without_help_from_the_parent) {
  Loop loop("test");
  const auto watchdog = Watchdog::start(system_clock().boot_now(), Nanos{});
  ASSERT_TRUE(watchdog.has_value());
  const auto command =
      Process::start(loop, {.argv = {"sleep", "60"}, .announce_to = watchdog->leash()});
  ASSERT_TRUE(command.has_value());
  siginfo_t ended{};
  ::waitid(P_PID, static_cast<id_t>(command->pid()), &ended, WEXITED | WNOWAIT);
  EXPECT_EQ(ended.si_status, SIGKILL);
}

}  // namespace
}  // namespace conclave
