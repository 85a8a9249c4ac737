#include <algorithm>

#include "api/codec/reader.h"
#include "api/codec/writer.h"
#include "cli/agent/config/key_entry.h"
#include "cli/agent/config/load_steps.h"

namespace conclave::cli {
namespace {

/// Prefixes and suffixes of per-node keys, which are expected to differ between servers.
constexpr std::string_view own_beginnings[] = {"addresses.",
                                               "advertise_addr",
                                               "auto_encrypt.dns_san",
                                               "auto_encrypt.ip_san",
                                               "bind_addr",
                                               "bootstrap_expect",
                                               "client_addr",
                                               "data_dir",
                                               "etcd.advertise_url",
                                               "log_file",
                                               "node_",
                                               "non_voting_server",
                                               "ports.",
                                               "read_replica",
                                               "retry_join",
                                               "serf_",
                                               "server_name",
                                               "telemetry.dogstatsd_",
                                               "telemetry.statsd_address",
                                               "start_join",
                                               "tagged_addr",
                                               "unix_sockets."};
constexpr std::string_view own_ends[] = {"bootstrap", "cert_file", "key_file", "pid_file"};

bool is_own(std::string_view path) {
  return std::ranges::any_of(own_beginnings, [&](auto text) { return path.starts_with(text); }) ||
         std::ranges::any_of(own_ends, [&](auto text) { return path.ends_with(text); });
}

bool is_secret(const KeyEntry& entry) {
  return entry.type == KeyType::text &&
         (entry.path.contains("token") || entry.path.ends_with("encrypt") ||
          entry.path.contains("access_key"));
}

/// Normalises durations, since equal ones can be written differently.
std::string text_of(const KeyEntry& entry, std::string text) {
  if (entry.type != KeyType::duration) return text;
  const auto duration = parse_duration(text);
  return duration ? format_duration(*duration) : text;
}

std::string json_text(const api::JsonValue& value) {
  if (const std::string* text = value.if_string()) return *text;
  std::string json;
  value.append_to(json);
  return json;
}

struct AsText {
  std::string operator()(bool on) const { return on ? "true" : "false"; }
  std::string operator()(std::int64_t number) const { return std::to_string(number); }
  std::string operator()(const std::string& text) const { return text; }
  std::string operator()(const TextList& list) const {
    return list.empty() ? "" : api::to_json(list);
  }
  std::string operator()(const TextMap& map) const { return map.empty() ? "" : api::to_json(map); }
  std::string operator()(const api::JsonValue& any) const { return json_text(any); }
};

std::string default_of(const KeyEntry& entry) {
  if (entry.fallback.empty()) return "";
  const auto value = api::parse_json(entry.fallback);
  return value ? json_text(*value) : "";
}

std::string text_in_force(const KeyEntry& entry, const Settings& settings) {
  const SettingValue* given = settings.value(entry.path);
  std::string text = given == nullptr ? "" : std::visit(AsText{}, *given);
  // Hide the value: an audit sink may contain credentials.
  if (entry.path == "audit") return text.empty() ? "" : "set";
  return text_of(entry, text.empty() ? default_of(entry) : std::move(text));
}

}  // namespace

TextMap shared_settings(const Settings& settings) {
  TextMap shared;
  for (const KeySubject& subject : key_subjects()) {
    for (const KeyEntry& entry : subject.entries) {
      const bool has_effect =
          entry.key_class == KeyClass::implemented && entry.type != KeyType::definitions;
      if (!has_effect || is_own(entry.path) || is_secret(entry)) continue;
      std::string text = text_in_force(entry, settings);
      const bool is_set_by_cluster = text.ends_with("/security/authorities.pem");
      if (!text.empty() && !is_set_by_cluster) shared.emplace(entry.path, std::move(text));
    }
  }
  return shared;
}

}  // namespace conclave::cli
