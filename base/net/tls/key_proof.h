#pragma once

/// On a connection with certificates, both ends also prove that they have the cluster's `encrypt`
/// key (docs/internals/protocol.md 2.1). A proof is valid only for this connection. Internal to
/// base/net.

#include <memory>

#include "base/core/result.h"
#include "base/net/framed_stream.h"

namespace conclave {

/// The client side of the key proof, run after the handshake. ErrorCode::denied: the peer has a
/// different key, or none.
Task<Result<void>> show_key(std::shared_ptr<FramedStream> stream,
                            std::shared_ptr<TlsKeyring> keyring);
/// The server side of the key proof.
Task<Result<void>> ask_for_key(std::shared_ptr<FramedStream> stream,
                               std::shared_ptr<TlsKeyring> keyring);

}  // namespace conclave
