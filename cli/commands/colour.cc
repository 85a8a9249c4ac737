#include "cli/commands/colour.h"

#include <fmt/format.h>

#include <utility>

namespace conclave::cli {

bool wants_colour(const Terminal& terminal) {
  return terminal.shows_own_name() && terminal.environment("NO_COLOR").value_or("").empty() &&
         terminal.environment("TERM") != "dumb";
}

std::string in_colour(Colour colour, std::string_view text) {
  if (colour == Colour::none || text.empty()) return std::string(text);
  return fmt::format("\x1b[{}m{}\x1b[0m", static_cast<int>(colour), text);
}

Colour status_colour(std::string_view status) {
  using enum Colour;
  constexpr std::pair<std::string_view, Colour> colours[] = {
      {"alive", green},        {"following", green}, {"leader", green},   {"passing", green},
      {"succeeded", green},    {"up", green},        {"leaving", yellow}, {"left", yellow},
      {"maintenance", yellow}, {"warning", yellow},  {"critical", red},   {"dead", red},
      {"down", red},           {"failed", red},      {"lost", red},       {"stopped", red}};
  for (const auto& [word, colour] : colours) {
    if (word == status) return colour;
  }
  return none;
}

}  // namespace conclave::cli
