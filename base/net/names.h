#pragma once

/// Resolves host names. getaddrinfo() cannot be interrupted, so it runs on detached threads. A slow
/// lookup therefore never delays a timeout, or the shutdown of a loop or the process.

#include <boost/asio/ip/address.hpp>
#include <optional>
#include <string>
#include <vector>

#include "base/core/duration.h"
#include "base/run/loop.h"

namespace conclave {

using Addresses = std::vector<boost::asio::ip::address>;

/// Returns an empty list if there is no such host, and nullopt on timeout. `deadline` is in
/// Clock::boot_now() time. Loop thread only.
Task<std::optional<Addresses>> look_up(Loop& loop, std::string host, Nanos deadline);

}  // namespace conclave
