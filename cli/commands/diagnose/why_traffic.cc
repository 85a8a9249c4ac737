#include "cli/commands/diagnose/why_traffic.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <map>
#include <string_view>
#include <utility>

#include "api/query/routing.h"
#include "api/rest/unusable_fields.h"
#include "base/core/host_port.h"
#include "base/core/humanize.h"
#include "base/core/printable.h"
#include "base/core/text.h"

namespace conclave::cli {
namespace {

/// A critical instance is explained by its checks.
constexpr std::array<std::pair<api::Traffic, std::string_view>, 3> traffic_reasons = {{
    {api::Traffic::zero_weight, "the weight for the current status is 0"},
    {api::Traffic::no_port, "no valid port is registered"},
    {api::Traffic::no_address, "the address is not an IP address"},
}};

std::string explain_omissions(const std::vector<api::ServiceEntry>& instances) {
  std::map<api::Traffic, std::vector<std::string>> omitted;
  constexpr api::Demand xds{.way = api::Way::xds};
  std::vector<api::Candidate> candidates = api::candidates_of(instances, xds);
  api::route(candidates, xds);
  for (std::size_t i = 0; i < instances.size(); ++i) {
    omitted[candidates[i].traffic].push_back(place_of(instances[i]));
  }
  std::string text;
  for (const auto& [reason, words] : traffic_reasons) {
    if (!omitted.contains(reason)) continue;
    text += fmt::format(" xDS clients do not get {}: {}.", in_words(omitted[reason], 3), words);
  }
  return text;
}

/// Repeats the warnings that the registrations got.
std::string explain_unusable(const std::vector<api::ServiceEntry>& instances) {
  std::map<std::string, std::vector<std::string>> places;
  for (const api::ServiceEntry& instance : instances) {
    const api::NodeService& service = instance.service;
    api::FieldWarnings warnings;
    api::warn_of_unusable_name(service.service, warnings);
    api::warn_of_unusable_endpoint(
        service.address.empty() ? instance.node.address : service.address, service.port, warnings);
    for (const auto& [key, value] : service.meta) api::warn_of_unusable_meta(key, value, warnings);
    for (const std::string& warning : warnings) places[warning].push_back(place_of(instance));
  }
  std::string text;
  for (const auto& [warning, affected] : places)
    text += fmt::format(" For {}, {}.", in_words(affected, 3), warning);
  return text;
}

std::string explain_warnings(const std::vector<api::ServiceEntry>& instances) {
  const bool has_warning = std::ranges::any_of(instances, [](const api::ServiceEntry& one) {
    return api::health_of(one.checks) == api::Health::warning;
  });
  return has_warning ? " A warning hides an instance from ?passing, from DNS with only_passing, "
                       "and from `pick` while another one passes."
                     : "";
}

std::string explain_panic(const std::vector<api::ServiceEntry>& instances) {
  std::vector<api::Candidate> candidates = api::candidates_of(instances, {});
  if (!api::route(candidates, {}).is_panic) return "";
  const auto served =
      std::ranges::count(candidates, api::Traffic::served, &api::Candidate::traffic);
  return fmt::format(" Panic mode applies: DNS, `pick` and xDS serve {} until one recovers.",
                     counted(static_cast<std::size_t>(served), "critical instance"));
}

std::string zones_used(const api::ZoneReport& zone) {
  if (zone.left_by.empty()) return "no other zone";
  if (zone.left_by.size() == api::way_names.size()) return "all zones";
  return fmt::format("all zones with {}, and stay in it otherwise", in_words(zone.left_by));
}

std::string explain_zones(const std::vector<api::ServiceEntry>& instances) {
  std::string text;
  for (const api::ZoneReport& zone : api::report_zones(instances)) {
    if (zone.registered == instances.size()) continue;
    const bool is_smaller = zone.healthy > 0 && zone.healthy_elsewhere > zone.healthy;
    text += fmt::format(
        " Zone {} has {} of {} healthy{}, so clients that prefer it use {}.", printable(zone.zone),
        zone.healthy, zone.registered,
        is_smaller ? fmt::format(" and another zone has {}", zone.healthy_elsewhere) : "",
        zones_used(zone));
  }
  return text;
}

}  // namespace

std::string place_of(const api::ServiceEntry& instance) {
  const std::string& own = instance.service.address;
  return fmt::format(
      "{} on {} ({})", printable(instance.service.id), printable(instance.node.node),
      printable(join_host_port(own.empty() ? instance.node.address : own, instance.service.port)));
}

std::string explain_traffic(const std::vector<api::ServiceEntry>& instances) {
  return explain_panic(instances) + explain_unusable(instances) + explain_warnings(instances) +
         explain_omissions(instances) + explain_zones(instances);
}

}  // namespace conclave::cli
