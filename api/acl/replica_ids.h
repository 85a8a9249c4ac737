#pragma once

/// Which service IDs replicas without an agent may share. A client's default ID is the same on
/// every host by accident, so its instances are listed side by side. An ID that a person chose
/// names one instance, and moves with its last registration.

#include <string_view>

#include "api/model/catalog.h"

namespace conclave::api {

/// A replica that shares its ID with another is stored as ID~ADDRESS, and so are its checks.
inline constexpr char replica_separator = '~';

/// Returns the ID without the IP address of a replica.
std::string_view shared_id_of(std::string_view id);

/// Whether a known client library would give the instance this ID by default.
bool has_default_id(const NodeService& instance);

/// Whether the ID is certainly no default. The service's name may be one: the catalog does not
/// record that a registration had no ID.
bool has_chosen_id(const NodeService& instance);

}  // namespace conclave::api
