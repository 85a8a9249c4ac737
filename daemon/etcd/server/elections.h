#pragma once

/// The Lock and Election services. Both use ordinary keys, `name/<lease in hex>`, of which the
/// oldest holds. etcd's client libraries do the same by themselves, so all of them exclude each
/// other.

#include "api/etcd/election.h"
#include "daemon/etcd/server/call.h"

namespace conclave::daemon::etcd {

Task<GrpcResult<LockResponse>> lock(Call* call, CampaignRequest request);
Task<GrpcResult<HeaderResponse>> unlock(Call* call, UnlockRequest request);

Task<GrpcResult<CampaignResponse>> campaign(Call* call, CampaignRequest request);
Task<GrpcResult<HeaderResponse>> proclaim(Call* call, ProclaimRequest request);
Task<GrpcResult<HeaderResponse>> resign(Call* call, ProclaimRequest request);
Task<GrpcResult<LeaderResponse>> leader(Call* call, LeaderRequest request);
/// Sends the leader and its changes. Of changes in quick succession, it may send only the last.
Task<GrpcResult<void>> observe(Call* call, LeaderRequest request);

}  // namespace conclave::daemon::etcd
