#include <fmt/format.h>

#include <ostream>

#include "base/core/printable.h"
#include "cli/commands/client_flags.h"
#include "cli/commands/commands.h"

namespace conclave::cli {
namespace {

constexpr std::string_view kv_delete_usage = R"(Usage: conclave kv delete [flags] KEY or PREFIX

  Deletes a key, or with -recurse every key that begins with PREFIX. Deleting a key that does not
  exist is not an error.

      $ conclave kv delete app/limit
      $ conclave kv delete -recurse app/)";

/// What is wrong with the flags, "" when nothing is.
std::string_view contradiction(const ParsedFlags& flags) {
  const bool cas = flags.is_on("cas");
  const auto index = flags.value("modify-index");
  if (cas && flags.is_on("recurse")) return "Cannot specify both -cas and -recurse!";
  if (cas && index.value_or("0") == "0")
    return "Must specify a -modify-index greater than 0 with -cas!";
  if (!cas && index.value_or("0") != "0") return "Cannot specify -modify-index without -cas!";
  return "";
}

}  // namespace

int run_kv_delete(Terminal& terminal, const Arguments& arguments) {
  auto command = begin_client_command(
      terminal, kv_delete_usage,
      {{"cas", true, "delete only if the key's ModifyIndex equals -modify-index"},
       {"modify-index", false, "the expected ModifyIndex; for -cas"},
       {"recurse", true, "delete all keys under the prefix"}},
      arguments);
  if (command.exit_code) return *command.exit_code;
  const ParsedFlags& flags = *command.flags;
  const auto& words = flags.positionals();
  const bool recurse = flags.is_on("recurse");
  if (words.empty()) return complain_of_error(terminal, "Missing KEY argument");
  if (words.size() > 1) {
    return complain_of_error(terminal,
                             fmt::format("Too many arguments (expected 1, got {})", words.size()));
  }
  std::string key = words.front();
  if (key.starts_with('/')) key.erase(0, 1);
  if (key.empty() && !recurse) return complain_of_error(terminal, "Missing KEY argument");
  const std::string_view wrong = contradiction(flags);
  if (!wrong.empty()) return complain_of_error(terminal, wrong);

  std::vector<AgentClient::Query> query;
  if (recurse) query.push_back({.name = "recurse", .value = "", .bare = true});
  if (flags.is_on("cas")) query.push_back({"cas", *flags.value("modify-index")});
  auto body = command.client->expect_ok("DELETE", "/v1/kv/" + escape_path(key), std::move(query));
  if (!body) {
    return complain_of_error(terminal,
                             fmt::format("Did not delete key {}: {}", key, body.error().message));
  }
  if (flags.is_on("cas") && !body->contains("true")) {
    return complain_of_error(terminal, fmt::format("Did not delete key {}: CAS failed", key));
  }
  terminal.out << (recurse ? "Success! Deleted keys with prefix: " : "Success! Deleted key: ")
               << key << "\n";
  return exit_ok;
}

}  // namespace conclave::cli
