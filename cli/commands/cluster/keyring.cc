#include <fmt/format.h>

#include <chrono>

#include "api/codec/writer.h"
#include "api/model/operator.h"
#include "base/core/printable.h"
#include "cli/commands/columns.h"
#include "cli/commands/command.h"
#include "cli/commands/polling.h"

namespace conclave::cli {
namespace {

/// An action that changes the keys.
struct Change {
  const char* flag;
  const char* method;
  const char* doing;
};
constexpr Change changes[] = {
    {"install", "POST", "Installing new gossip encryption key..."},
    {"use", "PUT", "Changing primary gossip encryption key..."},
    {"remove", "DELETE", "Removing gossip encryption key..."},
};

void print(std::ostream& out, const api::Keyring& ring, bool primary) {
  out << "\n" << (ring.wan ? "WAN" : ring.datacenter + " (LAN)") << ":\n";
  for (const auto& [node, message] : ring.messages)
    out << "  ===> " << printable(node) << ": " << printable(message) << "\n";
  for (const auto& [key, count] : primary ? ring.primary_keys : ring.keys) {
    out << fmt::format("  {} [{}/{}]\n", key, count, ring.num_nodes);
  }
}

/// Agents learn a new key with the renewals of their leases, so a removal may have to wait for
/// them.
Result<std::string> send_change(const AgentClient& client, const Change& change,
                                const std::string& key,
                                const std::vector<AgentClient::Query>& scope) {
  const std::string body = api::to_json(api::KeyringKey{key});
  return poll_while(
      {.pause = std::chrono::seconds(1), .attempts_max = 45},
      [&] { return client.expect_ok(change.method, "/v1/operator/keyring", scope, body); },
      [](const auto& done) { return !done && done.error().reason == Reason::key_not_distributed; });
}

Result<int> list_keys(Terminal& terminal, const AgentClient& client, bool primary,
                      const std::vector<AgentClient::Query>& scope) {
  terminal.out << (primary ? "==> Gathering installed primary encryption keys...\n"
                           : "==> Gathering installed encryption keys...\n");
  const auto rings = client.get<std::vector<api::Keyring>>("/v1/operator/keyring", scope);
  if (!rings) return fail("error", rings.error());
  for (const api::Keyring& ring : *rings) print(terminal.out, ring, primary);
  return exit_ok;
}

Result<int> run_keyring(const Invocation& call) {
  std::vector<AgentClient::Query> scope;
  if (call.flags.is_on("local-only")) scope.push_back({"local-only", "true"});
  int actions = 0;
  for (const char* flag : {"list", "list-primary"}) actions += call.flags.is_on(flag);
  for (const Change& change : changes) actions += call.flags.value(change.flag).has_value();
  if (actions > 1) return refuse("Only a single action is allowed");
  if (actions == 0)
    return refuse("Exactly one of -list, -list-primary, -install, -use and -remove is required");
  for (const Change& change : changes) {
    const auto key = call.flags.value(change.flag);
    if (!key) continue;
    call.out << "==> " << change.doing << "\n";
    CONCLAVE_TRY(in_context("error", send_change(call.client(), change, *key, scope)));
    return exit_ok;
  }
  return list_keys(call.terminal, call.client(), call.flags.is_on("list-primary"), scope);
}

const DeclaredCommand keyring_command({
    .name = "keyring",
    .summary = "Show and change the cluster's encryption keys",
    .help = R"(
  Lists and changes the keys that encrypt traffic between the members, while they run. All
  installed keys are accepted; the primary key is used for sending. To replace it, install a new
  key, make it primary with -use, and remove the old one.

      $ conclave keyring -install=$(conclave keygen)
      $ conclave keyring -use=pUqJrVyVRj5jsiYEkM/tFQ==
      $ conclave keyring -remove=d8wu8CSUrqgtjVsvcBPmhQ==
      $ conclave keyring -list)",
    .flags = {{"list", true, "list all keys and how many servers have each"},
              {"list-primary", true, "list the primary keys"},
              {"install", false, "install a key: 16, 24 or 32 bytes in base64"},
              {"use", false, "make an installed key the primary one"},
              {"remove", false, "remove an installed key"},
              {"local-only", true, "only this datacenter, not those that share its keys"},
              {"relay-factor", false, "accepted without effect: servers are queried directly"}},
    .arguments = any_arguments,
    .run = run_keyring,
});

}  // namespace
}  // namespace conclave::cli
