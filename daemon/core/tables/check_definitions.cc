#include "daemon/core/tables/check_definitions.h"

#include "api/model/agentless.h"
#include "base/core/hash.h"
#include "base/core/text.h"
#include "daemon/core/tables/key.h"
#include "daemon/core/tables/members.h"
#include "daemon/core/tables/nodes.h"
#include "daemon/core/tables/row.h"

namespace conclave::daemon {

std::string check_definition_key(std::string_view check_id) {
  return name_key(Table::check_definitions, check_id);
}

std::optional<api::CheckDefinition> find_check_definition(const ReadRows& rows,
                                                          std::string_view check_id) {
  return read_row<api::CheckDefinition>(rows, check_definition_key(check_id));
}

bool is_named_agentless(std::string_view node) {
  return equal_ignoring_case(node, api::agentless_node);
}

bool has_agentless_node(const ReadRows& rows) {
  const auto node = find_node(rows, api::agentless_node);
  return node && node->id == api::agentless_node_id;
}

bool is_agentless_name_taken(const ReadRows& rows) {
  if (const auto node = find_node(rows, api::agentless_node))
    return node->id != api::agentless_node_id;
  return rows.get(member_key(api::agentless_node)).has_value();
}

bool is_external_node(const ReadRows& rows, const api::Node& node) {
  const auto external = node.meta.find("external-node");
  return external != node.meta.end() && external->second == "true" &&
         !rows.get(member_key(node.node));
}

bool describes_a_check(const api::HealthCheckDefinition& definition) {
  return !definition.http.empty() || !definition.tcp.empty() || !definition.udp.empty() ||
         !definition.grpc.empty() || !definition.h2ping.empty() || !definition.ttl.empty() ||
         !definition.interval.empty();
}

std::optional<std::uint64_t> definition_version(const ReadRows& rows,
                                                const api::HealthCheck& check) {
  const std::uint64_t seed = hash64(check.service_id, check.create_index);
  if (is_named_agentless(check.node)) {
    if (const auto row = rows.get(check_definition_key(check.check_id))) return hash64(*row, seed);
  }
  if (!describes_a_check(check.definition)) return std::nullopt;
  const auto node = find_node(rows, check.node);
  if (!node || !is_external_node(rows, *node)) return std::nullopt;
  return hash64(api::encode_record(check.definition), seed);
}

bool finds_nothing(const api::HealthCheck& check) {
  if (check.status != "critical") return false;
  if (check.type == "ttl") return check.output.starts_with("TTL expired");
  return !check.output.starts_with("HTTP ") && check.output.contains("dial ");
}

}  // namespace conclave::daemon
