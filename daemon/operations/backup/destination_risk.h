#pragma once

/// Recognises backup directories that would not outlast the data that they protect.

#include <string>
#include <string_view>

namespace conclave::daemon::backup {

struct DestinationRisk {
  std::string reason = {};    ///< "" = the destination is safe.
  bool is_temporary = false;  ///< Every restart of the server deletes the backups.
};

/// The places of a server that are unsafe for backups. Paths are canonical.
struct UnsafePlaces {
  std::string data_dir;
  std::string runtime_dir;  ///< The RuntimeDirectory= of its systemd unit; "" = none.
  std::string mounts;       ///< The text of /proc/self/mountinfo.
};

/// `directory` is canonical. Pure.
DestinationRisk directory_risk(std::string_view directory, const UnsafePlaces& places);

/// Whether `directory` is a default of `conclave cluster init`, which each server has on its own
/// disk: /var/backups/conclave, or `backups` beside the data directory. It may block.
bool is_default_directory(const std::string& directory, const std::string& data_dir);

/// Judges any destination as this process sees it. It follows symbolic links, so it may block.
DestinationRisk destination_risk(std::string_view destination, const std::string& data_dir);

}  // namespace conclave::daemon::backup
