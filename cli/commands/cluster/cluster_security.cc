// Closing a cluster and opening it again. What the steps are: api/model/security.h.

#include <fmt/format.h>

#include <algorithm>
#include <istream>
#include <optional>
#include <ostream>
#include <string>
#include <utility>
#include <vector>

#include "api/codec/writer.h"
#include "api/model/acl.h"
#include "api/model/security_step.h"
#include "base/core/printable.h"
#include "base/core/text.h"
#include "base/run/file.h"
#include "cli/commands/client_flags.h"
#include "cli/commands/cluster/cluster_steps.h"
#include "cli/commands/commands.h"
#include "cli/commands/humanize.h"

namespace conclave::cli {
namespace {

using api::SecurityReport;
using api::SecurityStep;

constexpr std::string_view secure_usage = R"(Usage: conclave cluster secure [flags]

  Closes a running cluster: certificates and TLS between all nodes, HTTPS, and access control. It
  says first what it will do and asks. No node restarts, and clients are served all the time.

  It may be stopped at any time. Run it again to go on, or `conclave cluster open` to go back. Only
  the last step refuses anything: requests without a token. To give tokens to your programs first,
  stop before it with -until known.

      $ conclave cluster secure -dry-run
      $ conclave cluster secure)";

constexpr std::string_view open_usage = R"(Usage: conclave cluster open [flags]

  Takes back what `conclave cluster secure` did, step by step, without interrupting anybody.
  Afterwards whoever reaches the cluster may read and change everything. Tokens and policies are
  kept, and count again when the cluster is closed again.

  If only programs without a token are the trouble, -until known lets them in again and keeps TLS.

      $ conclave cluster open -until known)";

constexpr std::size_t secret_bytes_max = 4'096;
constexpr Nanos timeout_default = std::chrono::minutes(5);

/// One row for each step: what happens when the cluster takes it, and when it goes back from it.
struct StepText {
  std::string_view closing;
  std::string_view opening;
};

constexpr StepText step_texts[] = {
    {"", ""},
    {"every node gets a certificate from the cluster's own authority",
     "nodes lay their certificates aside"},
    {"nodes call each other with TLS only, and HTTPS opens on port 8501",
     "calls in the clear are possible again"},
    {"nodes refuse callers without a certificate", "callers need no certificate any more"},
    {"access control is switched on, and allows everything; the first token is made",
     "access control is switched off"},
    {"requests without a token are refused", "requests without a token are allowed again"},
};
static_assert(std::size(step_texts) == api::enum_end<SecurityStep>);

constexpr const StepText& text_of(SecurityStep step) {
  return step_texts[static_cast<std::size_t>(step)];
}

constexpr SecurityStep after(SecurityStep step) {
  return static_cast<SecurityStep>(static_cast<std::uint8_t>(step) + 1);
}
constexpr SecurityStep before(SecurityStep step) {
  return static_cast<SecurityStep>(static_cast<std::uint8_t>(step) - 1);
}

constexpr std::string_view see_services = "see-services";
constexpr std::string_view see_services_rules =
    R"(node_prefix "" { policy = "read" } service_prefix "" { policy = "read" })";

/// What both directions are told by flags.
struct Journey {
  SecurityStep target = SecurityStep::open;
  Nanos patience{};
  bool is_dry = false;
  bool asks = true;
};

std::vector<FlagSpec> journey_flags(std::string_view end) {
  return {{"dry-run", true, "only say what would happen"},
          {"yes", true, "do not ask"},
          {"until", false, fmt::format("the last step to take, by its name [{}]", end)},
          {"timeout", false, "how long to wait for the nodes at each step [5m]"}};
}

Result<Journey> read_journey(const ParsedFlags& flags, SecurityStep end) {
  if (!flags.positionals().empty()) return refuse("Too many arguments (expected 0)");
  const std::string word = flags.value("until").value_or(std::string(api::step_text(end)));
  const auto target = api::parse_step(word);
  if (!target) {
    return refuse(
        fmt::format("-until {}: there is no such step; the steps are open, certified, encrypted, "
                    "enclosed, known and closed",
                    printable(word)));
  }
  Journey journey{.target = *target,
                  .patience = timeout_default,
                  .is_dry = flags.is_on("dry-run"),
                  .asks = !flags.is_on("yes")};
  if (const auto given = flags.value("timeout")) {
    const auto patience = parse_duration(*given);
    if (!patience) return fail("-timeout", patience.error());
    journey.patience = *patience;
  }
  return journey;
}

/// "3 servers and 12 other nodes"
std::string describe_members(const SecurityReport& report) {
  const auto servers = std::ranges::count(report.nodes, true, &api::NodeSecurityReport::server);
  const auto others = std::ssize(report.nodes) - servers;
  const auto count = [](auto number, std::string_view one) {
    return fmt::format("{} {}{}", number, one, number == 1 ? "" : "s");
  };
  return count(servers, "server") + (others == 0 ? "" : " and " + count(others, "other node"));
}

/// Only "yes" is one.
bool is_agreed(Terminal& terminal, std::string_view question) {
  terminal.out << question << " Only 'yes' goes on: " << std::flush;
  std::string answer;
  std::getline(terminal.in, answer);
  const bool agreed = trim_spaces(answer) == "yes";
  if (!agreed) terminal.out << "\n";
  return agreed;
}

void show_steps(Terminal& terminal, SecurityStep from, SecurityStep to) {
  const bool is_closing = from < to;
  int number = 0;
  for (SecurityStep step = from; step != to; step = is_closing ? after(step) : before(step)) {
    terminal.out << fmt::format("  {}. {}\n", ++number,
                                is_closing ? text_of(after(step)).closing : text_of(step).opening);
  }
}

void show_missing(Terminal& terminal, const SecurityReport& report) {
  const std::string missing = who_is_missing(report);
  if (missing.empty()) return;
  terminal.out
      << "\nNot there: " << printable(missing)
      << ".\nA node that misses a step cannot come back by itself: bring it back first, or "
         "remove it with\n`conclave force-leave`.\n";
}

/// An error with how to go on from here.
int stop_at(Terminal& terminal, SecurityStep step, const Error& error) {
  return complain(
      terminal,
      fmt::format(
          "\nStopped at the step '{}': {}\nThe cluster works as it is. Run this again to go "
          "on; `conclave cluster status` shows each node.",
          api::step_text(step), printable(error.message)));
}

// -------------------------------------------------------------------------------------------------
// The first token

/// Where the secret goes.
struct TokenSink {
  Terminal& terminal;
  std::string file;  ///< "" = it is shown.

  /// Finds out whether it can be written before there is something to lose.
  Result<void> prepare() const {
    if (file.empty() || path_exists(file)) return {};
    CONCLAVE_TRY(write_file_atomically(file, ""));
    return remove_file(file);
  }
  /// What an earlier attempt has left; "" = nothing.
  std::string kept() const {
    if (file.empty() || !path_exists(file)) return {};
    return std::string(trim_spaces(read_file(file, secret_bytes_max).value_or("")));
  }
  void take(const std::string& secret) const {
    if (!file.empty()) {
      const auto written = write_file_atomically(file, secret + "\n");
      if (written) {
        terminal.out << "\n     The token that may do everything is in " << file << ".\n\n";
        return;
      }
      terminal.err << printable(written.error().message) << "\n";
    }
    terminal.out
        << "\n     The token that may do everything. Keep it well, it is shown only now:\n\n"
           "         export CONSUL_HTTP_TOKEN="
        << secret << "\n\n";
  }
};

/// The client with a token that may change access control.
Result<AgentClient> bootstrap(const AgentClient& client, const TokenSink& sink) {
  const auto answer = client.call("PUT", "/v1/acl/bootstrap");
  if (!answer) return std::unexpected(answer.error());
  if (answer->status == 200) {
    CONCLAVE_TRY_ASSIGN(const auto token, decode_answer<api::JsonValue>(answer->body));
    const api::JsonValue* secret = token.find("SecretID");
    if (secret == nullptr || secret->if_string() == nullptr) {
      return fail(ErrorCode::failed, "the answer to the bootstrap has no SecretID");
    }
    sink.take(*secret->if_string());
    return client.with_token(*secret->if_string());
  }
  // 401: this server has not taken the step, so it asks nobody for a token.
  if (answer->status == 401) return client;
  if (answer->status != 403) return std::unexpected(unexpected_response(*answer));
  if (client.has_token()) return client;
  if (std::string kept = sink.kept(); !kept.empty()) return client.with_token(std::move(kept));
  return fail(
      ErrorCode::denied,
      "the first token was made before: set CONSUL_HTTP_TOKEN to it, or to another that may "
      "change access control");
}

/// Lets every client go on finding services, over DNS too. The anonymous token keeps what it has.
Result<void> show_services_to_all(const AgentClient& client) {
  const std::string path = fmt::format("/v1/acl/token/{}", api::anonymous_token_id);
  CONCLAVE_TRY_ASSIGN(auto anonymous, client.get<api::AclToken>(path));
  if (std::ranges::find(anonymous.policies, see_services, &api::AclLink::name) !=
      anonymous.policies.end()) {
    return {};
  }
  std::string policy;
  api::JsonObject(policy)
      .add("Name", see_services)
      .add("Description", std::string_view("Find nodes and services"))
      .add("Rules", see_services_rules)
      .end();
  const auto made = client.expect_ok("PUT", "/v1/acl/policy", {}, std::move(policy));
  const auto found =
      made ? made : client.expect_ok("GET", fmt::format("/v1/acl/policy/name/{}", see_services));
  if (!found) return std::unexpected(made.error());
  anonymous.policies.push_back({.id = {}, .name = std::string(see_services)});
  std::string token = api::to_json(anonymous);
  CONCLAVE_TRY(client.expect_ok("PUT", path, {}, std::move(token)));
  return {};
}

// -------------------------------------------------------------------------------------------------
// Closing

struct Closing {
  Journey journey;
  TokenSink sink;
  bool hides_services = false;
};

void show_plan(Terminal& terminal, const SecurityReport& report, SecurityStep from,
               const Closing& closing) {
  const SecurityStep target = closing.journey.target;
  terminal.out << "This closes the cluster of " << describe_members(report)
               << ". Clients are served all the time, and no node restarts.\n\n";
  show_steps(terminal, from, target);
  terminal.out << "\nAfterwards:\n\n";
  if (target == SecurityStep::closed) {
    terminal.out
        << "  - Programs need a token to use keys, sessions and locks, and to register "
           "services.\n"
        << (closing.hides_services
                ? "  - Nodes and services are found only with a token, and DNS answers "
                  "nothing without one.\n"
                : "  - Nodes and services are found without one, over DNS too "
                  "(-hide-services ends that).\n")
        << "  - Agents go on keeping the services up to date that they have now. Each may write "
           "those\n    names on any node: check them with `conclave catalog services -node "
           "NAME`.\n"
           "  - /metrics needs a token with `agent_prefix \"\" { policy = \"read\" }`.\n";
  }
  terminal.out << "  - New hosts need a join token: conclave cluster join-token\n"
                  "  - HTTP on port 8500 stays as it is, for who reaches it now.\n"
                  "\nTo go back, at any time: conclave cluster open\n";
  std::vector<std::string> trusted;
  for (const api::NodeSecurityReport& node : report.nodes) {
    if (node.status == "alive") trusted.push_back(node.name);
  }
  terminal.out << "\nThese nodes will be trusted: " << in_words(trusted, trusted.size()) << "\n";
  show_missing(terminal, report);
}

int close_cluster(Terminal& terminal, const AgentClient& operator_client, SecurityStep step,
                  const Closing& closing) {
  const Journey& journey = closing.journey;
  std::optional<AgentClient> manager;
  const auto client = [&]() -> const AgentClient& { return manager ? *manager : operator_client; };
  while (step < journey.target) {
    const SecurityStep next = after(step);
    if (next == SecurityStep::closed) {
      const auto found = bootstrap(operator_client, closing.sink);
      if (!found) return stop_at(terminal, step, found.error());
      manager.emplace(*found);
      if (!closing.hides_services) {
        const auto shown = show_services_to_all(client());
        if (!shown) return stop_at(terminal, step, shown.error());
      }
      if (journey.asks &&
          !is_agreed(terminal,
                     "Now requests without a token will be refused. To give tokens to "
                     "programs first,\nstop here and run this again later.")) {
        terminal.out << "Stopped before the last step. Everything is allowed still.\n";
        return exit_ok;
      }
    }
    terminal.out << fmt::format("{:>9}  {} ... ", api::step_text(next), text_of(next).closing)
                 << std::flush;
    if (const auto done = take_step(client(), next, journey.patience); !done) {
      return stop_at(terminal, next, done.error());
    }
    terminal.out << "done\n";
    step = next;
  }
  if (step == SecurityStep::known) {
    // Stopped here on purpose: tokens can be made now.
    const auto found = bootstrap(operator_client, closing.sink);
    if (!found) return stop_at(terminal, step, found.error());
  }
  terminal.out
      << (step == SecurityStep::closed
              ? "\nThe cluster is closed. Tokens for programs: conclave acl token create -h\n"
              : "\nDone. Run this again to go on.\n");
  return exit_ok;
}

}  // namespace

int run_cluster_secure(Terminal& terminal, const Arguments& arguments) {
  std::vector<FlagSpec> flags = journey_flags("closed");
  flags.push_back({"hide-services", true, "nodes and services are found only with a token"});
  flags.push_back(
      {"token-sink-file", false, "file for the secret of the first token, instead of showing it"});
  auto command = begin_client_command(terminal, secure_usage, std::move(flags), arguments);
  if (command.exit_code) return *command.exit_code;
  const auto journey = read_journey(*command.flags, SecurityStep::closed);
  if (!journey) return complain(terminal, journey.error().message);
  const Closing closing{.journey = *journey,
                        .sink = {terminal, command.flags->value("token-sink-file").value_or("")},
                        .hides_services = command.flags->is_on("hide-services")};
  const auto report = read_security_report(*command.client);
  const auto step = report ? step_of(*report) : std::unexpected(report.error());
  if (!step) return complain(terminal, printable(step.error().message));
  if (*step >= journey->target) {
    terminal.out << fmt::format("The cluster has taken the step '{}': there is nothing to do.\n",
                                api::step_text(*step));
    return exit_ok;
  }
  show_plan(terminal, *report, *step, closing);
  if (journey->is_dry) return exit_ok;
  terminal.out << "\n";
  if (journey->asks && !is_agreed(terminal, "Begin?")) {
    terminal.out << "Nothing was changed.\n";
    return exit_failed;
  }
  if (const auto writable = closing.sink.prepare(); !writable) {
    return complain(terminal, printable(writable.error().message));
  }
  // A node may still be about to take the present step.
  if (*step != SecurityStep::open) {
    const auto settled = take_step(*command.client, *step, journey->patience);
    if (!settled) return stop_at(terminal, *step, settled.error());
  }
  return close_cluster(terminal, *command.client, *step, closing);
}

int run_cluster_open(Terminal& terminal, const Arguments& arguments) {
  auto command = begin_client_command(terminal, open_usage, journey_flags("open"), arguments);
  if (command.exit_code) return *command.exit_code;
  const auto journey = read_journey(*command.flags, SecurityStep::open);
  if (!journey) return complain(terminal, journey.error().message);
  const auto report = read_security_report(*command.client);
  const auto step = report ? step_of(*report) : std::unexpected(report.error());
  if (!step) return complain(terminal, printable(step.error().message));
  if (*step <= journey->target) {
    terminal.out << fmt::format("The cluster is at the step '{}': there is nothing to do.\n",
                                api::step_text(*step));
    return exit_ok;
  }
  terminal.out << "This opens the cluster of " << describe_members(*report)
               << ". Clients are served all the time, and no node restarts.\n\n";
  show_steps(terminal, *step, journey->target);
  terminal.out << "\nTokens and policies are kept. To close it again: conclave cluster secure\n";
  show_missing(terminal, *report);
  if (journey->is_dry) return exit_ok;
  terminal.out << "\n";
  if (journey->asks && !is_agreed(terminal, "Begin?")) {
    terminal.out << "Nothing was changed.\n";
    return exit_failed;
  }
  // Only who may change access control may go on, and closing may have stopped before there was a
  // token.
  const auto manager = *step >= SecurityStep::known ? bootstrap(*command.client, {terminal, ""})
                                                    : Result<AgentClient>(*command.client);
  if (!manager) return stop_at(terminal, *step, manager.error());
  for (SecurityStep at = *step; at > journey->target; at = before(at)) {
    terminal.out << text_of(at).opening << " ... " << std::flush;
    if (const auto done = take_step(*manager, before(at), journey->patience); !done) {
      return stop_at(terminal, before(at), done.error());
    }
    terminal.out << "done\n";
  }
  if (journey->target == SecurityStep::open) terminal.out << "\nThe cluster is open.\n";
  return exit_ok;
}

}  // namespace conclave::cli
