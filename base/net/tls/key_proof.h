#pragma once

/// On a connection with certificates both ends show that they have the cluster's key as well
/// (docs/internals/protocol.md 2.1). What they send is good for this connection only. Internal to
/// base/net.

#include <memory>

#include "base/core/result.h"
#include "base/net/framed_stream.h"

namespace conclave {

/// The caller's side, after the handshake. ErrorCode::denied: the other side has another key, or
/// none.
Task<Result<void>> show_key(std::shared_ptr<FramedStream> stream,
                            std::shared_ptr<TlsKeyring> keyring);
/// The side that was called.
Task<Result<void>> ask_for_key(std::shared_ptr<FramedStream> stream,
                               std::shared_ptr<TlsKeyring> keyring);

}  // namespace conclave
