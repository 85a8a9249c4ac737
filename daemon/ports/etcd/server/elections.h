#pragma once

/// The Lock and Election services. Both use ordinary keys, `name/<lease in hex>`, of which the
/// oldest holds. etcd's client libraries do the same by themselves, so all of them exclude each
/// other.
///
/// A call that fails deletes its key, but the client may have asked again with the same lease, at
/// any server. So a call that finds the key writes it again, and that revision is its *claim*. A
/// call deletes the key only while its claim is the key's last change. A call may also arrive after
/// its own retry. So one that has not created the key deletes it only if its client was still there
/// at the claim, and only while an older key exists, which proves that no call has returned it.

#include "api/etcd/election.h"
#include "daemon/ports/etcd/server/call.h"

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
