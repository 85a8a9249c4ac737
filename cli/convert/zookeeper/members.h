#pragma once

/// The lines `server.N` of an ensemble. Pure.

#include <optional>
#include <string>
#include <vector>

#include "base/core/host_port.h"
#include "base/core/result.h"
#include "cli/peer_files/setting.h"

namespace conclave::cli::convert {

struct EnsembleMember {
  std::string id;
  std::string label;
  std::string host = {};
  bool is_observer = false;
  std::optional<HostPort> client = {};  ///< Its host is 0.0.0.0 if the line has only a port.
};

/// Parses `server.N=HOST:PORT:PORT[|...][:observer][;[ADDRESS:]PORT]`, and skips other settings.
Result<std::vector<EnsembleMember>> parse_members(const SettingList& settings);

}  // namespace conclave::cli::convert
