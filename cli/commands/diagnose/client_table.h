#pragma once

/// The table of clients that `top` and `operator clients list` print. Does no I/O.

#include <span>
#include <string>
#include <vector>

#include "api/model/clients.h"

namespace conclave::cli {

/// Formats a share of a core: "0.4%", "35%".
std::string core_share_text(double share);

/// Returns the heading and a row for each client, for align_columns().
std::vector<std::vector<std::string>> client_table(std::span<const api::ClientUsage> clients);

/// Picks from a list that is sorted by CPU: the first few clients that are active, and the leading
/// client by each other figure.
std::vector<api::ClientUsage> busiest_clients(std::span<const api::ClientUsage> by_cpu);

}  // namespace conclave::cli
