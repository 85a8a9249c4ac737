#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/core/similar.h"
#include "cli/commands/command.h"
#include "cli/commands/completion.h"

namespace conclave::cli {
namespace {

struct OverviewLine {
  std::string_view name;
  std::string_view text;
};

constexpr OverviewLine everyday_commands[] = {
    {"agent", "Run an agent or a server"},
    {"services", "List, register and deregister services"},
    {"run", "Run a process as a service, and drain it before it stops"},
    {"catalog", "List nodes and services"},
    {"kv", "Read and write keys; show and undo their history"},
    {"lock", "Run a command while holding a lock"},
    {"doctor", "Find problems in the cluster and suggest fixes"},
};

/// Each task with its families of commands.
constexpr OverviewLine command_tasks[] = {
    {"Set up", "agent, cluster, validate, join, leave, reload"},
    {"Services", "services, run, catalog, maint, xds"},
    {"Keys", "kv, watch, event"},
    {"Coordinate", "lock, locks, elect, once, limit, queue"},
    {"Diagnose", "doctor, why, members, top, monitor, debug, info, rtt, version"},
    {"Back up", "backup, snapshot, restore"},
    {"Operate", "operator, force-leave, mirror"},
    {"Secure", "acl, login, logout, tls, keygen, keyring, zookeeper"},
    {"Migrate", "import, export, convert"},
};

std::string overview_lines(std::span<const OverviewLine> lines, std::size_t width) {
  std::string text;
  for (const auto& [name, summary] : lines)
    text += fmt::format("    {:<{}}  {}\n", name, width, summary);
  return text;
}

/// Returns the index of the command's task, and its position there. Unlisted families come last.
std::pair<std::size_t, std::size_t> task_rank(const OverviewLine& command) {
  const std::string family = fmt::format(" {},", command.name.substr(0, command.name.find(' ')));
  for (std::size_t task = 0; task < std::size(command_tasks); ++task) {
    const std::size_t at = fmt::format(" {},", command_tasks[task].text).find(family);
    if (at != std::string::npos) return {task, at};
  }
  return {std::size(command_tasks) - 1, std::string::npos};
}

std::string lines_by_task(std::span<const OverviewLine> sorted, std::size_t width) {
  std::string text;
  std::string_view heading;
  for (const OverviewLine& line : sorted) {
    const std::string_view task = command_tasks[task_rank(line).first].name;
    if (std::exchange(heading, task) != task) text += fmt::format("\n{}:\n", task);
    text += overview_lines({&line, 1}, width);
  }
  return text;
}

/// The list of commands that `--help` prints.
/// Lists the commands that begin with `group` ("kv "; "" = all), in the order of tasks. The list
/// of all commands is too long for a screen, so there it has families instead. A pipe gets every
/// command, because the man page and the manual are built from that.
std::string overview(std::span<const Command> commands, std::string_view program,
                     std::string_view group, bool is_screen) {
  const std::string usage =
      fmt::format("Usage: {} {}[--version] [--help] <command> [<args>]\n", program, group);
  if (is_screen && group.empty()) {
    constexpr std::size_t width = 12;
    return fmt::format(
        "{}\nEveryday commands:\n{}\nAll commands, by task:\n{}\n"
        "Run \"{} <command> --help\" for its subcommands and flags.\n",
        usage, overview_lines(everyday_commands, width), overview_lines(command_tasks, width),
        program);
  }
  std::vector<OverviewLine> lines;
  std::size_t width = 0;
  for (const Command& command : commands) {
    if (!command.name.starts_with(group)) continue;
    lines.push_back({command.name, command.summary});
    width = std::max(width, command.name.size());
  }
  std::ranges::sort(lines, {},
                    [](const OverviewLine& line) { return std::pair(task_rank(line), line.name); });
  return usage + "\nAvailable commands are:\n" +
         (group.empty() ? lines_by_task(lines, width) : overview_lines(lines, width));
}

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
  if (first == "__complete")
    return complete_words(commands, terminal, std::span(arguments).subspan(1));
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
