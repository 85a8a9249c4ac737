#include "api/zookeeper/acl.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <set>
#include <tuple>

#include "base/core/text.h"

namespace conclave::api::zookeeper {
namespace {

struct Network {
  std::array<unsigned char, 16> bytes{};
  bool is_v6 = false;
  std::uint64_t bits = 0;
};

std::optional<Network> parse_network(std::string_view text) {
  const std::size_t slash = text.find('/');
  const std::string host(text.substr(0, slash));
  Network network{.is_v6 = host.contains(':')};
  if (host.contains('\0') ||
      ::inet_pton(network.is_v6 ? AF_INET6 : AF_INET, host.c_str(), network.bytes.data()) != 1) {
    return std::nullopt;
  }
  const std::uint64_t all = network.is_v6 ? 128 : 32;
  network.bits = slash == text.npos ? all : parse_u64(text.substr(slash + 1)).value_or(all + 1);
  return network.bits <= all ? std::optional(network) : std::nullopt;
}

bool is_valid(const Acl& entry) {
  if (entry.scheme == "world") return entry.id == "anyone";
  if (entry.scheme == "digest")
    return std::ranges::count(entry.id, ':') == 1 && !entry.id.ends_with(':');
  if (entry.scheme == "ip") return is_network(entry.id);
  if (entry.scheme == "x509") return entry.id.contains('=');
  return entry.scheme == "sasl" && !entry.id.empty();
}

bool is_for(const Acl& entry, const AuthId& client) {
  if (entry.scheme != client.scheme) return false;
  return entry.scheme == "ip" ? is_in_network(client.id, entry.id) : entry.id == client.id;
}

Acl open_entry() { return {perm::all, "world", "anyone"}; }

}  // namespace

bool permits(std::span<const Acl> acl, std::int64_t perms, const Credentials& client) {
  if (acl.empty() || client.is_superuser) return true;
  return std::ranges::any_of(acl, [&](const Acl& entry) {
    const auto is_named = [&](const AuthId& id) { return is_for(entry, id); };
    return (entry.perms & perms) != 0 &&
           (entry.scheme == "world" || std::ranges::any_of(client.ids, is_named));
  });
}

std::optional<std::vector<Acl>> stored_acl(std::span<const Acl> given, const Credentials& client) {
  if (given.empty() || given.size() > acl_entries_max) return std::nullopt;
  std::vector<Acl> acl;
  std::size_t bytes = 0;
  std::set<std::tuple<std::int64_t, std::string_view, std::string_view>> seen;
  const auto add = [&](std::int64_t perms, const std::string& scheme, const std::string& id) {
    if (!seen.emplace(perms, scheme, id).second) return;
    acl.push_back({perms, scheme, id});
    bytes += id.size();
  };
  for (const Acl& entry : given) {
    if (entry.scheme == "auth" && !seen.emplace(entry.perms, entry.scheme, "").second) continue;
    bool is_usable = is_valid(entry);
    if (is_usable) add(entry.perms, entry.scheme, entry.id);
    for (const AuthId& id : client.ids) {
      if (entry.scheme != "auth" || id.scheme == "ip") continue;
      add(entry.perms, id.scheme, id.id);
      is_usable = true;
    }
    if (!is_usable || acl.size() > acl_entries_max || bytes > acl_bytes_max) return std::nullopt;
  }
  if (acl.size() == 1 && acl.front() == open_entry()) acl.clear();
  return acl;
}

std::vector<Acl> shown_acl(std::span<const Acl> acl, const Credentials& client) {
  if (acl.empty()) return {open_entry()};
  std::vector<Acl> shown(acl.begin(), acl.end());
  if (permits(acl, perm::admin, client)) return shown;
  for (Acl& entry : shown) {
    if (entry.scheme == "digest") entry.id = entry.id.substr(0, entry.id.find(':')) + ":x";
  }
  return shown;
}

bool is_network(std::string_view text) { return parse_network(text).has_value(); }

bool is_in_network(std::string_view address, std::string_view network) {
  const auto host = parse_network(address);
  const auto range = parse_network(network);
  if (!host || !range || host->is_v6 != range->is_v6) return false;
  for (std::uint64_t bit = 0; bit < range->bits; ++bit) {
    if (((host->bytes[bit / 8] ^ range->bytes[bit / 8]) & (0x80 >> bit % 8)) != 0) return false;
  }
  return true;
}

}  // namespace conclave::api::zookeeper
