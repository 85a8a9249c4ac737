#include <algorithm>

#include "base/core/similar.h"
#include "cli/commands/command.h"
#include "cli/commands/overview.h"

namespace conclave::cli {
namespace {

bool is_help(std::string_view word) {
  return word == "-h" || word == "-help" || word == "--help" || word == "help";
}

bool is_version(std::string_view word) {
  return word == "-v" || word == "-version" || word == "--version";
}

const Command* find_command(std::span<const Command> commands, std::string_view name) {
  const auto at = std::ranges::find(commands, name, &Command::name);
  return at == commands.end() ? nullptr : &*at;
}

/// `There is no command "kv putt". Did you mean "kv put"?` `group` is "kv " or "", `word` what
/// follows it.
void suggest_command(std::ostream& err, std::span<const Command> commands, const std::string& group,
                     const std::string& word) {
  std::vector<std::string_view> known;
  for (const Command& command : commands) {
    if (!command.name.starts_with(group)) continue;
    const std::string_view rest = std::string_view(command.name).substr(group.size());
    known.push_back(rest.substr(0, rest.find(' ')));
  }
  err << "There is no command \"" << group << word << "\".";
  const std::string_view meant = most_similar(word, known);
  if (!meant.empty()) err << " Did you mean \"" << group << meant << "\"?";
  err << "\n\n";
}

}  // namespace

int dispatch(std::span<const Command> commands, std::string_view program, Terminal& terminal,
             const Arguments& arguments) {
  if (arguments.empty()) {
    terminal.err << overview(commands, program, "", terminal.is_screen);
    return exit_usage;
  }
  const std::string& first = arguments.front();
  if (is_help(first) && arguments.size() > 1 && !is_help(arguments[1])) {
    // `--help members` is `members --help`.
    Arguments turned(arguments.begin() + 1, arguments.end());
    turned.emplace_back("-h");
    return dispatch(commands, program, terminal, turned);
  }
  if (is_help(first)) {
    terminal.out << overview(commands, program, "", terminal.is_screen);
    return exit_ok;
  }
  std::string name = is_version(first) ? "version" : first;
  for (std::size_t used = 1;; ++used) {
    if (const Command* command = find_command(commands, name)) {
      const auto rest = arguments.begin() + static_cast<std::ptrdiff_t>(used);
      return run_command(*command, terminal, Arguments(rest, arguments.end()));
    }
    const std::string group = name + " ";
    const bool is_group = std::ranges::any_of(
        commands, [&](const Command& command) { return command.name.starts_with(group); });
    if (!is_group) {
      const std::string above = name.substr(0, name.rfind(' ') + 1);
      suggest_command(terminal.err, commands, above, name.substr(above.size()));
      terminal.err << overview(commands, program, above, terminal.is_screen);
      return above.empty() ? exit_usage : exit_failed;
    }
    const bool asks_help = used < arguments.size() && is_help(arguments[used]);
    if (used == arguments.size() || asks_help) {
      (asks_help ? terminal.out : terminal.err)
          << overview(commands, program, group, terminal.is_screen);
      return asks_help ? exit_ok : exit_failed;
    }
    name = group + arguments[used];
  }
}

}  // namespace conclave::cli
