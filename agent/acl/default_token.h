#pragma once

/// The first handler of every client request. It strips the internal headers that only nodes may
/// set when they forward a request, and adds the agent's default token to a request that has none,
/// whichever node handles it. One per HTTP loop.

#include <memory>

#include "agent/acl/own_tokens.h"
#include "api/http/server.h"

namespace conclave::agent {

class DefaultToken final : public api::HttpServer::Handler {
 public:
  /// References must outlive this object.
  DefaultToken(const OwnTokens& tokens, api::HttpServer::Handler& next)
      : tokens_(tokens), next_(next) {}

  Task<api::Response> handle(api::Request request) override;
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
