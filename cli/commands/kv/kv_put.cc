#include <fmt/format.h>

#include <ostream>

#include "base/core/printable.h"
#include "base/core/text.h"
#include "cli/commands/client_flags.h"
#include "cli/commands/commands.h"
#include "cli/commands/data_argument.h"

namespace conclave::cli {
namespace {

constexpr std::string_view kv_put_usage = R"(Usage: conclave kv put [flags] KEY [DATA | @file | -]

  Writes DATA, the contents of a file, or standard input (-) to KEY. Without DATA the value is
  empty. With -cas it writes only if the key has not changed since it was read; with -acquire and
  -release it acquires and releases the key's lock for a session. With -lock and -fence it writes
  only while that fair lock is held with that fencing token.

      $ conclave kv put app/limit 100
      $ conclave kv put -cas -modify-index=123 app/limit 200
      $ conclave kv put -lock="$CONCLAVE_LOCK" -fence="$CONCLAVE_LOCK_FENCE" app/version 42
      $ pg_dump shop | conclave kv put backup/shop -)";

/// The query for the requested kind of write, and what to print.
struct Write {
  std::vector<AgentClient::Query> query;
  std::string success;
  std::string refusal;
};

Write describe_write(const ParsedFlags& flags, const std::string& key) {
  Write write;
  write.query.push_back({"flags", flags.value("flags").value_or("0")});
  for (const char* name : {"lock", "fence"}) {
    if (const auto value = flags.value(name)) write.query.push_back({name, *value});
  }
  const std::string session = flags.value("session").value_or("");
  if (flags.is_on("cas")) {
    write.query.push_back({"cas", flags.value("modify-index").value_or("0")});
    write.success = "Success! Data written to: " + key;
    write.refusal = "Did not write to " + key + ": CAS failed";
  } else if (flags.is_on("acquire")) {
    write.query.push_back({"acquire", session});
    write.success = "Success! Lock acquired on: " + key;
    write.refusal = "Did not acquire lock";
  } else if (flags.is_on("release")) {
    write.query.push_back({"release", session});
    write.success = "Success! Lock released on: " + key;
    write.refusal = "Did not release lock";
  } else {
    write.success = "Success! Data written to: " + key;
    write.refusal = "Did not write to " + key;
  }
  return write;
}

}  // namespace

int run_kv_put(Terminal& terminal, const Arguments& arguments) {
  auto command = begin_client_command(
      terminal, kv_put_usage,
      {{"acquire", true, "acquire the key's lock for -session"},
       {"base64", true, "decode DATA from base64"},
       {"cas", true, "write only if the key's ModifyIndex equals -modify-index"},
       {"fence", false, "fencing token of the lock named by -lock"},
       {"lock", false, "write only while this fair lock is held with the token given by -fence"},
       {"flags", false, "number to store with the value [0]"},
       {"modify-index", false, "the expected ModifyIndex, 0 if the key must not exist; for -cas"},
       {"release", true, "release the key's lock for -session"},
       {"session", false, "ID of the session for -acquire and -release"}},
      arguments);
  if (command.exit_code) return *command.exit_code;
  const ParsedFlags& flags = *command.flags;
  const auto& words = flags.positionals();
  if (words.empty() || words.front().empty() || words.front() == "/") {
    return complain_of_error(terminal, "Missing KEY argument");
  }
  if (words.size() > 2) {
    return complain_of_error(
        terminal, fmt::format("Too many arguments (expected 1 or 2, got {})", words.size()));
  }
  const bool locking = flags.is_on("acquire") || flags.is_on("release");
  if (locking && flags.value("session").value_or("").empty()) {
    return complain_of_error(terminal, "Missing -session (required with -acquire and -release)");
  }
  std::string key = words.front();
  if (key.starts_with('/')) key.erase(0, 1);
  auto data = read_data_argument(words.size() == 2 ? words[1] : "", terminal);
  if (!data) return complain_of_error(terminal, data.error().message);
  if (flags.is_on("base64")) {
    auto decoded = decode_base64(*data);
    if (!decoded) return complain_of_error(terminal, "Cannot base64 decode data");
    data = std::move(*decoded);
  }
  Write write = describe_write(flags, key);
  auto body = command.client->expect_ok("PUT", "/v1/kv/" + escape_path(key), std::move(write.query),
                                        std::move(*data));
  if (!body) return complain_of_error(terminal, "Failed writing data: " + body.error().message);
  if (!body->contains("true")) return complain_of_error(terminal, write.refusal);
  terminal.out << write.success << "\n";
  return exit_ok;
}

}  // namespace conclave::cli
