#include <fmt/format.h>

#include <chrono>
#include <ostream>
#include <thread>

#include "api/codec/writer.h"
#include "api/model/operator.h"
#include "base/core/printable.h"
#include "cli/commands/client_flags.h"
#include "cli/commands/columns.h"
#include "cli/commands/commands.h"

namespace conclave::cli {
namespace {

constexpr std::string_view keyring_usage = R"(Usage: conclave keyring [flags]

  Lists and changes the keys that encrypt traffic between the members, while they run. All
  installed keys are accepted; the primary key is used for sending. To replace it, install a new
  key, make it primary with -use, and remove the old one.

      $ conclave keyring -install=$(conclave keygen)
      $ conclave keyring -use=pUqJrVyVRj5jsiYEkM/tFQ==
      $ conclave keyring -remove=d8wu8CSUrqgtjVsvcBPmhQ==
      $ conclave keyring -list)";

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

int keyring_failed(Terminal& terminal, const Error& error) {
  terminal.err << "error: " << error.message << "\n";
  return exit_failed;
}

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
  constexpr int attempts_max = 45;
  for (int attempt = 1;; ++attempt) {
    auto done = client.expect_ok(change.method, "/v1/operator/keyring", scope,
                                 api::to_json(api::KeyringKey{key}));
    if (done || !done.error().message.contains("not all agents have the key") ||
        attempt == attempts_max)
      return done;
    std::this_thread::sleep_for(std::chrono::seconds(1));
  }
}

int list_keys(Terminal& terminal, const AgentClient& client, bool primary,
              const std::vector<AgentClient::Query>& scope) {
  terminal.out << (primary ? "==> Gathering installed primary encryption keys...\n"
                           : "==> Gathering installed encryption keys...\n");
  const auto rings = client.get<std::vector<api::Keyring>>("/v1/operator/keyring", scope);
  if (!rings) return keyring_failed(terminal, rings.error());
  for (const api::Keyring& ring : *rings) print(terminal.out, ring, primary);
  return exit_ok;
}

}  // namespace

int run_keyring(Terminal& terminal, const Arguments& arguments) {
  auto command = begin_client_command(
      terminal, keyring_usage,
      {{"list", true, "list all keys and how many servers have each"},
       {"list-primary", true, "list the primary keys"},
       {"install", false, "install a key: 16, 24 or 32 bytes in base64"},
       {"use", false, "make an installed key the primary one"},
       {"remove", false, "remove an installed key"},
       {"local-only", true, "only this datacenter, not those that share its keys"},
       {"relay-factor", false, "accepted without effect: servers are queried directly"}},
      arguments);
  if (command.exit_code) return *command.exit_code;
  std::vector<AgentClient::Query> scope;
  if (command.flags->is_on("local-only")) scope.push_back({"local-only", "true"});
  int actions = 0;
  for (const char* flag : {"list", "list-primary"}) actions += command.flags->is_on(flag);
  for (const Change& change : changes) actions += command.flags->value(change.flag).has_value();
  if (actions != 1) {
    terminal.err << (actions == 0 ? "Exactly one of -list, -list-primary, -install, -use and "
                                    "-remove is required\n"
                                  : "Only a single action is allowed\n");
    return exit_failed;
  }
  for (const Change& change : changes) {
    const auto key = command.flags->value(change.flag);
    if (!key) continue;
    terminal.out << "==> " << change.doing << "\n";
    const auto done = send_change(*command.client, change, *key, scope);
    return done ? exit_ok : keyring_failed(terminal, done.error());
  }
  return list_keys(terminal, *command.client, command.flags->is_on("list-primary"), scope);
}

}  // namespace conclave::cli
