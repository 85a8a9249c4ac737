#include "daemon/services/locks/legacy_names.h"

#include "daemon/core/command/feature_level.h"
#include "daemon/core/request/authorization/permissions.h"
#include "daemon/core/tables/locks.h"
#include "daemon/core/tables/meta.h"

namespace conclave::daemon {

bool is_legacy_lock_name(const AccessContext& context, std::string_view name) {
  const auto state = whole_state(context);
  return read_meta(state.rows()).feature_level < release_0_3_level || find_lock(state.rows(), name);
}

}  // namespace conclave::daemon
