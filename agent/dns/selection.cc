#include "agent/dns/selection.h"

#include <algorithm>
#include <utility>

#include "agent/dns/records.h"
#include "api/query/routing.h"
#include "base/core/text.h"

namespace conclave::dns {
namespace {

bool is_selected(const Instance& instance, const Selection& selection) {
  const auto is_tag = [&](const std::string& own) {
    return equal_ignoring_case(own, selection.tag);
  };
  return (selection.tag.empty() || std::ranges::any_of(instance.tags, is_tag)) &&
         port_of(instance, selection.port).has_value();
}

bool has_record(const Instance& instance, Type type) {
  return instance.ip.empty() || !wants_address(type) || fits(type, instance.ip) ||
         fits(type, instance.tagged.v4) || fits(type, instance.tagged.v6);
}

void keep_best(std::vector<const Instance*>& chosen, Type type) {
  std::erase_if(chosen, [&](const Instance* one) { return !has_record(*one, type); });
  const auto is_warned = [](const Instance* one) { return one->warning; };
  if (!std::ranges::all_of(chosen, is_warned)) std::erase_if(chosen, is_warned);
}

void prefer_zone(const ServiceFinding& found, const Selection& selection, Type type,
                 std::vector<const Instance*>& chosen) {
  const auto is_near = [&](const Instance& one) {
    return equal_ignoring_case(one.zone, selection.zone) && is_selected(one, selection);
  };
  const auto registered = std::ranges::count_if(found.instances, is_near) +
                          std::ranges::count_if(found.failing, is_near);
  const auto usable = std::ranges::count_if(chosen, [&](const Instance* one) {
    return is_near(*one) && one->weight > 0 && has_record(*one, type);
  });
  if (api::zone_has_enough(static_cast<std::size_t>(usable),
                           static_cast<std::size_t>(registered))) {
    std::erase_if(chosen, [&](const Instance* one) { return !is_near(*one); });
  }
}

}  // namespace

std::optional<std::uint16_t> port_of(const Instance& instance, std::string_view name) {
  if (name.empty()) return instance.port;
  for (const NamedPort& one : instance.ports) {
    if (equal_ignoring_case(one.name, name)) return one.port;
  }
  return std::nullopt;
}

bool has_match(const ServiceFinding& found, const Selection& selection) {
  return std::ranges::any_of(found.instances,
                             [&](const Instance& one) { return is_selected(one, selection); });
}

std::vector<const Instance*> select_instances(const ServiceFinding& found,
                                              const Selection& selection, Type type) {
  std::vector<const Instance*> chosen;
  chosen.reserve(found.instances.size());
  for (const Instance& instance : found.instances) {
    if (is_selected(instance, selection)) chosen.push_back(&instance);
  }
  if (selection.picks) keep_best(chosen, type);
  if (!selection.zone.empty()) prefer_zone(found, selection, type, chosen);
  return chosen;
}

void narrow(ServiceFinding& found, const Selection& selection) {
  std::vector<Instance> kept;
  for (const Instance* one : select_instances(found, selection, Type::srv)) {
    kept.emplace_back(*one).zone.clear();
  }
  found.instances = std::move(kept);
  found.failing.clear();
}

}  // namespace conclave::dns
