#include "cli/convert/zookeeper/members.h"

#include "base/core/text.h"
#include "cli/convert/rules.h"

namespace conclave::cli::convert {
namespace {

Result<EnsembleMember> parse_member(const Setting& setting) {
  const auto malformed = [&] {
    return bad_value(setting, "must be HOST:PORT:PORT[:observer][;[ADDRESS:]PORT]");
  };
  EnsembleMember member{setting.name.substr(setting.name.find('.') + 1), setting.label};
  if (!is_decimal(member.id)) return refuse(setting.label + ": the server's id is not a number");
  const auto halves = split_list(setting.value, ";");
  if (halves.empty() || halves.size() > 2) return malformed();
  const std::string first = halves[0].substr(0, halves[0].find('|'));
  const std::size_t end = first.find(':', first.starts_with('[') ? first.find(']') : 0);
  if (end == std::string::npos) return malformed();
  const std::string host = first.substr(0, end);
  member.host = host.starts_with('[') ? ip_address_of(host).value_or("") : host;
  const auto ports = split_list(first.substr(end), ":");
  if (!is_host(member.host) || ports.size() < 2 || ports.size() > 3 || !is_decimal(ports[0]) ||
      !is_decimal(ports[1])) {
    return malformed();
  }
  const std::string role = ports.size() == 3 ? to_lower_ascii(ports[2]) : "participant";
  if (role != "participant" && role != "observer") return malformed();
  member.is_observer = to_lower_ascii(halves[0]).contains(":observer");
  if (halves.size() == 1) return member;
  member.client = split_host_port(is_decimal(halves[1]) ? "0.0.0.0:" + halves[1] : halves[1]);
  if (!member.client || member.client->port == 0) return malformed();
  return member;
}

}  // namespace

Result<std::vector<EnsembleMember>> parse_members(const SettingList& settings) {
  std::vector<EnsembleMember> members;
  for (const Setting& setting : settings.all()) {
    if (!setting.name.starts_with("server.")) continue;
    CONCLAVE_TRY_ASSIGN(members.emplace_back(), parse_member(setting));
  }
  return members;
}

}  // namespace conclave::cli::convert
