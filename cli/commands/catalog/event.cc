#include <re2/re2.h>

#include <ostream>

#include "api/model/event.h"
#include "cli/commands/client_flags.h"
#include "cli/commands/commands.h"

namespace conclave::cli {
namespace {

constexpr std::string_view event_usage = R"(Usage: conclave event -name=NAME [flags] [PAYLOAD]

  Fires a user event: a name and a small payload for all event watchers (`conclave watch
  -type=event`). The cluster keeps the last 256. With -node, -service and -tag only matching agents
  see it. An event is limited to 512 bytes in all: store larger data in a key.

      $ conclave event -name=deploy 2.4.1
      $ conclave event -name=restart -service=web -tag=canary)";

/// What is missing or is not a regular expression; "" when all is well.
std::string trouble(const ParsedFlags& flags) {
  if (flags.value("name").value_or("").empty()) return "Event name must be specified";
  for (const char* name : {"node", "service", "tag"}) {
    const RE2 pattern(flags.value(name).value_or(""), RE2::Quiet);
    if (!pattern.ok()) {
      return "Failed to compile " + std::string(name) + " filter regexp: " + pattern.error();
    }
  }
  const bool tag = !flags.value("tag").value_or("").empty();
  if (tag && flags.value("service").value_or("").empty()) {
    return "Cannot provide tag filter without service filter.";
  }
  if (flags.positionals().size() > 1) return "Too many command line arguments.";
  return "";
}

}  // namespace

int run_event(Terminal& terminal, const Arguments& arguments) {
  auto command = begin_client_command(
      terminal, event_usage,
      {{"name", false, "name of the event"},
       {"node", false, "only for nodes whose name matches this regular expression [all]"},
       {"service", false,
        "only for agents with a service whose name matches this regular expression"},
       {"tag", false,
        "only for services with a tag matching this regular expression; needs -service"}},
      arguments);
  if (command.exit_code) return *command.exit_code;
  const ParsedFlags& flags = *command.flags;
  const std::string wrong = trouble(flags);
  if (!wrong.empty()) return complain(terminal, wrong);
  const auto node = command.client->node_name();
  if (!node) return complain(terminal, "Error querying Consul agent: " + node.error().message);
  std::vector<AgentClient::Query> query;
  for (const char* name : {"node", "service", "tag"}) {
    const std::string expression = flags.value(name).value_or("");
    if (!expression.empty()) query.push_back({name, expression});
  }
  const std::string payload = flags.positionals().empty() ? "" : flags.positionals().front();
  const auto body = command.client->expect_ok(
      "PUT", "/v1/event/fire/" + escape_path(*flags.value("name")), std::move(query), payload);
  const auto event = body ? api::decode_body<api::UserEvent>(*body)
                          : Result<api::UserEvent>(std::unexpected(body.error()));
  if (!event) return complain(terminal, "Error firing event: " + event.error().message);
  terminal.out << "Event ID: " << event->id << "\n";
  return exit_ok;
}

}  // namespace conclave::cli
