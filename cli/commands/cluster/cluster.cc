// Who is in the cluster: joining, leaving by force, and how far each node is closed.

#include <fmt/format.h>

#include <algorithm>
#include <ostream>
#include <string>
#include <utility>
#include <vector>

#include "api/codec/writer.h"
#include "api/model/security_report.h"
#include "base/core/printable.h"
#include "base/core/text.h"
#include "cli/commands/client_flags.h"
#include "cli/commands/cluster/cluster_steps.h"
#include "cli/commands/cluster/datacenters.h"
#include "cli/commands/columns.h"
#include "cli/commands/commands.h"

namespace conclave::cli {
namespace {

constexpr std::string_view join_usage = R"(Usage: conclave join [flags] ADDRESS...

  Tells the agent to join the cluster of the servers at these addresses. One reachable server is
  enough. An agent that is a server and already holds the data of another cluster cannot join.

      $ conclave join 10.0.0.11 10.0.0.12:8301)";

constexpr std::string_view force_leave_usage = R"(Usage: conclave force-leave [flags] NODE

  Marks a failed member as left, so that the cluster stops waiting for it; a server also leaves the
  quorum. A member that is still alive joins again by itself.

      $ conclave force-leave -prune host-7)";

constexpr std::string_view status_usage = R"(Usage: conclave cluster status [flags]

  Shows the cluster's security step and, for each node, the step it has applied, when its
  certificate expires, and what is blocking it. Then the links to other datacenters, and mirrors.
  Exits with 2 while a live node is behind.

      $ conclave cluster status)";

constexpr std::string_view join_token_usage = R"(Usage: conclave cluster join-token [flags]

  Creates a token that lets new hosts join a secured cluster. Each host gets a certificate for its
  own name and renews it automatically. The token is shown only once.

      $ conclave cluster join-token -ttl 1h
      $ conclave agent -data-dir /var/lib/conclave -join-token TOKEN)";

}  // namespace

int run_join(Terminal& terminal, const Arguments& arguments) {
  auto command = begin_client_command(
      terminal, join_usage,
      {{"wan", true, "link to the datacenter of these servers; the default port is 8302"}},
      arguments);
  if (command.exit_code) return *command.exit_code;
  const auto& addresses = command.flags->positionals();
  if (addresses.empty()) {
    terminal.err << "At least one address to join must be specified.\n\n" << join_usage << "\n";
    return exit_failed;
  }
  std::size_t joined = 0;
  for (const std::string& address : addresses) {
    std::vector<AgentClient::Query> query;
    if (command.flags->is_on("wan")) query.push_back({"wan", "1"});
    auto body = command.client->expect_ok("PUT", "/v1/agent/join/" + escape_path(address),
                                          std::move(query));
    if (body) {
      ++joined;
    } else {
      terminal.err << fmt::format("Error joining address '{}': {}\n", address,
                                  body.error().message);
    }
  }
  if (joined == 0) {
    terminal.err << "Failed to join any nodes.\n";
    return exit_failed;
  }
  terminal.out << fmt::format("Successfully joined cluster by contacting {} nodes.\n", joined);
  return exit_ok;
}

int run_force_leave(Terminal& terminal, const Arguments& arguments) {
  auto command = begin_client_command(terminal, force_leave_usage,
                                      {{"prune", true, "remove the node from the list of members"},
                                       {"wan", true, "the name is <node>.<datacenter>"}},
                                      arguments);
  if (command.exit_code) return *command.exit_code;
  const auto& names = command.flags->positionals();
  if (names.size() != 1) {
    terminal.err << "A single node name must be specified to force leave.\n\n"
                 << force_leave_usage << "\n";
    return exit_failed;
  }
  std::vector<AgentClient::Query> query;
  if (command.flags->is_on("prune")) query.push_back({"prune", "1"});
  if (command.flags->is_on("wan")) query.push_back({"wan", "1"});
  auto body = command.client->expect_ok("PUT", "/v1/agent/force-leave/" + escape_path(names[0]),
                                        std::move(query));
  if (!body) {
    terminal.err << "Error force leaving: " << body.error().message << "\n";
    return exit_failed;
  }
  const auto report = read_security_report(*command.client);
  if (report && std::ranges::find(report->revoked, names[0]) != report->revoked.end()) {
    terminal.out << fmt::format(
        "The certificates and the token of {} are revoked. It needs a join token to rejoin.\n",
        printable(names[0]));
  }
  return exit_ok;
}

int run_cluster_status(Terminal& terminal, const Arguments& arguments) {
  auto command = begin_client_command(terminal, status_usage, {}, arguments);
  if (command.exit_code) return *command.exit_code;
  const auto report = read_security_report(*command.client);
  if (!report) return complain(terminal, printable(report.error().message));
  const auto or_dash = [](const std::string& text) { return text.empty() ? "-" : text; };
  std::vector<std::vector<std::string>> rows = {
      {"Node", "Type", "Status", "Step", "Certificate Ends", "Problem"}};
  for (const api::NodeSecurityReport& node : report->nodes) {
    rows.push_back({node.name, node.server ? "server" : "client", node.status, or_dash(node.step),
                    or_dash(node.certificate_ends),
                    or_dash(node.problem.empty() ? node.sync_problem : node.problem)});
  }
  terminal.out << "Step: " << printable(report->step) << "\n\n" << align_columns(std::move(rows));
  if (!report->rotation.empty()) {
    terminal.out << "\nCA rotation is in phase \"" << printable(report->rotation)
                 << "\", and the old CA is still trusted: run `conclave cluster rotate-ca`.\n";
  }
  // Older releases lack this endpoint.
  if (const auto others = read_federation_report(*command.client)) {
    show_datacenters(terminal.out, *others);
    if (!others->mirrors.empty()) terminal.out << "\n";
    show_mirrors(terminal.out, *others);
  }
  return report->is_done ? exit_ok : exit_nothing_matched;
}

int run_cluster_join_token(Terminal& terminal, const Arguments& arguments) {
  auto command = begin_client_command(
      terminal, join_token_usage,
      {{"server", true, "also allow new servers to join"},
       {"uses", false, "maximum number of nodes that may join with the token [0: unlimited]"},
       {"ttl", false, "how long the token is valid, e.g. 1h [24h]"},
       {"description", false, "description shown by `/v1/operator/security`"}},
      arguments);
  if (command.exit_code) return *command.exit_code;
  const ParsedFlags& flags = *command.flags;
  if (!flags.positionals().empty()) return complain(terminal, "Too many arguments (expected 0)");
  const auto uses = parse_u64(flags.value("uses").value_or("0"));
  if (!uses) return complain(terminal, "-uses must be a whole number");
  const api::JoinTokenRequest wish{.description = flags.value("description").value_or(""),
                                   .for_servers = flags.is_on("server"),
                                   .uses = *uses,
                                   .ttl = flags.value("ttl").value_or("")};
  const auto answer =
      command.client->expect_ok("POST", "/v1/operator/security/pass", {}, api::to_json(wish));
  const auto pass = answer ? decode_answer<api::NewJoinToken>(*answer)
                           : Result<api::NewJoinToken>(std::unexpected(answer.error()));
  if (!pass) return complain(terminal, printable(pass.error().message));
  terminal.out << printable(pass->token) << "\n";
  terminal.err << "Valid until " << printable(pass->expires)
               << ". On the new host: conclave agent -data-dir DIRECTORY -join-token TOKEN\n";
  return exit_ok;
}

}  // namespace conclave::cli
