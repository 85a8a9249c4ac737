#pragma once

/// The gRPC port of one loop, on an agent or a server: xDS, and the calls that consul-k8s needs.
/// Loop thread only.

#include <memory>

#include "agent/xds/discovery.h"
#include "agent/xds/http_api.h"
#include "api/http/exchange.h"
#include "api/http/server.h"
#include "base/run/loop.h"
#include "base/run/metrics.h"

namespace conclave::xds {

class Port final : private api::HttpServer::Handler {
 public:
  /// `http_limits` are those of the node's HTTP port.
  Port(Loop& loop, Node node, const api::HttpLimits& http_limits, Limits limits, Metrics& metrics);

  /// For adding sockets, and for sharing connections with the ports of other loops.
  api::HttpServer& server() { return server_; }
  void reconfigure(const api::HttpLimits& http_limits, Options options);
  /// Ends all streams with UNAVAILABLE, so that their clients connect elsewhere.
  Task<void> stop(Nanos grace);

 private:
  struct Method;
  static const Method* find_method(std::string_view path);

  Task<api::Response> handle(api::Request&& request) override;
  std::uint64_t body_limit(const api::Request&) const override { return 0; }
  api::Response body_too_large(const api::Request&, std::uint64_t) const override;
  bool speaks_http2() const override { return true; }
  std::unique_ptr<api::Multiplexer> multiplex(api::Multiplexer::Peer peer) override;
  Task<void> serve(std::shared_ptr<api::Exchange> exchange);

  Loop& loop_;
  HttpApi& http_;
  Discovery discovery_;
  const api::ExchangeHandler serve_;
  api::HttpServer server_;
};

}  // namespace conclave::xds
