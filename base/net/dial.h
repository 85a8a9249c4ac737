#pragma once

/// Connects to another node's port: TCP connection, TLS handshake if the cluster has a key or
/// certificates, hello, answer.

#include <functional>
#include <memory>
#include <string>

#include "base/core/result.h"
#include "base/net/framed_stream.h"
#include "base/net/hello.h"
#include "base/run/loop.h"

namespace conclave {

struct DialOptions {
  std::string address;  ///< "host:port"; names are resolved each time.
  Hello hello;
  Nanos timeout{};  ///< For the whole procedure.
  NodeTls tls{};
  Nanos silence_max = std::chrono::seconds(5);  ///< See set_link_options().
  StreamMeter meter{};
  /// Of strangers: looks at whom TLS has led to, and returns the details of the hello. Without TLS,
  /// nothing is said.
  std::function<Result<std::string>(const TlsStream& tls)> examine{};
};

struct Dialled {
  std::shared_ptr<FramedStream> stream;  ///< Open unless the peer refused.
  HelloAnswer answer;
};

/// Fails if nobody there speaks this protocol; the error names the address.
Task<Result<Dialled>> dial(Loop& loop, DialOptions wish);

}  // namespace conclave
