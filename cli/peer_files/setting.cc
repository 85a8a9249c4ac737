#include "cli/peer_files/setting.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/printable.h"
#include "base/core/text.h"

namespace conclave::cli::convert {

void SettingList::set(Setting setting) {
  const auto earlier = std::ranges::find(settings_, setting.name, &Setting::name);
  if (earlier == settings_.end()) {
    settings_.push_back(std::move(setting));
  } else {
    *earlier = std::move(setting);
  }
}

const Setting* SettingList::find(std::string_view name) const {
  const auto found = std::ranges::find(settings_, name, &Setting::name);
  return found == settings_.end() || found->value.empty() ? nullptr : &*found;
}

std::string SettingList::text(std::string_view name) const {
  const Setting* setting = find(name);
  return setting == nullptr ? "" : setting->value;
}

std::unexpected<Error> bad_value(const Setting& setting, std::string_view why) {
  return refuse(fmt::format("{}: {} {}", setting.label, in_quotes(setting.value), why));
}

Result<std::int64_t> number_of(const Setting& setting, std::int64_t least) {
  const auto number = parse_i64(setting.value);
  if (!number) {
    return bad_value(setting, setting.value.contains('#')
                                  ? "is not a number: a comment needs a line of its own"
                                  : "is not a number");
  }
  if (*number < least) return bad_value(setting, fmt::format("must be at least {}", least));
  return *number;
}

Result<void> check_expanded(const Setting& setting) {
  if (!setting.value.contains("${") && !setting.value.contains("$(")) return {};
  return refuse(setting.label + " contains a variable: write its value there");
}

std::vector<std::string> split_list(std::string_view text, std::string_view separators) {
  std::vector<std::string> parts;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find_first_of(separators), text.size());
    if (const auto part = trim_spaces(text.substr(0, end)); !part.empty()) parts.emplace_back(part);
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return parts;
}

}  // namespace conclave::cli::convert
