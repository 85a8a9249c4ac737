#pragma once

/// Calls to the servers that auth methods name: API servers of Kubernetes, and issuers of tokens.
/// A login needs no token, so any client can cause them. Therefore they run on a thread of their
/// own, few at a time, each with a limit in time and size, and logins that need the same document
/// share one fetch.

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <thread>

#include "api/codec/json_value.h"
#include "api/http/client.h"
#include "base/core/duration.h"
#include "base/core/result.h"
#include "base/run/clock.h"
#include "base/run/condition.h"
#include "base/run/loop.h"

namespace conclave::daemon {

struct AccessContext;

/// Used on the loop that it is given. In all calls, `ca` is PEM, and "" means the system's CAs.
class AuthServers {
 public:
  AuthServers(Loop& loop, const Clock& clock);
  ~AuthServers();
  AuthServers(const AuthServers&) = delete;
  AuthServers& operator=(const AuthServers&) = delete;

  /// The JSON that comes with a status of 200 or 201.
  Task<Result<api::JsonValue>> ask(api::ClientRequest request, std::string ca);

  /// The document at `url`, cached for an hour. While it cannot be fetched, the cached one is
  /// returned for up to a day.
  Task<Result<api::JsonValue>> cached(std::string url, std::string ca);
  /// The same from a fetch that began at the boot time `since` or later. One document is fetched at
  /// most once a second, so this may wait that long.
  Task<Result<api::JsonValue>> fetched_since(std::string url, std::string ca, Nanos since);

 private:
  struct Call;
  /// All times are boot times.
  struct Document {
    explicit Document(Loop& loop) : fetch_ended(loop) {}

    std::optional<api::JsonValue> json;
    Nanos fetched_at{};            ///< When the fetch of `json` began.
    std::optional<Error> failure;  ///< Of the last fetch.
    std::optional<Nanos> ended_at;
    bool is_fetching = false;
    Condition fetch_ended;
  };

  std::shared_ptr<Document> document_at(const std::string& url, const std::string& ca);
  Task<void> fetch(std::shared_ptr<Document> document, std::string url, std::string ca);
  /// On the thread of calls.
  Task<void> make_call(std::shared_ptr<Call> call);

  Loop& loop_;
  const Clock& clock_;
  const api::ProxySettings proxies_ = api::proxies_of_environment();
  std::map<std::string, std::shared_ptr<Document>> documents_;  ///< By URL and CA.
  std::size_t running_calls_ = 0;
  Condition call_ended_;

  /// By CA; on the thread of calls. One for the system's CAs takes 50 ms to build.
  std::map<std::string, std::shared_ptr<TlsContext>> tls_contexts_;
  Loop calls_{"auth"};
  std::thread thread_;
};

/// Those of the context. The first use starts their thread.
AuthServers& auth_servers(AccessContext& context);

}  // namespace conclave::daemon
