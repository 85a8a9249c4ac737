#include <fmt/format.h>

#include "cli/config/load_steps.h"
#include "cli/discover/source.h"

namespace conclave::cli {

Result<void> fill_join_sources(Settings& settings, AgentConfig& config) {
  const std::string place = settings.place_of("retry_join");
  std::optional<Error> lacking;
  for (std::string& entry : std::exchange(config.retry_join, {})) {
    if (!discover::is_source(entry)) {
      config.retry_join.push_back(std::move(entry));
    } else if (auto source = discover::parse_source(entry)) {
      config.join_sources.push_back(std::move(*source));
    } else if (source.error().code == ErrorCode::unavailable) {
      lacking = source.error();
      settings.warn(fmt::format("{}: an entry is ignored: {}", place, lacking->message));
    } else {
      return fail(place, source.error());
    }
  }
  const bool can_join = !config.retry_join.empty() || !config.join_sources.empty() ||
                        !config.start_join.empty() || !config.join_token.empty();
  if (lacking && !can_join) return refuse(place + ": " + lacking->message);
  return {};
}

}  // namespace conclave::cli
