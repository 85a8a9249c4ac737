#pragma once

/// Which instances of a service the answer to a question may contain. Pure.

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "agent/dns/directory.h"
#include "agent/dns/message.h"

namespace conclave::dns {

/// The instance's port of that name; "" = its default port.
std::optional<std::uint16_t> port_of(const Instance& instance, std::string_view name);

/// Whether any instance has the selection's tag and port.
bool has_match(const ServiceFinding& found, const Selection& selection);

/// The instances that api::route() serves, in their order. An instance can take traffic only if it
/// has a record of that type.
std::vector<const Instance*> select_instances(const ServiceFinding& found,
                                              const Selection& selection, Type type);

/// Keeps only the instances that select_instances() returns, and removes what would let a second
/// call decide about the zone again. A server does this before it takes a part of a large service.
void narrow(ServiceFinding& found, const Selection& selection);

}  // namespace conclave::dns
