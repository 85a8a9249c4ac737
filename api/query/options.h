#pragma once

/// The query parameters that every read accepts: consistency mode, blocking, filter.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/model/consistency.h"
#include "base/core/duration.h"
#include "base/core/result.h"

namespace conclave::api {

struct ReadOptions {
  Consistency mode = Consistency::standard;
  std::optional<Nanos> max_stale;  ///< A stale read, repeated in standard mode if older.
  bool cached = false;             ///< ?cached: answered X-Cache: MISS.
  std::uint64_t index = 0;         ///< 0 = do not block.
  Nanos wait{};            ///< Default and maximum applied, without jitter; used when index > 0.
  std::string datacenter;  ///< "" = own.
  std::string near;
  std::string filter;
  std::vector<std::pair<std::string, std::string>> node_meta;
};

struct WaitLimits {
  Nanos default_wait{std::chrono::minutes(5)};
  Nanos max_wait{std::chrono::minutes(10)};
};

/// From decoded parameters. Errors have Consul's texts and ErrorCode::bad_request.
Result<ReadOptions> parse_read_options(
    const std::vector<std::pair<std::string_view, std::string_view>>& parameters,
    const WaitLimits& limits);

/// For a datacenter that is not known, in Consul's words.
Error no_path_error();

/// Refuses every datacenter but this one, `own`; "" means this one. ErrorCode::failed with Consul's
/// text.
Result<void> check_datacenter(std::string_view asked, std::string_view own);

/// wait + uniform [0, wait/16), from 64 random bits: keeps clients from all asking again at once.
Nanos with_jitter(Nanos wait, std::uint64_t random);

}  // namespace conclave::api
