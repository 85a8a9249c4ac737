#include <fmt/format.h>

#include "cli/commands/command.h"
#include "cli/commands/data_argument.h"

namespace conclave::cli {
namespace {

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

Result<int> run_kv_delete(const Invocation& call) {
  const ParsedFlags& flags = call.flags;
  const bool recurse = flags.is_on("recurse");
  const std::string key = key_argument(call);
  if (key.empty() && !recurse) return refuse("Missing KEY argument");
  const std::string_view wrong = contradiction(flags);
  if (!wrong.empty()) return refuse(std::string(wrong));

  std::vector<AgentClient::Query> query;
  if (recurse) query.push_back({.name = "recurse", .value = "", .bare = true});
  if (flags.is_on("cas")) query.push_back({"cas", *flags.value("modify-index")});
  auto body = call.client().expect_ok("DELETE", "/v1/kv/" + escape_path(key), std::move(query));
  if (!body) return fail(fmt::format("Did not delete key {}", key), body.error());
  if (flags.is_on("cas") && !body->contains("true")) {
    return refuse(fmt::format("Did not delete key {}: CAS failed", key));
  }
  call.out << (recurse ? "Success! Deleted keys with prefix: " : "Success! Deleted key: ") << key
           << "\n";
  return exit_ok;
}

const DeclaredCommand kv_delete_command({
    .name = "kv delete",
    .summary = "Delete a key, or all keys under a prefix",
    .synopsis = "[flags] KEY or PREFIX",
    .help = R"(
  Deletes a key, or with -recurse every key that begins with PREFIX. Deleting a key that does not
  exist is not an error.

      $ conclave kv delete web/limit
      $ conclave kv delete -recurse web/)",
    .flags = {{"cas", true, "delete only if the key's ModifyIndex equals -modify-index"},
              {"modify-index", false, "the expected ModifyIndex; for -cas"},
              {"recurse", true, "delete all keys under the prefix"}},
    .arguments = {1, 1, "Error! Missing KEY argument",
                  "Error! Too many arguments (expected 1, got {count})"},
    .error_prefix = "Error! ",
    .run = run_kv_delete,
});

}  // namespace
}  // namespace conclave::cli
