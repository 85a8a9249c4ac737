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

  Rotates the cluster's CA, the key that seals secrets, and the node tokens, without downtime. Use
  it if a server's disk may have been compromised. All nodes should be running: a node that is down
  needs a join token afterwards. If the command is interrupted, run it again.

  HTTPS clients must trust the new CA before it starts signing. To pause and distribute it:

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
    {"", "trusted", "Adding the new CA to every node's trust bundle"},
    {"trusted", "signing", "Issuing every node a certificate from the new CA"},
    {"signing", "done", "Removing the old CA from every node and issuing new node tokens"},
};

/// Advances the rotation past `step` and waits until every live node has applied it.
Result<void> apply_rotation_step(const AgentClient& client, const RotationStep& step,
                                 Nanos timeout) {
  const Nanos deadline = system_clock().boot_now() + timeout;
  for (;;) {
    std::string waits_for;
    const auto report = read_security_report(client);
    if (!report) {
      if (report.error().code == ErrorCode::denied) return std::unexpected(report.error());
      waits_for = report.error().message;
    } else if (!report->rotation_waits_for.empty()) {
      waits_for = fmt::format("waiting for a new certificate on {}",
                              fmt::join(report->rotation_waits_for, ", "));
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
      {{"pause", true, "pause once the new CA is trusted, before it starts signing"},
       {"force", true, "continue even if nodes are down"},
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
  if (const std::string down = missing_nodes(*report);
      !down.empty() && !command.flags->is_on("force")) {
    return complain(terminal, "These nodes would need a join token afterwards: " + printable(down) +
                                  ". Start them, remove them with force-leave, or use -force.");
  }
  bool has_begun = false;
  for (const RotationStep& step : rotation_steps) {
    has_begun = has_begun || step.from == report->rotation;
    if (!has_begun) continue;
    if (step.from == "trusted" && command.flags->is_on("pause")) {
      terminal.out
          << "Paused. security/authorities.pem in each data directory now contains both CAs.\n";
      return exit_ok;
    }
    terminal.out << step.doing << " ... " << std::flush;
    if (const auto done = apply_rotation_step(*command.client, step, *timeout); !done) {
      terminal.out << "\n";
      return complain(terminal, "Stopped: " + printable(done.error().message));
    }
    terminal.out << "done\n";
  }
  terminal.out << "The CA has been rotated and all join tokens are invalid. Other tokens are "
                  "unchanged: if a disk was stolen, rotate them too.\n";
  return exit_ok;
}

}  // namespace conclave::cli
