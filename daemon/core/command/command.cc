#include "daemon/core/command/command.h"

#include <algorithm>

#include "api/model/instance_rules.h"

namespace conclave::daemon {
namespace {

bool have_discovery_fields(const std::vector<api::HealthCheck>& checks) {
  return std::ranges::any_of(checks, [](const auto& one) { return has_discovery_fields(one); });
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
  return visit_body([](const auto& command) { return command.feature_level(); }, body);
}

std::uint64_t Txn::feature_level() const {
  std::uint64_t level = first_feature_level;
  for (const KvOp& op : ops) level = std::max(level, op.feature_level());
  for (const CatalogOp& op : catalog_ops) {
    if ((op.service && has_discovery_fields(*op.service)) ||
        (op.check && has_discovery_fields(*op.check)))
      level = std::max(level, discovery_level);
  }
  return level;
}

SpaceClass Txn::space_class() const {
  const auto is_data = [](const KvOp& op) { return op.space_class() == SpaceClass::data; };
  return data_if(std::ranges::any_of(ops, is_data) ||
                 std::ranges::any_of(catalog_ops, &CatalogOp::adds_to_state));
}

std::uint64_t Register::feature_level() const {
  const bool uses_discovery =
      agentless || (service && has_discovery_fields(*service)) || have_discovery_fields(checks);
  return uses_discovery ? discovery_level : first_feature_level;
}

std::uint64_t ChangeMirror::feature_level() const {
  const bool uses_discovery = std::ranges::any_of(instances, [](const api::MirroredInstance& one) {
    return has_discovery_fields(one.service) || have_discovery_fields(one.checks);
  });
  return uses_discovery ? discovery_level : release_0_3_level;
}

std::uint64_t EtcdCommand::feature_level() const {
  return std::visit([](const auto& one) { return one.feature_level(); }, change);
}

SpaceClass EtcdCommand::space_class() const {
  return std::visit([](const auto& one) { return one.space_class(); }, change);
}

std::uint64_t ZkCommand::feature_level() const {
  return std::visit([](const auto& one) { return one.feature_level(); }, change);
}

SpaceClass ZkCommand::space_class() const {
  return std::visit([](const auto& one) { return one.space_class(); }, change);
}

}  // namespace conclave::daemon

CONCLAVE_DEFINE_RECORD_CODEC(conclave::daemon::Command)
CONCLAVE_DEFINE_RECORD_CODEC(conclave::daemon::Outcome)
