#pragma once

/// The agent's cache for reads with ?cached. Each answer is kept up to date by a blocking query of
/// the agent's own, and is still given, however old, while no server can be reached. It is dropped
/// when nobody has asked for ten minutes. Main thread.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "agent/link/link.h"
#include "api/http/message.h"
#include "base/core/result.h"
#include "base/run/clock.h"
#include "base/run/metrics.h"

namespace conclave::agent {

struct ViewOptions {
  std::size_t views_max = 1'024;              ///< Beyond that, every read goes to a server.
  std::uint64_t bytes_max = 32ull << 20;      ///< Limit for the total size of all cache entries.
  std::uint64_t view_bytes_max = 4ull << 20;  ///< A longer answer is not kept.
  Nanos idle_max{std::chrono::minutes(10)};
};

class ReadCache {
 public:
  /// References outlive this object.
  ReadCache(Loop& main, const Clock& clock, Link& link, ViewOptions options, Metrics& metrics);
  ~ReadCache() { stop(); }
  void stop();

  /// True for requests whose answers are cached: catalog and health reads with ?cached that do not
  /// block.
  static bool serves(const api::Request& request);
  /// With `X-Cache: MISS` from a server, or with `HIT` and its `Age` from the cache.
  Task<api::Response> read(api::Request request);

 private:
  struct View;
  struct State;
  static Task<api::Response> answer(std::shared_ptr<State> state, api::Request request);
  static Task<void> refresh(std::shared_ptr<State> state, std::shared_ptr<View> view);

  const std::shared_ptr<State> state_;
};

/// How old an answer may be according to a Cache-Control header; nullopt: any age.
/// ErrorCode::bad_request `Invalid Cache-Control header.`.
Result<std::optional<Nanos>> age_allowed(std::string_view header);

}  // namespace conclave::agent
