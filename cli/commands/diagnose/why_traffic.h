#pragma once

/// The sentences of `conclave why` about healthy instances that get no traffic. Does no I/O.

#include <string>
#include <vector>

#include "api/model/catalog.h"

namespace conclave::cli {

/// Names an instance: "web-2 on host-7 (10.0.0.7:80)".
std::string place_of(const api::ServiceEntry& instance);

/// Each sentence begins with a space. "" if every healthy instance gets traffic from every client.
std::string explain_traffic(const std::vector<api::ServiceEntry>& instances);

}  // namespace conclave::cli
