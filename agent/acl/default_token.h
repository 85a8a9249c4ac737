#pragma once

/// The first handler of every client request; one per HTTP loop. Strips the internal headers that
/// only a forwarding node may set. A request without a token gets this agent's default token, even
/// if another node will handle the request.

#include <memory>

#include "agent/acl/own_tokens.h"
#include "api/http/server.h"

namespace conclave::agent {

class DefaultToken final : public api::HttpServer::Handler {
 public:
  /// References must outlive this object.
  DefaultToken(const OwnTokens& tokens, api::HttpServer::Handler& next)
      : tokens_(tokens), next_(next) {}

  Task<api::Response> handle(api::Request&& request) override;
  std::uint64_t body_limit(const api::Request& head) const override {
    return next_.body_limit(head);
  }
  std::shared_ptr<api::BodySink> body_sink(const api::Request& head) const override;
  api::Response body_too_large(const api::Request& head,
                               std::uint64_t declared_bytes) const override {
    return next_.body_too_large(head, declared_bytes);
  }

 private:
  bool is_for(const api::Request& request) const;
  void give_to(api::Request& request) const;

  const OwnTokens& tokens_;
  api::HttpServer::Handler& next_;
};

}  // namespace conclave::agent
