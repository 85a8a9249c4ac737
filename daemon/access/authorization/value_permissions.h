#pragma once

/// Who may see an object, wherever it comes from.

#include "api/acl/grant.h"
#include "api/model/catalog.h"
#include "api/model/prepared_query.h"

namespace conclave::daemon {

inline bool may_read(const api::Grant& grant, const api::Node& node) {
  return grant.allows(api::Resource::node, api::Level::read, node.node);
}

inline bool may_read(const api::Grant& grant, const api::NodeService& service) {
  return grant.allows(api::Resource::service, api::Level::read, service.service);
}

inline bool may_read(const api::Grant& grant, const api::HealthCheck& check) {
  return grant.allows(api::Resource::node, api::Level::read, check.node) &&
         (check.service_name.empty() ||
          grant.allows(api::Resource::service, api::Level::read, check.service_name));
}

/// One without a name belongs to nobody: rules cannot speak of it.
inline bool has_owner(const api::PreparedQuery& query) {
  return !query.name.empty() || query.is_template();
}

/// Whoever knows the id of one without an owner may see it.
inline bool may_read(const api::Grant& grant, const api::PreparedQuery& query) {
  return !has_owner(query) || grant.allows(api::Resource::query, api::Level::read, query.name) ||
         grant.allows(api::Resource::acl, api::Level::write);
}

}  // namespace conclave::daemon
