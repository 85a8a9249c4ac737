#pragma once

/// The topic-index rows: the revision of the last change that concerns one service or one node, so
/// that X-Consul-Index is one lookup. They exist while the service has an instance, or the node is
/// registered; after that the extinction indexes of Meta count. Indexes of whole tables are in
/// Meta.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "api/model/field.h"
#include "daemon/core/store/rows.h"

namespace conclave::daemon {

struct IndexRow {
  std::uint64_t index = 0;
  static constexpr auto fields() {
    return api::FieldTable{api::field(1, "Index", &IndexRow::index)};
  }
};

std::string service_index_key(std::string_view service);
std::string node_index_key(std::string_view node);

/// X-Consul-Index for reads of one service: its own index; without instances the last extinction of
/// any service; if that never happened the largest of nodes, services and checks. Never 0.
std::uint64_t service_index(const ReadRows& rows, std::string_view service);
/// The same for /v1/catalog/node: the node's own, or the last extinction of any node. Never 0.
std::uint64_t node_index(const ReadRows& rows, std::string_view node);

}  // namespace conclave::daemon
