#pragma once

/// What tokens grant at this agent. A server says it, from the rows that it has; the agent keeps it
/// for a while, and goes on with it while no server answers. Agent loop.

#include <cstddef>
#include <map>
#include <string>

#include "agent/acl/options.h"
#include "agent/acl/own_tokens.h"
#include "api/acl/grant.h"
#include "api/http/message.h"
#include "api/rpc/upstream.h"
#include "base/core/duration.h"
#include "base/core/result.h"
#include "base/net/repeats.h"
#include "base/run/clock.h"
#include "base/run/loop.h"

namespace conclave::agent {

struct GrantOptions {
  std::string node;  ///< This agent's, for what its recovery token grants.
  DownPolicy down = DownPolicy::extend_cache;
  /// How long an answer of a server is good. 0 on servers, which need not ask anybody else.
  Nanos keep{std::chrono::seconds(30)};
};

class Grants {
 public:
  /// References must outlive this object.
  Grants(Loop& loop, const Clock& clock, api::Upstream& upstream, OwnTokens& tokens,
         GrantOptions options);

  /// False: everybody may do everything.
  bool is_on() const { return tokens_.is_on(); }
  OwnTokens& tokens() { return tokens_; }
  /// What tokens grant is asked again, because access control itself may be another.
  void reconfigure(GrantOptions options);

  /// What the token with this secret grants; "" = the anonymous token. ErrorCode::denied `ACL not
  /// found` for a secret that nobody has.
  Task<Result<api::SharedGrant>> of(std::string secret);

  /// So many tokens are remembered; beyond that the one that was asked about longest ago goes.
  static constexpr std::size_t kept_max = 4'096;

 private:
  struct Kept {
    api::SharedGrant grant;
    Nanos good_until{};  ///< Boot time.
  };

  Task<Result<api::SharedGrant>> refresh(std::string secret, std::string key);
  Task<void> refresh_later(std::string secret, std::string key);
  Task<Result<api::SharedGrant>> ask(std::string secret);
  Task<Result<api::SharedGrant>> ask_once(std::string secret, std::string target);
  void keep(const std::string& key, const api::SharedGrant& grant);
  api::SharedGrant without_servers(const std::string& key, const Error& error);

  Loop& loop_;
  const Clock& clock_;
  api::Upstream& upstream_;
  OwnTokens& tokens_;
  GrantOptions options_;
  api::SharedGrant recovery_;
  std::map<std::string, Kept> kept_;  ///< By the hash of the secret.
  Repeats said_;
};

/// The answer of GET /v1/internal/acl/grant as a Grant.
Result<api::SharedGrant> read_grant(const std::string& json);

}  // namespace conclave::agent
