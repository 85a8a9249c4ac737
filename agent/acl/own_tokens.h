#pragma once

/// The tokens that this agent uses for its own purposes: those of the configuration, and before
/// them those that were set over HTTP. Any thread.

#include <atomic>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "agent/acl/options.h"
#include "base/core/result.h"

namespace conclave::agent {

class OwnTokens {
 public:
  /// `file` keeps what is set over HTTP, if acl.enable_token_persistence says so; "" = nothing is
  /// kept (docs/internals/formats.md 1.6).
  OwnTokens(const AccessOptions& options, std::string file);

  /// Reads the file. An error names it.
  Result<void> load();
  /// Takes a new configuration. What was set over HTTP goes on being used. An error as of load() or
  /// set(), if tokens are kept from now on; the rest counts nevertheless.
  Result<void> reconfigure(const AccessOptions& options);

  /// False: there is no access control, and nobody needs a token.
  bool is_on() const { return is_on_.load(std::memory_order_relaxed); }
  /// The secret for that use, or else `default`; "" = none, or no access control. TokenUse::own
  /// stands in for `agent`, and nothing stands in for it.
  std::string secret_for(TokenUse use) const;
  /// True for the token that works without servers.
  bool is_recovery(std::string_view secret) const;

  /// "" = none from now on. An error if it could not be kept for the next start.
  Result<void> set(TokenUse use, std::string secret);

 private:
  std::string find(TokenUse use) const;
  Result<void> read_kept();
  Result<void> save() const;

  const std::string file_;
  std::atomic<bool> is_on_;
  mutable std::mutex mutex_;  ///< For all below.
  bool is_kept_;
  Secrets configured_;
  Secrets set_;  ///< Over HTTP.
};

/// What a name in /v1/agent/token/<name> means: those of acl.tokens.*, and Consul's older ones.
std::optional<TokenUse> token_use_named(std::string_view name);

}  // namespace conclave::agent
