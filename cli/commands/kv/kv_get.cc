#include <fmt/format.h>

#include <ostream>

#include "api/model/kv.h"
#include "base/core/printable.h"
#include "base/core/text.h"
#include "cli/commands/client_flags.h"
#include "cli/commands/commands.h"

namespace conclave::cli {
namespace {

constexpr std::string_view kv_get_usage = R"(Usage: conclave kv get [flags] [KEY or PREFIX]

  Prints the value of a key. With -recurse it prints all pairs below a prefix as `key:value`, one
  per line; with -keys only their names, cut after the next separator like a directory listing.

      $ conclave kv get app/limit
      $ conclave kv get -detailed app/limit
      $ conclave kv get -at=-10m app/limit
      $ conclave kv get -keys app/)";

std::string shown_value(const api::KvEntry& entry, bool base64) {
  return base64 ? encode_base64(entry.value.data) : entry.value.data;
}

/// The output of -detailed: labels 17 columns wide.
void print_detailed(std::ostream& out, const api::KvEntry& entry, bool base64) {
  const std::string session = entry.session.empty() ? "-" : entry.session;
  out << fmt::format("{:<17}{}\n", "CreateIndex", entry.create_index)
      << fmt::format("{:<17}{}\n", "Flags", entry.flags)
      << fmt::format("{:<17}{}\n", "Key", printable(entry.key))
      << fmt::format("{:<17}{}\n", "LockIndex", entry.lock_index)
      << fmt::format("{:<17}{}\n", "ModifyIndex", entry.modify_index)
      << fmt::format("{:<17}{}\n", "Session", session)
      << fmt::format("{:<17}{}\n", "Value", shown_value(entry, base64));
}

int failed(Terminal& terminal, const Error& error) {
  terminal.err << "Error querying Consul agent: " << error.message << "\n";
  return exit_failed;
}

/// The body of a GET, nullopt for a 404.
Result<std::optional<std::string>> fetch(const AgentClient& client, const ParsedFlags& flags,
                                         const std::string& key,
                                         std::vector<AgentClient::Query> query) {
  if (const auto at = flags.value("at")) query.push_back({"at", *at});
  auto response = client.call("GET", "/v1/kv/" + escape_path(key), std::move(query));
  if (!response) return std::unexpected(response.error());
  if (response->status == 404) return std::nullopt;
  if (response->status != 200) return std::unexpected(unexpected_response(*response));
  return std::move(response->body);
}

int print_keys(Terminal& terminal, const AgentClient& client, const ParsedFlags& flags,
               const std::string& key) {
  const std::string separator = flags.value("separator").value_or("/");
  auto body = fetch(client, flags, key,
                    {{.name = "keys", .value = "", .bare = true}, {"separator", separator}});
  if (!body) return failed(terminal, body.error());
  if (!*body) return exit_ok;
  auto keys = decode_answer<std::vector<std::string>>(**body);
  if (!keys) return failed(terminal, keys.error());
  for (const std::string& one : *keys) terminal.out << printable(one) << "\n";
  return exit_ok;
}

int print_tree(Terminal& terminal, const AgentClient& client, const ParsedFlags& flags,
               const std::string& key) {
  auto body = fetch(client, flags, key, {{.name = "recurse", .value = "", .bare = true}});
  if (!body) return failed(terminal, body.error());
  if (!*body) return exit_ok;
  auto entries = decode_answer<std::vector<api::KvEntry>>(**body);
  if (!entries) return failed(terminal, entries.error());
  const bool base64 = flags.is_on("base64");
  bool first = true;
  for (const api::KvEntry& entry : *entries) {
    if (flags.is_on("detailed")) {
      if (!first) terminal.out << "\n";
      print_detailed(terminal.out, entry, base64);
    } else {
      terminal.out << printable(entry.key) << ":" << shown_value(entry, base64) << "\n";
    }
    first = false;
  }
  return exit_ok;
}

int print_one(Terminal& terminal, const AgentClient& client, const ParsedFlags& flags,
              const std::string& key) {
  auto body = fetch(client, flags, key, {});
  if (!body) return failed(terminal, body.error());
  std::vector<api::KvEntry> entries;
  if (*body) {
    auto decoded = decode_answer<std::vector<api::KvEntry>>(**body);
    if (!decoded) return failed(terminal, decoded.error());
    entries = std::move(*decoded);
  }
  if (entries.empty()) {
    terminal.err << "Error! No key exists at: " << key << "\n";
    return exit_failed;
  }
  if (flags.is_on("detailed")) {
    print_detailed(terminal.out, entries.front(), flags.is_on("base64"));
  } else {
    terminal.out << shown_value(entries.front(), flags.is_on("base64")) << "\n";
  }
  return exit_ok;
}

}  // namespace

int run_kv_get(Terminal& terminal, const Arguments& arguments) {
  auto command = begin_client_command(
      terminal, kv_get_usage,
      {{"at", false, "read as of an earlier revision, time, or relative time such as -10m"},
       {"base64", true, "print values in base64"},
       {"detailed", true, "also print the key's metadata"},
       {"keys", true, "list only the key names under a prefix"},
       {"recurse", true, "list all keys and values under a prefix"},
       {"separator", false, "with -keys, list key names only up to this separator [/]"}},
      arguments);
  if (command.exit_code) return *command.exit_code;
  const auto& words = command.flags->positionals();
  if (words.size() > 1) {
    terminal.err << fmt::format("Error! Too many arguments (expected 1, got {})\n", words.size());
    return exit_failed;
  }
  std::string key = words.empty() ? "" : words.front();
  if (key.starts_with('/')) key.erase(0, 1);
  const bool keys = command.flags->is_on("keys");
  const bool recurse = command.flags->is_on("recurse");
  if (key.empty() && !keys && !recurse) {
    terminal.err << "Error! Missing KEY argument\n";
    return exit_failed;
  }
  if (keys) return print_keys(terminal, *command.client, *command.flags, key);
  if (recurse) return print_tree(terminal, *command.client, *command.flags, key);
  return print_one(terminal, *command.client, *command.flags, key);
}

}  // namespace conclave::cli
