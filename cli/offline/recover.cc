#include <fmt/format.h>

#include <istream>
#include <ostream>
#include <string>

#include "cli/commands/flags.h"
#include "cli/commands/progress.h"
#include "cli/offline/commands.h"
#include "cli/offline/rebuild.h"

namespace conclave::cli {
namespace {

constexpr std::string_view recover_usage = "Usage: conclave operator recover -data-dir DIR [-yes]";
constexpr std::string_view confirmation = "recover";

std::string line(std::string_view label, const std::string& text) {
  return fmt::format("{:<16}{}\n", label, text);
}

void print_members(std::ostream& out, const Survivor::Findings& found) {
  for (const raft::Server& server : found.configuration.servers) {
    const bool self = server.id.value == found.node_id;
    out << line("Member", fmt::format("{} ({}){}{}", server.id.value, server.address,
                                      server.suffrage == raft::Suffrage::voter ? "" : ", non-voter",
                                      self ? ", this server" : ", will be refused from now on"));
  }
}

void print_findings(std::ostream& out, const std::string& data_dir,
                    const Survivor::Findings& found) {
  out << line("Data directory", data_dir) << line("Node", found.node_id)
      << line("Recovery epoch",
              fmt::format("{}, will be {}", found.recovery_epoch, found.recovery_epoch + 1))
      << line("State", fmt::format("applied up to entry {}", found.state_index.value))
      << line("Log",
              fmt::format("up to entry {} of term {}, known to be committed up to {}",
                          found.last_index.value, found.last_term.value, found.commit_index.value));
  print_members(out, found);
  out << "\nWrites that the other servers acknowledged but this server never received will be "
         "lost.\n";
  if (found.last_index > found.commit_index) {
    out << fmt::format("Entries {} to {} may never have been committed; they are kept.\n",
                       found.commit_index.value + 1, found.last_index.value);
  }
  if (found.damage)
    out << "The log is damaged; the remaining entries are ignored: " << *found.damage << "\n";
  if (found.left_out) out << "The log entries are ignored: " << *found.left_out << ".\n";
  out << "The current data is kept as a backup. Do not copy this server's data to the others: let "
         "them\n"
         "join again with empty data directories.\n";
}

bool is_confirmed(Terminal& terminal) {
  terminal.out << fmt::format("\nType \"{}\" to continue: ", confirmation) << std::flush;
  std::string answer;
  std::getline(terminal.in, answer);
  return answer == confirmation;
}

int failed(Terminal& terminal, const Error& error) {
  terminal.err << "Error recovering: " << error.message << "\n";
  return exit_failed;
}

}  // namespace

int run_operator_recover(Terminal& terminal, const Arguments& arguments) {
  const std::vector<FlagSpec> specs = {
      {"data-dir", false, "data directory of the surviving server, which must be stopped"},
      {"yes", true, "do not ask for confirmation"}};
  auto flags = parse_flags(specs, arguments);
  if (!flags) {
    terminal.err << flags.error().message << "\n" << recover_usage << "\n";
    return exit_failed;
  }
  if (flags->help()) {
    terminal.out << recover_usage << "\n\n" << describe_flags(specs);
    return exit_ok;
  }
  const std::string data_dir = flags->value("data-dir").value_or("");
  if (data_dir.empty() || !flags->positionals().empty()) {
    terminal.err << recover_usage << "\n";
    return exit_failed;
  }
  auto survivor = Survivor::open(data_dir);
  if (!survivor) return failed(terminal, survivor.error());
  const Survivor::Findings& found = (*survivor)->findings();
  if (found.is_interrupted) {
    terminal.out
        << "An earlier recovery was interrupted before its last step; it is completed now.\n";
  } else {
    print_findings(terminal.out, data_dir, found);
    if (!flags->is_on("yes") && !is_confirmed(terminal)) {
      terminal.err << "Nothing was changed.\n";
      return exit_failed;
    }
  }
  Result<void> built;
  if (!found.is_interrupted) {
    Progress progress(terminal.err, "Recovering");
    built = (*survivor)->build(progress);
  }
  if (!built) return failed(terminal, built.error());
  const auto aside = (*survivor)->put_in_place();
  if (!aside) return failed(terminal, aside.error());
  terminal.out << "\nRecovered. Start this server: it now forms a single-server cluster that the "
                  "others can join.\n";
  if (!aside->empty()) terminal.out << "The previous data is in " << *aside << "\n";
  return exit_ok;
}

}  // namespace conclave::cli
