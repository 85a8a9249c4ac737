#include "daemon/access/prepared_queries.h"

#include <utility>

#include "daemon/access/read.h"
#include "daemon/read/prepared_query_read.h"

namespace conclave::daemon {

Result<ResolvedQuery> resolve_prepared_query(const AccessContext& context,
                                             std::string_view id_or_name) {
  const ReadSnapshot snapshot = whole_state(context);
  CONCLAVE_TRY_ASSIGN(auto query, resolve_query(snapshot.rows(), id_or_name));
  return ResolvedQuery{.query = std::move(query), .index = query_index(snapshot.rows())};
}

Evaluation evaluate_for_query(AccessContext& context, const Requester& requester,
                              const api::PreparedQuery& query,
                              FunctionRef<Evaluation(const PermittedRows&)> ask) {
  const GrantSettings settings = context.settings->grant_settings();
  if (query.token.empty() || !settings.enabled) return evaluate_as(context, requester, ask);
  const ReadSnapshot snapshot = whole_state(context);
  const Nanos now = context.clock.wall_now();
  const auto grant = grant_of_reference(snapshot.rows(), query.token, settings, now);
  if (!grant) return Evaluation::refused(grant.error());
  return evaluate_permitted(PermittedRows(snapshot.rows(), **grant, settings, now), true, ask);
}

}  // namespace conclave::daemon
