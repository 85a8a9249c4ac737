#include <fmt/format.h>

#include <algorithm>
#include <ostream>

#include "api/codec/encoding.h"
#include "api/codec/writer.h"
#include "base/core/printable.h"
#include "base/core/text.h"
#include "cli/commands/acl/acl_objects.h"
#include "cli/commands/commands.h"
#include "cli/commands/data_argument.h"

namespace conclave::cli {
namespace {

constexpr std::string_view bootstrap_usage = R"(Usage: conclave acl bootstrap [flags] [FILE]

  Creates the initial management token, which has all permissions. Its secret is shown only once, so
  store it safely. Bootstrapping works only once. If you lose the secret, run this again: the error
  contains a reset index. Write that index to the file acl-bootstrap-reset in the leader's data
  directory and retry.

  To choose the secret, put a UUID in FILE, or pass - to read it from standard input.

      $ conclave acl bootstrap)";

constexpr std::string_view set_agent_token_usage =
    R"(Usage: conclave acl set-agent-token [flags] TYPE TOKEN

  Sets a token that the agent uses for its own requests. The token survives a restart only with
  acl.enable_token_persistence. TOKEN is the secret, @file, or - for standard input. An empty TOKEN
  clears it.

    default                   for requests without a token and DNS; fallback for other types
    agent                     for registering the agent's node and keeping it up to date
    recovery                  for this agent's own endpoints while no server is reachable
    config_file_registration  for the services in its configuration
    replication               for copying ACL objects from the primary datacenter

      $ conclave acl set-agent-token agent c4d0f8df-3aba-4ab6-a7a0-35b760dc29a1)";

/// Maps token types on the command line to their names in URL paths.
constexpr std::pair<std::string_view, std::string_view> agent_tokens[] = {
    {"default", "default"},         {"agent", "agent"},
    {"recovery", "agent_recovery"}, {"config_file_registration", "config_file_registration"},
    {"replication", "replication"},
};

/// Returns the request body; "" asks for a random secret.
Result<std::string> bootstrap_body(const ParsedFlags& flags, Terminal& terminal) {
  const auto& words = flags.positionals();
  if (words.empty()) return "";
  if (words.size() > 1)
    return refuse(fmt::format("Too many arguments (expected 0 or 1, got {})", words.size()));
  CONCLAVE_TRY_ASSIGN(const std::string content, read_file_or_input(words.front(), terminal));
  const std::string_view secret = trim_spaces(api::without_byte_order_mark(content));
  if (secret.empty()) return refuse("No secret found in " + words.front());
  std::string body;
  api::JsonObject(body).add("BootstrapSecret", secret).end();
  return body;
}

}  // namespace

int run_acl_bootstrap(Terminal& terminal, const Arguments& arguments) {
  auto command = begin_client_command(terminal, bootstrap_usage,
                                      {{"format", false, "pretty or json [pretty]"}}, arguments);
  if (command.exit_code) return *command.exit_code;
  const auto format = read_acl_format(*command.flags);
  if (!format) return complain(terminal, printable(format.error().message));
  const auto body = bootstrap_body(*command.flags, terminal);
  if (!body) return complain(terminal, printable(body.error().message));
  const auto answer = command.client->expect_ok("PUT", "/v1/acl/bootstrap", {}, *body);
  const auto token = answer ? decode_answer<api::JsonValue>(*answer)
                            : Result<api::JsonValue>(std::unexpected(answer.error()));
  if (!token) {
    return complain(terminal, "Failed ACL bootstrapping: " + printable(token.error().message));
  }
  terminal.out << show_acl_object(acl_objects(AclKind::token), *token, *format);
  return exit_ok;
}

int run_acl_set_agent_token(Terminal& terminal, const Arguments& arguments) {
  auto command = begin_client_command(terminal, set_agent_token_usage, {}, arguments);
  if (command.exit_code) return *command.exit_code;
  const auto& words = command.flags->positionals();
  if (words.empty()) return complain_of_error(terminal, "Missing TYPE and TOKEN arguments");
  if (words.size() == 1) return complain_of_error(terminal, "Missing TOKEN argument");
  if (words.size() > 2) {
    return complain_of_error(terminal,
                             fmt::format("Too many arguments: expected 2 got {}", words.size()));
  }
  const auto kind = std::ranges::find(agent_tokens, words[0],
                                      &std::pair<std::string_view, std::string_view>::first);
  if (kind == std::end(agent_tokens)) return complain(terminal, "Unknown token type");
  const auto secret = read_data_argument(words[1], terminal);
  if (!secret) return complain_of_error(terminal, secret.error().message);
  std::string body;
  api::JsonObject(body).add("Token", trim_spaces(*secret)).end();
  const auto done = command.client->expect_ok("PUT", "/v1/agent/token/" + std::string(kind->second),
                                              {}, std::move(body));
  if (!done) {
    return complain(terminal, printable(fmt::format("Failed to set ACL token \"{}\": {}", words[0],
                                                    done.error().message)));
  }
  terminal.out << fmt::format("ACL token \"{}\" set successfully\n", words[0]);
  return exit_ok;
}

}  // namespace conclave::cli
