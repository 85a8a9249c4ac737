#include "daemon/http/names.h"

#include "daemon/access/permissions.h"
#include "daemon/command/feature_level.h"
#include "daemon/tables/locks.h"
#include "daemon/tables/meta.h"

namespace conclave::daemon {

Result<std::string> name_in_use(const ServerContext& context, std::string_view text,
                                api::NameOf kind) {
  Result<std::string> name = api::parse_name(text, kind);
  if (kind != api::NameOf::lock || !name || *name == text) return name;
  const auto state = whole_state(context);
  const bool is_kept =
      read_meta(state.rows()).feature_level < release_0_3_level || find_lock(state.rows(), text);
  return is_kept ? std::string(text) : name;
}

}  // namespace conclave::daemon
