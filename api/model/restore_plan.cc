#include "api/model/restore_plan.h"

#include <string>

namespace conclave::api {
namespace {

bool are_known_to_differ(const std::string& one, const std::string& other) {
  return !one.empty() && !other.empty() && one != other;
}

}  // namespace

RestoreOrigin restore_origin(const std::string& source_id, const std::string& source_datacenter,
                             const RestoredCluster& target) {
  RestoreOrigin origin{.source_id = source_id,
                       .source_datacenter = source_datacenter,
                       .target_id = target.id,
                       .target_datacenter = target.datacenter,
                       .is_foreign = are_known_to_differ(source_id, target.id) ||
                                     are_known_to_differ(source_datacenter, target.datacenter)};
  if (source_id.empty() || source_id == target.id || target.is_empty) return origin;
  origin.refusal = target.id.empty() ? "the target does not tell whether the source is its own"
                                     : "the source is another cluster's and the target has data";
  return origin;
}

}  // namespace conclave::api
