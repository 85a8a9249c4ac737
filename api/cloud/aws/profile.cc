#include "api/cloud/aws/profile.h"

#include <ranges>

#include "base/core/text.h"
#include "base/run/environment.h"
#include "base/run/file.h"

namespace conclave::api::aws {
namespace {

constexpr std::size_t profile_file_bytes_max = 1 << 20;

/// Removes a trailing comment and quotes, as AWS's SDK for Go does. Keys contain neither.
std::string_view profile_value(std::string_view text) {
  for (const std::string_view comment : {" #", " ;", "\t#", "\t;"}) {
    text = text.substr(0, text.find(comment));
  }
  text = trim_spaces(text);
  const bool is_quoted = text.size() >= 2 && text.front() == text.back() &&
                         (text.front() == '"' || text.front() == '\'');
  return is_quoted ? text.substr(1, text.size() - 2) : text;
}

/// Whether the file has the section. Not by an INI parser, which would refuse the nested settings
/// that other profiles may have.
bool read_section(std::string_view text, std::string_view section, Profile& profile) {
  bool is_inside = false;
  bool is_found = false;
  for (const auto piece : std::views::split(text, '\n')) {
    const std::string_view line = trim_spaces(std::string_view(piece));
    if (line.starts_with('['))
      is_inside = trim_spaces(line.substr(1, line.find(']') - 1)) == section;
    is_found |= is_inside;
    const std::size_t equals = line.find('=');
    if (!is_inside || equals == line.npos) continue;
    const std::string name = to_lower_ascii(trim_spaces(line.substr(0, equals)));
    const std::string_view value = line.substr(equals + 1);
    // Quotes in a command belong to the shell.
    profile.settings[name] =
        name == "credential_process" ? trim_spaces(value) : profile_value(value);
  }
  return is_found;
}

std::string shared_file(const std::string& variable_name, std::string_view file) {
  const std::string given = variable(variable_name);
  return given.empty() ? variable("HOME").append("/.aws/").append(file) : given;
}

std::string configured(const std::string& variable_name, std::string_view setting) {
  const std::string given = variable(variable_name);
  return given.empty() ? read_profile(chosen_profile()).value_or(Profile{})[setting] : given;
}

}  // namespace

std::string Profile::operator[](std::string_view setting) const {
  const auto found = settings.find(setting);
  return found == settings.end() ? std::string() : found->second;
}

std::string chosen_profile() {
  const std::string given = variable("AWS_PROFILE");
  return given.empty() ? "default" : given;
}

Result<Profile> read_profile(const std::string& name) {
  Profile profile{name, shared_file("AWS_SHARED_CREDENTIALS_FILE", "credentials")};
  const std::string config =
      read_file(shared_file("AWS_CONFIG_FILE", "config"), profile_file_bytes_max).value_or("");
  profile.is_configured = name == "default" && read_section(config, name, profile);
  profile.is_configured |= read_section(config, "profile " + name, profile);
  const auto credentials = read_file(profile.credentials_path, profile_file_bytes_max);
  if (!credentials && !profile.is_configured && !variable("AWS_SHARED_CREDENTIALS_FILE").empty())
    return std::unexpected(credentials.error());
  read_section(credentials.value_or(""), name, profile);
  return profile;
}

std::string configured_region() {
  const std::string given = variable("AWS_REGION");
  return given.empty() ? configured("AWS_DEFAULT_REGION", "region") : given;
}

std::string configured_ca_file() { return configured("AWS_CA_BUNDLE", "ca_bundle"); }

bool uses_dual_stack() {
  return equal_ignoring_case(configured("AWS_USE_DUALSTACK_ENDPOINT", "use_dualstack_endpoint"),
                             "true");
}

}  // namespace conclave::api::aws
