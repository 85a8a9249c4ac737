#pragma once

/// The flags that describe an object of access control, and what they make of its JSON.

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cli/commands/acl/acl_objects.h"

namespace conclave::cli {

enum class AclValue : std::uint8_t {
  text,
  on,                ///< A flag without a value.
  data,              ///< The text itself, @file, or - for standard input.
  json,              ///< The same, and JSON.
  config,            ///< The same, a member of Config.
  variable,          ///< `name=web`
  texts,             ///< From here on lists: the flag may be repeated.
  link_name,         ///< {"Name": value}
  link_id,           ///< {"ID": value}; the beginning of an id is enough.
  service_identity,  ///< `web`, or `web:dc1,dc2`.
  node_identity,     ///< `n1:dc1`
  policy_template,   ///< The name of one, with the variables of -var.
  template_file,     ///< A file with several.
};

struct AclSetting {
  std::string_view flag;
  std::string_view member;
  AclValue value;
  std::string_view help;
  bool required = false;            ///< To create one.
  bool only_created = false;        ///< Cannot be changed later.
  std::string_view otherwise = {};  ///< Of a new one.

  bool is_list() const { return value >= AclValue::texts; }
};

std::span<const AclSetting> acl_settings(AclKind kind);

/// The templated policy `name` with the variables of the flags -var, each `name:value`.
Result<api::JsonValue> read_policy_template(const ParsedFlags& flags, const std::string& name);
/// Those in a file: `TemplatedPolicy "builtin/service" { Name = "web" }`.
Result<api::JsonValue::Array> read_template_file(const std::string& path);

/// Older flags of `token update`: with them the others add to a list instead of replacing it.
struct AclMerge {
  std::string_view flag;
  std::string_view member;
};
inline constexpr AclMerge acl_merges[] = {
    {"merge-policies", "Policies"},
    {"merge-roles", "Roles"},
    {"merge-service-identities", "ServiceIdentities"},
    {"merge-node-identities", "NodeIdentities"},
};

/// What becomes of the entries that a list has, when a flag for it is given.
enum class AclLists : std::uint8_t { replace, add };

/// Changes `object` as the flags say; what no flag names stays. `-append-x` always adds. An entry
/// for the same policy, role, service or node is replaced.
Result<void> apply_acl_settings(Terminal& terminal, const AgentClient& client, AclKind kind,
                                const ParsedFlags& flags, AclLists lists,
                                api::JsonValue::Object& object);

/// Sets a member, or adds it.
void set_member(api::JsonValue::Object& object, std::string_view name, api::JsonValue value);

}  // namespace conclave::cli
