#include "cli/agent/process/identity/last_address.h"

#include <fmt/format.h>

#include <sstream>

#include "base/run/file.h"
#include "cli/agent/process/host_interfaces.h"

namespace conclave::cli {

std::string last_address_path(const std::string& data_dir) { return data_dir + "/last-address"; }

std::optional<LastAddress> read_last_address(const std::string& data_dir) {
  constexpr std::size_t bytes_max = 256;
  std::istringstream words(read_file(last_address_path(data_dir), bytes_max).value_or(""));
  std::string network;
  std::string interface;
  words >> network >> interface;
  const auto parsed = sockaddr::Network::parse(network);
  if (!parsed) return std::nullopt;
  return LastAddress{*parsed, interface};
}

Result<void> write_last_address(const std::string& data_dir, const std::string& address) {
  const auto ip = sockaddr::IpAddress::parse(address);
  const auto last = read_last_address(data_dir);
  const bool is_same = last && last->network.address == ip;
  const std::string path = last_address_path(data_dir);
  for (const sockaddr::InterfaceAddress& one : host_interfaces()) {
    if (one.network.address != ip) continue;
    if (is_same && last->interface == one.name) return {};
    return write_file_atomically(path, fmt::format("{} {}\n", one.network.text(), one.name));
  }
  return is_same ? Result<void>() : write_file_atomically(path, address + "\n");
}

}  // namespace conclave::cli
