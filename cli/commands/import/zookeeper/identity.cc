// `conclave zookeeper identity`

#include <fmt/format.h>
#include <ostream>

#include "api/codec/writer.h"
#include "api/zookeeper/reports.h"
#include "base/core/printable.h"
#include "cli/commands/client_flags.h"
#include "cli/commands/columns.h"
#include "cli/commands/commands.h"
#include "cli/commands/data_argument.h"

namespace conclave::cli {
namespace {

constexpr std::string_view identity_set_usage =
    R"(Usage: conclave zookeeper identity set [flags] NAME

  Creates or replaces an identity that ZooKeeper clients can prove. NAME is sasl:USER or
  digest:USER, which need a password, or x509:SUBJECT or ip:NETWORK. With access control, a client
  that proves it gets the permissions of the token that -accessor-id names.

      $ conclave zookeeper identity set -password-file kafka.password sasl:kafka
      $ conclave zookeeper identity set -accessor-id "$ACCESSOR" ip:10.1.0.0/16)";

constexpr std::string_view identity_list_usage = R"(Usage: conclave zookeeper identity list [flags]

  Lists the identities of ZooKeeper clients with their tokens, and says why one does not work.

      $ conclave zookeeper identity list)";

constexpr std::string_view identity_delete_usage =
    R"(Usage: conclave zookeeper identity delete [flags] NAME

  Deletes an identity of ZooKeeper clients. Its token stays.

      $ conclave zookeeper identity delete sasl:kafka)";

constexpr std::string_view identity_name_expected =
    "Expected flags, then one name: sasl:USER, digest:USER, x509:SUBJECT or ip:NETWORK";

/// Spaces may be part of a password, so only the final line end is removed.
Result<std::string> read_identity_password(const std::string& file, Terminal& terminal) {
  CONCLAVE_TRY_ASSIGN(std::string password, read_file_or_input(file, terminal));
  if (password.ends_with('\n'))
    password.resize(password.size() - (password.ends_with("\r\n") ? 2 : 1));
  if (password.empty()) return refuse("the password is empty");
  return password;
}

}  // namespace

int run_zookeeper_identity_set(Terminal& terminal, const Arguments& arguments) {
  auto command = begin_client_command(
      terminal, identity_set_usage,
      {{"password-file", false, "file with the password, or - for standard input"},
       {"accessor-id", false, "accessor ID of the token whose permissions the identity gets"}},
      arguments);
  if (command.exit_code) return *command.exit_code;
  const ParsedFlags& flags = *command.flags;
  if (flags.positionals().size() != 1) return complain(terminal, identity_name_expected);
  const std::string& name = flags.positionals().front();
  api::zookeeper::IdentityRequest request{.accessor_id = flags.value("accessor-id").value_or("")};
  if (const auto file = flags.value("password-file")) {
    const auto password = read_identity_password(*file, terminal);
    if (!password) return complain_of_error(terminal, password.error().message);
    request.password = *password;
  } else if (name.starts_with("sasl:") || name.starts_with("digest:")) {
    return complain_of_error(terminal, name + " needs -password-file");
  }
  const auto done = command.client->expect_ok("PUT", "/v1/zookeeper/identity", {{"name", name}},
                                              api::to_json(request));
  if (!done) return complain_of_error(terminal, done.error().message);
  terminal.out << fmt::format("Set the identity {}.\n", printable(name));
  return exit_ok;
}

int run_zookeeper_identity_list(Terminal& terminal, const Arguments& arguments) {
  auto command = begin_client_command(terminal, identity_list_usage, {}, arguments);
  if (command.exit_code) return *command.exit_code;
  if (const auto alone = refuse_arguments(*command.flags); !alone)
    return complain(terminal, alone.error().message);
  const auto identities =
      command.client->get<std::vector<api::zookeeper::IdentityReport>>("/v1/zookeeper/identities");
  if (!identities) return complain_of_error(terminal, identities.error().message);
  if (identities->empty()) {
    terminal.out << "There are no identities.\n";
    return exit_ok;
  }
  std::vector<std::vector<std::string>> rows{{"Name", "AccessorID", "Status"}};
  for (const auto& [name, accessor_id, problem] : *identities)
    rows.push_back(
        {name, accessor_id.empty() ? "-" : accessor_id, problem.empty() ? "ok" : problem});
  terminal.out << align_columns(std::move(rows));
  return exit_ok;
}

int run_zookeeper_identity_delete(Terminal& terminal, const Arguments& arguments) {
  auto command = begin_client_command(terminal, identity_delete_usage, {}, arguments);
  if (command.exit_code) return *command.exit_code;
  if (command.flags->positionals().size() != 1) return complain(terminal, identity_name_expected);
  const std::string& name = command.flags->positionals().front();
  const auto done = command.client->expect_ok("DELETE", "/v1/zookeeper/identity", {{"name", name}});
  if (!done) return complain_of_error(terminal, done.error().message);
  terminal.out << fmt::format("Deleted the identity {}.\n", printable(name));
  return exit_ok;
}

}  // namespace conclave::cli
