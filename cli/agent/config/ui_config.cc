#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <string_view>

#include "cli/agent/config/load_steps.h"

namespace conclave::cli {
namespace {

bool may_be_in_path(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
         c == '_' || c == '/';
}

std::string_view without_slashes(std::string_view path) {
  while (path.starts_with('/')) path.remove_prefix(1);
  while (path.ends_with('/')) path.remove_suffix(1);
  return path;
}

}  // namespace

Result<void> fill_ui(const Settings& settings, AgentConfig& config) {
  for (const char* key : {"ui", "ui_config.enabled"}) {
    config.ui = settings.boolean(key).value_or(config.ui);
  }
  for (const char* key : {"ui_content_path", "ui_config.content_path"}) {
    const std::string text = settings.text(key).value_or("");
    const std::string_view path = without_slashes(text);
    if (path.empty()) continue;
    if (!std::ranges::all_of(path, may_be_in_path) || path == "v1" || path.starts_with("v1/")) {
      return fail(ErrorCode::bad_request,
                  fmt::format("{} must be a path of letters, digits, - and _ that does not begin "
                              "with /v1, not \"{}\"",
                              settings.place_of(key), text));
    }
    config.ui_path = fmt::format("/{}/", path);
  }
  return {};
}

}  // namespace conclave::cli
