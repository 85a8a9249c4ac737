#include "daemon/core/request/cluster_state.h"

#include <utility>

#include "daemon/core/request/authorization/permissions.h"
#include "daemon/core/snapshot/access_rows.h"
#include "daemon/core/state/verification.h"
#include "daemon/core/tables/meta.h"
#include "daemon/core/tables/once.h"
#include "daemon/core/tables/single_rows.h"

namespace conclave::daemon {
namespace {

Result<void> check_operator_read(AccessContext& context, const Requester& requester) {
  return check_permission(context, requester, api::Resource::operator_, api::Level::read);
}

}  // namespace

std::uint64_t current_revision(const AccessContext& context) {
  return read_meta(whole_state(context).rows()).revision;
}

std::uint64_t current_feature_level(const AccessContext& context) {
  return read_meta(whole_state(context).rows()).feature_level;
}

bool has_ca_root(const AccessContext& context) {
  return read_ca_root(whole_state(context).rows()).has_value();
}

std::string node_ca_bundle(const AccessContext& context) {
  auto security = read_security(whole_state(context).rows());
  return security ? std::move(security->ca_bundle) : std::string();
}

Result<api::AutopilotConfig> read_autopilot_config(AccessContext& context,
                                                   const Requester& requester) {
  CONCLAVE_TRY(check_operator_read(context, requester));
  return read_autopilot(whole_state(context).rows()).value_or(api::AutopilotConfig{});
}

Result<api::HistoryConfig> read_history_config(AccessContext& context, const Requester& requester) {
  CONCLAVE_TRY(check_operator_read(context, requester));
  return read_history(whole_state(context).rows()).value_or(api::HistoryConfig{});
}

Result<api::VerificationState> read_verification_state(AccessContext& context,
                                                       const Requester& requester) {
  CONCLAVE_TRY(check_operator_read(context, requester));
  return read_verification(whole_state(context).rows());
}

Result<UsageRead> read_cluster_usage(AccessContext& context, const Requester& requester) {
  CONCLAVE_TRY(check_operator_read(context, requester));
  return read_usage(whole_state(context).rows());
}

Result<RestoreTarget> read_restore_target(AccessContext& context, const Requester& requester) {
  CONCLAVE_TRY(check_permission(context, requester, api::Resource::acl, api::Level::write));
  RestoreTarget target{.has_access_control = context.settings->acl.enabled,
                       .operator_token = requester.token,
                       .now = context.clock.wall_now()};
  const ReadSnapshot state = whole_state(context);
  target.rows = access_rows_of(state.rows());
  if (auto security = read_security(state.rows())) target.revoked = std::move(security->revoked);
  return target;
}

std::uint64_t last_period_ms(AccessContext& context, const Requester& requester,
                             const std::string& job) {
  if (!check_permission(context, requester, api::Resource::key, api::Level::read, job)) return 0;
  const auto row = find_once_job(whole_state(context).rows(), job);
  return row ? row->runs.back().period_ms : 0;
}

}  // namespace conclave::daemon
