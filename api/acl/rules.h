#pragma once

/// Consul's language for access rules, in HCL or JSON:
///
///   key_prefix "app/" { policy = "write" }
///   service "web" { policy = "read" }
///   operator = "read"
///
/// Names without a meaning here are ignored, as in Consul: a policy may have rules for a later
/// version.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/result.h"

namespace conclave::api {

/// What rights are given on. Those without names, such as `acl`, are one thing each.
enum class Resource : std::uint8_t {
  acl,
  agent,      ///< By node name.
  event,      ///< By event name.
  intention,  ///< By the name of the destination service.
  key,
  keyring,
  mesh,
  node,
  operator_,
  query,  ///< By the name of the prepared query.
  service,
  session,  ///< By node name.
};
inline constexpr std::size_t resource_count = 12;

/// As rules spell it.
std::string_view resource_name(Resource resource);

/// Each includes those before it. Only keys have `list`.
enum class Level : std::uint8_t { deny, read, list, write };

std::string_view level_name(Level level);

struct Rule {
  Resource resource = Resource::acl;
  bool is_prefix = false;  ///< For all names that begin with `name`.
  std::string name;
  Level level = Level::deny;

  friend bool operator==(const Rule&, const Rule&) = default;
};

/// ErrorCode::failed with Consul's texts: `Failed to parse ACL rules: ...`, `Invalid key policy:
/// ...`.
Result<std::vector<Rule>> parse_rules(std::string_view text);
/// For a policy that is being written: also refuses a prefix rule without a name.
Result<void> check_new_rules(std::string_view text);
/// What is accepted, as in Consul, but is probably a mistake. One sentence each.
std::vector<std::string> doubts_about_rules(std::string_view text);

}  // namespace conclave::api
