#pragma once

/// Requests to the external servers of auth methods: Kubernetes API servers and token issuers. A
/// login needs no token, so any client can trigger these requests. They therefore run on a separate
/// thread, with limits on concurrency, time and size. Logins that need the same document share one
/// fetch.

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

/// Use only on the constructor's loop. In all calls, `ca` is PEM, and "" means the system's CAs.
class AuthServers {
 public:
  AuthServers(Loop& loop, const Clock& clock);
  ~AuthServers();
  AuthServers(const AuthServers&) = delete;
  AuthServers& operator=(const AuthServers&) = delete;

  /// Sends the request and returns its JSON body. Fails unless the status is 200 or 201.
  Task<Result<api::JsonValue>> ask(api::ClientRequest request, std::string ca);

  /// Returns the document at `url`, cached for an hour. If fetching fails, the stale copy is
  /// returned for up to a day.
  Task<Result<api::JsonValue>> cached(std::string url, std::string ca);
  /// Returns the document at `url` from a fetch that began at or after `since` (boot clock). A
  /// document is fetched at most once a second, so this may wait up to a second.
  Task<Result<api::JsonValue>> fetched_since(std::string url, std::string ca, Nanos since);

 private:
  struct Call;
  /// All timestamps use the boot clock.
  struct Document {
    explicit Document(Loop& loop) : fetch_ended(loop) {}

    std::optional<api::JsonValue> json;
    Nanos fetched_at{};            ///< When the fetch of `json` began.
    std::optional<Error> failure;  ///< The error of the last fetch.
    std::optional<Nanos> ended_at;
    bool is_fetching = false;
    Condition fetch_ended;
  };

  std::shared_ptr<Document> document_at(const std::string& url, const std::string& ca);
  Task<void> fetch(std::shared_ptr<Document> document, std::string url, std::string ca);
  /// Runs on the worker thread.
  Task<void> make_call(std::shared_ptr<Call> call);

  Loop& loop_;
  const Clock& clock_;
  const api::ProxySettings proxies_ = api::proxies_of_environment();
  std::map<std::string, std::shared_ptr<Document>> documents_;  ///< By URL and CA.
  std::size_t running_calls_ = 0;
  Condition call_ended_;

  /// Keyed by CA; worker thread only. Cached because loading the system's CAs takes 50 ms.
  std::map<std::string, std::shared_ptr<TlsContext>> tls_contexts_;
  Loop calls_{"auth"};
  std::thread thread_;
};

/// Returns the context's AuthServers. The first call starts the worker thread.
AuthServers& auth_servers(AccessContext& context);

}  // namespace conclave::daemon
