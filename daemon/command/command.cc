#include "daemon/command/command.h"

#include <algorithm>

#include "api/model/discovery/instance_rules.h"

namespace conclave::daemon {
namespace {

bool any_needs_discovery_level(const std::vector<api::HealthCheck>& checks) {
  return std::ranges::any_of(checks, [](const auto& one) { return has_discovery_fields(one); });
}

bool needs_discovery_level(const Register& command) {
  return command.agentless || (command.service && has_discovery_fields(*command.service)) ||
         any_needs_discovery_level(command.checks);
}

bool needs_discovery_level(const Txn& command) {
  return std::ranges::any_of(command.catalog_ops, [](const CatalogOp& op) {
    return (op.service && has_discovery_fields(*op.service)) ||
           (op.check && has_discovery_fields(*op.check));
  });
}

bool needs_discovery_level(const ChangeMirror& command) {
  return std::ranges::any_of(command.instances, [](const api::MirroredInstance& one) {
    return has_discovery_fields(one.service) || any_needs_discovery_level(one.checks);
  });
}

}  // namespace

CommandBody::CommandBody() = default;
CommandBody::CommandBody(const CommandBody& other) = default;
CommandBody::CommandBody(CommandBody&& other) noexcept = default;
CommandBody& CommandBody::operator=(const CommandBody& other) = default;
CommandBody& CommandBody::operator=(CommandBody&& other) noexcept = default;
CommandBody::~CommandBody() = default;

bool CommandBody::operator==(const CommandBody& other) const = default;

std::uint64_t feature_level_of(const CommandBody& body) {
  static constexpr std::uint64_t kerberos_level = 9;
  return visit_body(
      []<class T>(const T& command) {
        std::uint64_t level = first_feature_level;
        if constexpr (requires { T::feature_level; }) level = T::feature_level;
        if constexpr (std::same_as<T, TakeLock>) {
          if (command.refill_us != 0) level = buckets_level;
          if (!command.label.empty() || command.is_provisional) level = release_0_3_level;
        }
        if constexpr (std::same_as<T, RenewLock>) {
          if (command.confirms != 0) level = release_0_3_level;
        }
        if constexpr (std::same_as<T, TakeTask>) {
          if (command.is_waiting) level = release_0_3_level;
        }
        if constexpr (std::same_as<T, BeginRun>) {
          if (!command.unit.empty() || !command.label.empty()) level = calendar_jobs_level;
        }
        if constexpr (std::same_as<T, SetHistory>) {
          if (!command.config.prefixes.empty()) level = retention_level;
          if (command == SetHistory::demand()) level = supported_feature_level;
        }
        if constexpr (std::same_as<T, SetSecurity>) {
          if (command.security.rotated_at != 0) level = release_0_3_level;
        }
        if constexpr (std::same_as<T, Restore>) {
          if (command.revision_floor != 0) level = release_0_3_level;
          if (command.rules) level = restore_rules_level;
        }
        if constexpr (std::same_as<T, ZkCommand>) {
          if (std::holds_alternative<ZkRestore>(command.change) ||
              std::holds_alternative<ZkGraft>(command.change))
            level = restore_rules_level;
          // An older server would accept any login for a SASL user without a password.
          const auto* user = std::get_if<ZkSetIdentity>(&command.change);
          if (user && user->name.starts_with("sasl:") && user->secret.empty() && !user->removes)
            level = kerberos_level;
        }
        if constexpr (std::same_as<T, ChangeBackups>) {
          if (command.tested || command.resumes || (command.made && !command.made->windows.empty()))
            level = restore_rules_level;
        }
        if constexpr (std::same_as<T, KvOp>) level = feature_level_of(command.verb);
        if constexpr (std::same_as<T, Txn>) {
          for (const KvOp& op : command.ops) level = std::max(level, feature_level_of(op.verb));
        }
        if constexpr (requires { needs_discovery_level(command); }) {
          if (needs_discovery_level(command)) level = discovery_level;
        }
        return level;
      },
      body);
}

}  // namespace conclave::daemon

CONCLAVE_DEFINE_RECORD_CODEC(conclave::daemon::Command)
CONCLAVE_DEFINE_RECORD_CODEC(conclave::daemon::Outcome)
