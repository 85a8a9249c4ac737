#include <re2/re2.h>

#include "api/acl/token_advice.h"
#include "api/model/event.h"
#include "base/core/printable.h"
#include "cli/commands/command.h"

namespace conclave::cli {
namespace {

/// What is wrong with the filters; "" when all is well.
std::string trouble(const ParsedFlags& flags) {
  for (const char* name : {"node", "service", "tag"}) {
    const RE2 pattern(flags.text(name), RE2::Quiet);
    if (!pattern.ok()) {
      return "Failed to compile " + std::string(name) + " filter regexp: " + pattern.error();
    }
  }
  const bool tag = !flags.text("tag").empty();
  if (tag && flags.text("service").empty()) {
    return "Cannot provide tag filter without service filter.";
  }
  return "";
}

Result<int> run_event(const Invocation& call) {
  const std::string wrong = trouble(call.flags);
  if (!wrong.empty()) return refuse(wrong);
  std::vector<AgentClient::Query> query;
  for (const char* name : {"node", "service", "tag"}) {
    const std::string expression = call.flags.text(name);
    if (!expression.empty()) query.push_back({name, expression});
  }
  const std::string payload = call.arguments.empty() ? "" : call.arguments.front();
  // An agent that stands still must not keep a command from cron waiting for ever.
  auto event =
      call.client()
          .with_timeout(std::chrono::minutes(1))
          .ask<api::UserEvent>("PUT", "/v1/event/fire/" + escape_path(*call.flags.value("name")),
                               std::move(query), payload);
  if (!event && lacks_permission(event.error())) {
    // As in Consul, this denial does not name the permission.
    event.error() = with_token_advice(
        event.error(),
        api::permission_advice("event", "write", in_quotes(call.flags.text("name"))));
  }
  if (!event) return fail("Error firing event", event.error());
  call.out << "Event ID: " << event->id << "\n";
  return exit_ok;
}

const DeclaredCommand event_command({
    .name = "event",
    .summary = "Fire a user event",
    .synopsis = "-name=NAME [flags] [PAYLOAD]",
    .help = R"(
  Fires a user event: a name and a small payload for all event watchers (`conclave watch
  -type=event`). The cluster keeps the last 256. With -node, -service and -tag only matching agents
  see it. An event is limited to 512 bytes in all: store larger data in a key.

      $ conclave event -name=deploy 2.4.1  # as root on a server
      $ conclave event -name=restart -service=web -tag=canary  # as root on a server)",
    .flags = {{"name", false, "name of the event", "Event name must be specified"},
              {"node", false, "only for nodes whose name matches this regular expression [all]"},
              {"service", false,
               "only for agents with a service whose name matches this regular expression"},
              {"tag", false,
               "only for services with a tag matching this regular expression; needs -service"}},
    .arguments = between(0, 1, "Too many command line arguments."),
    .run = run_event,
});

}  // namespace
}  // namespace conclave::cli
