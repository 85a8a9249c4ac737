#pragma once

/// The file `last-address`: where this node ran last. It is no setting. It tells a start which
/// interface leads to the cluster, and where to look for the original of a copied disk.

#include <optional>
#include <string>

#include "base/core/result.h"
#include "cli/agent/sockaddr/interfaces.h"

namespace conclave::cli {

struct LastAddress {
  sockaddr::Network network;
  std::string interface;  ///< "" if no interface had the address, as behind NAT.
};

std::string last_address_path(const std::string& data_dir);
/// nullopt if the file is missing or damaged.
std::optional<LastAddress> read_last_address(const std::string& data_dir);
/// Keeps the recorded interface if the address is the same, and the host has lost it.
Result<void> write_last_address(const std::string& data_dir, const std::string& address);

}  // namespace conclave::cli
