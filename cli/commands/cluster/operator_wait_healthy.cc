#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>
#include <iostream>
#include <thread>

#include "api/model/operator.h"
#include "base/core/printable.h"
#include "base/core/text.h"
#include "base/run/clock.h"
#include "cli/commands/client_flags.h"
#include "cli/commands/commands.h"

namespace conclave::cli {
namespace {

constexpr std::string_view operator_wait_healthy_usage =
    R"(Usage: conclave operator wait-healthy [flags]

  Waits until all servers are healthy voters, and the queried server has caught up with the
  leader. Run it after each server of a rolling restart. Exit codes: 0 healthy; 1 the token
  lacks permission; 2 timeout, with the reason on standard error. Progress is shown only on a
  terminal.

      $ systemctl restart conclave-server && conclave operator wait-healthy)";

constexpr Nanos health_poll_interval = std::chrono::milliseconds(500);
/// A restarting agent may accept a request and never respond.
constexpr Nanos health_request_timeout = std::chrono::seconds(10);

/// Why the cluster is not ready yet, "" when it is.
std::string missing(const api::AutopilotHealth& health, const api::JsonValue& self) {
  std::vector<std::string> unhealthy;
  for (const api::AutopilotHealthServer& server : health.servers) {
    if (!server.healthy) unhealthy.push_back(printable(server.name));
  }
  if (!unhealthy.empty()) return fmt::format("unhealthy servers: {}", fmt::join(unhealthy, ", "));
  const auto learner =
      std::ranges::find_if(health.servers, [](const api::AutopilotHealthServer& one) {
        return !one.voter && !one.read_replica && one.redundancy_zone.empty();
      });
  if (learner != health.servers.end()) return printable(learner->name) + " is not a voter yet";
  if (!health.healthy) return "autopilot reports the cluster as unhealthy";
  const auto leader = std::ranges::find(health.servers, true, &api::AutopilotHealthServer::leader);
  if (leader == health.servers.end()) return "there is no leader";
  const api::JsonValue* const stats = self.find("Stats");
  const api::JsonValue* const raft = stats == nullptr ? nullptr : stats->find("raft");
  const api::JsonValue* const applied = raft == nullptr ? nullptr : raft->find("applied_index");
  // Only servers have a Raft log, so a client agent never needs to catch up.
  if (applied == nullptr || applied->if_string() == nullptr) return "";
  const std::uint64_t index = parse_u64(*applied->if_string()).value_or(0);
  if (index >= leader->last_index) return "";
  return fmt::format("this server is {} entries behind the leader", leader->last_index - index);
}

/// Sends a GET and decodes the response. Accepts 429, which autopilot returns for an unhealthy
/// cluster.
template <class T>
Result<T> fetch(Terminal& terminal, const AgentClient& client, const std::string& path) {
  api::ClientRequest request = client.request("GET", path);
  request.timeout = health_request_timeout;
  CONCLAVE_TRY_ASSIGN(const api::ClientResponse response, terminal.http(request));
  if (response.status != 200 && response.status != 429) {
    return std::unexpected(unexpected_response(response));
  }
  return decode_answer<T>(response.body);
}

std::string check_cluster_health(Terminal& terminal, const AgentClient& client) {
  const auto health =
      fetch<api::AutopilotHealth>(terminal, client, "/v1/operator/autopilot/health");
  if (!health) return health.error().message;
  // Read the leader's index before our own, or a busy leader would always appear to be ahead.
  const auto self = fetch<api::JsonValue>(terminal, client, "/v1/agent/self");
  return self ? missing(*health, *self) : self.error().message;
}

/// A progress line that is redrawn in place. It is shown only on a terminal.
class LiveLine {
 public:
  explicit LiveLine(std::ostream& err)
      : err_(err), live_(&err == &std::cerr && ::isatty(STDERR_FILENO) == 1) {}
  void show(std::string_view text) {
    if (live_) err_ << "\r\x1b[K" << text << std::flush;
  }

 private:
  std::ostream& err_;
  const bool live_;
};

}  // namespace

int run_operator_wait_healthy(Terminal& terminal, const Arguments& arguments) {
  auto command = begin_client_command(
      terminal, operator_wait_healthy_usage,
      {{"timeout", false, "give up after this long, e.g. 90s [5m]"}}, arguments);
  if (command.exit_code) return *command.exit_code;
  const auto timeout = parse_duration(command.flags->value("timeout").value_or("5m"));
  if (!timeout || !command.flags->positionals().empty()) {
    terminal.err << (timeout ? "Too many arguments (expected 0)"
                             : "-timeout: " + timeout.error().message)
                 << "\n";
    return exit_failed;
  }
  const Clock& clock = system_clock();
  const Nanos begin = clock.boot_now();
  LiveLine line(terminal.err);
  for (;;) {
    const std::string why = check_cluster_health(terminal, *command.client);
    const Nanos waited = clock.boot_now() - begin;
    if (why.empty()) {
      line.show("All servers are healthy.\n");
      return exit_ok;
    }
    if (why.contains("Permission denied")) {
      line.show("");
      return complain(terminal, why);
    }
    if (waited >= *timeout) {
      line.show("");
      terminal.err << "Not healthy after " << format_duration(*timeout) << ": " << why << "\n";
      return exit_nothing_matched;
    }
    line.show(fmt::format("Waiting ({} s): {}", waited / std::chrono::seconds(1), why));
    std::this_thread::sleep_for(std::min(health_poll_interval, *timeout - waited));
  }
}

}  // namespace conclave::cli
