#include <fmt/format.h>

#include <ostream>

#include "api/model/operator.h"
#include "cli/commands/client_flags.h"
#include "cli/commands/commands.h"

namespace conclave::cli {
namespace {

constexpr std::string_view feature_level_usage =
    R"(Usage: conclave operator feature-level [flags]

  Shows the feature level, which determines the features that the cluster's data may use. An upgrade
  does not change the level, so you can still downgrade. Raise it once all servers are upgraded and
  you will not roll back: older releases cannot open the data afterwards.

      $ conclave operator feature-level
      $ conclave operator feature-level -raise)";

}  // namespace

int run_operator_feature_level(Terminal& terminal, const Arguments& arguments) {
  auto command = begin_client_command(
      terminal, feature_level_usage,
      {{"raise", true, "raise the level to the highest supported; cannot be undone"}}, arguments);
  if (command.exit_code) return *command.exit_code;
  if (const auto alone = refuse_arguments(*command.flags); !alone) {
    return complain(terminal, alone.error().message);
  }
  const auto answer = command.client->expect_ok(command.flags->is_on("raise") ? "PUT" : "GET",
                                                "/v1/operator/feature-level");
  if (!answer && answer.error().message.contains("code: 404")) {
    return complain_of_error(terminal,
                             "The server runs an older release: upgrade all servers first");
  }
  if (!answer) return complain_of_error(terminal, answer.error().message);
  const auto report = decode_answer<api::FeatureLevelReport>(*answer);
  if (!report) return complain_of_error(terminal, report.error().message);
  terminal.out << fmt::format("Level = {}\nSupported = {}\n", report->level, report->supported);
  return exit_ok;
}

}  // namespace conclave::cli
