#include "cli/commands/diagnose/history_events.h"

#include <algorithm>
#include <utility>

#include "api/codec/reader.h"

namespace conclave::cli {

std::vector<HistoryEvent> read_events(std::string_view lines) {
  std::vector<HistoryEvent> events;
  while (!lines.empty()) {
    const auto end = std::min(lines.find('\n'), lines.size());
    const auto json = api::parse_json(lines.substr(0, end));
    lines.remove_prefix(std::min(end + 1, lines.size()));
    HistoryEvent event;
    if (json && api::read_json(*json, event)) events.push_back(std::move(event));
  }
  return events;
}

}  // namespace conclave::cli
