// Tests how the agent rewrites client requests before they reach a handler.

#include "agent/acl/default_token.h"

#include <gtest/gtest.h>

namespace conclave::agent {
namespace {

/// Records the request it receives.
class Next final : public api::HttpServer::Handler {
 public:
  Task<api::Response> handle(api::Request&& request) override {
    seen = std::move(request);
    return at_once(api::Response{});
  }
  std::uint64_t body_limit(const api::Request&) const override { return 0; }
  api::Response body_too_large(const api::Request&, std::uint64_t) const override { return {}; }

  api::Request seen;
};

class ClientsRequest : public testing::Test {
 protected:
  /// Returns the headers that the next handler receives, by name.
  std::map<std::string, std::string> pass(const AccessOptions& options,
                                          std::vector<api::Header> headers) {
    const OwnTokens tokens(options, "");
    Next next;
    DefaultToken first(tokens, next);
    api::Request request;
    request.headers = std::move(headers);
    loop.spawn("request", handle(&first, std::move(request)));
    loop.run_ready();
    std::map<std::string, std::string> arrived;
    for (const api::Header& header : next.seen.headers) arrived[header.name] = header.value;
    return arrived;
  }
  static Task<void> handle(DefaultToken* first, api::Request request) {
    co_await first->handle(std::move(request));
  }

  Loop loop{"requests"};
};

TEST_F(ClientsRequest, without_a_token_uses_the_agent_default_token) {
  AccessOptions options{.enabled = true, .tokens = {{TokenUse::standard, "ours"}}};
  using Headers = std::map<std::string, std::string>;
  EXPECT_EQ(pass(options, {}), (Headers{{"x-consul-token", "ours"}}));
  EXPECT_EQ(pass(options, {{"x-consul-token", "own"}}), (Headers{{"x-consul-token", "own"}}));
  options.enabled = false;
  EXPECT_EQ(pass(options, {}), Headers{});
}

TEST_F(ClientsRequest, cannot_impersonate_a_node) {
  const auto arrived = pass({}, {{"x-conclave-node", "other"},
                                 {"x-conclave-node-id", "1"},
                                 {"x-conclave-agent-write", "1 7"},
                                 {"x-conclave-forwarded", "1"},
                                 {"x-conclave-takes-body", "1"},
                                 {"x-conclave-request-id", "mine"},
                                 {"content-type", "text/plain"}});
  EXPECT_EQ(arrived, (std::map<std::string, std::string>{{"content-type", "text/plain"},
                                                         {"x-conclave-request-id", "mine"}}));
}

}  // namespace
}  // namespace conclave::agent
