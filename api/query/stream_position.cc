#include "api/query/stream_position.h"

#include "base/core/text.h"

namespace conclave::api {

std::string to_text(StreamPosition position) {
  std::string text = std::to_string(position.revision);
  if (position.place != StreamPosition::whole) text += "-" + std::to_string(position.place);
  return text;
}

std::optional<StreamPosition> parse_position(std::string_view text) {
  const std::size_t dash = text.find('-');
  const auto revision = parse_u64(text.substr(0, dash));
  if (!revision) return std::nullopt;
  if (dash == std::string_view::npos) return StreamPosition{*revision};
  const auto place = parse_u64(text.substr(dash + 1));
  if (!place || *place >= StreamPosition::whole) return std::nullopt;
  return StreamPosition{*revision, static_cast<std::uint32_t>(*place)};
}

}  // namespace conclave::api
