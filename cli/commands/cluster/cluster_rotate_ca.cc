#include <fmt/format.h>
#include <fmt/ranges.h>

#include <chrono>
#include <ostream>
#include <thread>

#include "api/codec/writer.h"
#include "base/core/printable.h"
#include "base/run/clock.h"
#include "cli/commands/cluster/cluster_steps.h"
#include "cli/commands/commands.h"

namespace conclave::cli {
namespace {

constexpr std::string_view rotate_ca_usage = R"(Usage: conclave cluster rotate-ca [flags]

  Replaces the cluster's CA, the key that seals secrets, and the tokens of the nodes, while the
  cluster serves. Use it when a server's disk may be in other hands. All nodes should run: one that
  is away needs a join token afterwards. If it is interrupted, run it again.

  HTTPS clients must trust the new CA before it signs. To hand it out in between:

      $ conclave cluster rotate-ca -pause
      $ cp /var/lib/conclave/security/authorities.pem ...
      $ conclave cluster rotate-ca)";

constexpr std::chrono::milliseconds rotation_poll_interval(200);

struct RotationStep {
  std::string_view from;  ///< SecurityReport::rotation
  std::string_view to;
  std::string_view doing;
};
constexpr RotationStep rotation_steps[] = {
    {"", "trusted", "Every node learns to trust the new CA"},
    {"trusted", "signing", "Every node gets a certificate of the new CA"},
    {"signing", "done", "Every node stops trusting the old CA, and gets a new token"},
};

/// Returns when the cluster is past `step` and every living node has followed.
Result<void> carry_out_rotation(const AgentClient& client, const RotationStep& step,
                                Nanos timeout) {
  const Nanos deadline = system_clock().boot_now() + timeout;
  for (;;) {
    std::string waits_for;
    const auto report = read_security_report(client);
    if (!report) {
      if (report.error().code == ErrorCode::denied) return std::unexpected(report.error());
      waits_for = report.error().message;
    } else if (!report->rotation_waits_for.empty()) {
      waits_for =
          fmt::format("no new certificate at {}", fmt::join(report->rotation_waits_for, ", "));
    } else if (report->rotation != step.from) {
      return {};
    } else {
      const auto answer =
          client.call("PUT", "/v1/operator/security", {},
                      api::to_json(api::SecurityChange{.rotation = std::string(step.to)}));
      if (answer && answer->status == 200) continue;
      const Error error = answer ? unexpected_response(*answer) : answer.error();
      if (answer && answer->status < 500) return std::unexpected(error);
      waits_for = error.message;
    }
    if (system_clock().boot_now() >= deadline) return fail(ErrorCode::failed, waits_for);
    std::this_thread::sleep_for(rotation_poll_interval);
  }
}

}  // namespace

int run_cluster_rotate_ca(Terminal& terminal, const Arguments& arguments) {
  auto command = begin_client_command(
      terminal, rotate_ca_usage,
      {{"pause", true, "stop when the new CA is trusted, before it signs"},
       {"force", true, "go on although nodes are away"},
       {"timeout", false, "how long to wait for the nodes in each phase [2m]"}},
      arguments);
  if (command.exit_code) return *command.exit_code;
  if (const auto alone = refuse_arguments(*command.flags); !alone) {
    return complain(terminal, alone.error().message);
  }
  const auto timeout = parse_duration(command.flags->value("timeout").value_or("2m"));
  if (!timeout) return complain(terminal, "-timeout: " + printable(timeout.error().message));
  const auto report = read_security_report(*command.client);
  if (!report) return complain(terminal, printable(report.error().message));
  if (const std::string away = who_is_missing(*report);
      !away.empty() && !command.flags->is_on("force")) {
    return complain(terminal, "These nodes would need a join token afterwards: " + printable(away) +
                                  ". Start them, remove them with force-leave, or use -force.");
  }
  bool has_begun = false;
  for (const RotationStep& step : rotation_steps) {
    has_begun = has_begun || step.from == report->rotation;
    if (!has_begun) continue;
    if (step.from == "trusted" && command.flags->is_on("pause")) {
      terminal.out << "Paused. security/authorities.pem in each data directory has both CAs now.\n";
      return exit_ok;
    }
    terminal.out << step.doing << " ... " << std::flush;
    if (const auto done = carry_out_rotation(*command.client, step, *timeout); !done) {
      terminal.out << "\n";
      return complain(terminal, "Stopped: " + printable(done.error().message));
    }
    terminal.out << "done\n";
  }
  terminal.out << "The CA is replaced. Join tokens have ended. Other tokens have not changed: if a "
                  "disk was stolen, replace them too.\n";
  return exit_ok;
}

}  // namespace conclave::cli
