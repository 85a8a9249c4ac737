// `conclave mirror`

#include <fmt/format.h>
#include <thread>

#include "api/codec/writer.h"
#include "base/core/printable.h"
#include "base/core/text.h"
#include "base/run/file.h"
#include "cli/commands/cluster/datacenters.h"
#include "cli/commands/commands.h"

namespace conclave::cli {
namespace {

constexpr std::string_view mirror_add_usage =
    R"(Usage: conclave mirror add [flags] -from DATACENTER SUBJECT...

  Copies keys and services of another datacenter, and keeps them current. They can be read here
  while it is down. A subject is kv:PREFIX* or service:NAME. Returns when they have been copied.

      $ conclave mirror add -from dc1 'kv:config/*' service:payments)";

constexpr std::string_view mirror_resync_usage =
    R"(Usage: conclave mirror resync [flags] -from DATACENTER

  Restarts a mirror that has stopped, or gives it another token. It becomes a copy of what the
  source has now, so mirrored keys that the source no longer has are deleted.

      $ conclave mirror resync -from dc1)";

constexpr std::string_view mirror_remove_usage =
    R"(Usage: conclave mirror remove [flags] -from DATACENTER [SUBJECT...]

  Stops mirroring these subjects, or all. Keys stay, as ordinary keys of this datacenter.

      $ conclave mirror remove -from dc1 service:payments)";

constexpr std::string_view mirror_list_usage = R"(Usage: conclave mirror list [flags]

  Lists the mirrors with their age. Exits with 2 if one is not following its source.

      $ conclave mirror list)";

constexpr int mirror_polls_max = 1200;
constexpr auto mirror_poll_interval = std::chrono::milliseconds(100);

int await_mirror(Terminal& terminal, const AgentClient& client, const std::string& source) {
  for (int polls = 1;; ++polls) {
    auto report = read_federation_report(client);
    if (!report) {
      terminal.out << "The mirror was set up, but its progress cannot be shown: "
                   << printable(report.error().message) << "\n";
      return exit_ok;
    }
    std::erase_if(report->mirrors,
                  [&](const api::MirrorStatus& one) { return one.datacenter != source; });
    const bool is_loading = !report->mirrors.empty() && report->mirrors.front().status == "loading";
    if (!is_loading || polls == mirror_polls_max) {
      return show_mirrors(terminal.out, *report) ? exit_ok : exit_failed;
    }
    std::this_thread::sleep_for(mirror_poll_interval);
  }
}

enum class MirrorAction : std::uint8_t { add, resync, remove };

int change_mirror(Terminal& terminal, const Arguments& arguments, MirrorAction action,
                  std::string_view usage) {
  std::vector<FlagSpec> specs{{"from", false, "the datacenter that owns the data"}};
  if (action != MirrorAction::remove) {
    specs.push_back({"source-token", false,
                     "token with which the mirror reads there; the servers store it encrypted"});
    specs.push_back({"source-token-file", false, "file that contains that token"});
  }
  if (action == MirrorAction::add) {
    specs.push_back({"overwrite", true, "replace local keys below a new prefix"});
  }
  auto command = begin_client_command(terminal, usage, std::move(specs), arguments);
  if (command.exit_code) return *command.exit_code;
  const ParsedFlags& flags = *command.flags;
  const std::string source = flags.value("from").value_or("");
  if (source.empty()) return complain(terminal, "-from must name a datacenter");
  api::MirrorRequest request{flags.positionals(), flags.value("source-token").value_or(""),
                             flags.is_on("overwrite")};
  if (action == MirrorAction::add && request.subjects.empty()) {
    return complain(terminal, "Expected a subject: kv:PREFIX* or service:NAME");
  }
  if (action == MirrorAction::resync && !request.subjects.empty()) {
    return complain(terminal, "Too many arguments (expected 0)");
  }
  if (const auto path = flags.value("source-token-file")) {
    const auto text = read_file(*path);
    if (!text) return complain(terminal, text.error().message);
    request.token = trim_spaces(*text);
  }
  const auto done = command.client->expect_ok(action == MirrorAction::remove ? "DELETE" : "PUT",
                                              "/v1/operator/mirror/" + escape_path(source), {},
                                              api::to_json(request));
  if (!done) return complain(terminal, printable(done.error().message));
  if (action != MirrorAction::remove) return await_mirror(terminal, *command.client, source);
  terminal.out << "No longer mirrored. Copies of keys stay, and can be written here.\n";
  return exit_ok;
}

}  // namespace

int run_mirror_add(Terminal& terminal, const Arguments& arguments) {
  return change_mirror(terminal, arguments, MirrorAction::add, mirror_add_usage);
}

int run_mirror_resync(Terminal& terminal, const Arguments& arguments) {
  return change_mirror(terminal, arguments, MirrorAction::resync, mirror_resync_usage);
}

int run_mirror_remove(Terminal& terminal, const Arguments& arguments) {
  return change_mirror(terminal, arguments, MirrorAction::remove, mirror_remove_usage);
}

int run_mirror_list(Terminal& terminal, const Arguments& arguments) {
  auto command = begin_client_command(terminal, mirror_list_usage, {}, arguments);
  if (command.exit_code) return *command.exit_code;
  if (const auto alone = refuse_arguments(*command.flags); !alone) {
    return complain(terminal, alone.error().message);
  }
  const auto report = read_federation_report(*command.client);
  if (!report) return complain(terminal, printable(report.error().message));
  if (report->mirrors.empty()) terminal.out << "There are no mirrors.\n";
  return show_mirrors(terminal.out, *report) ? exit_ok : exit_nothing_matched;
}

}  // namespace conclave::cli
