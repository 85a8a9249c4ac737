#pragma once

/// Reads a key range at the current or an earlier revision. Returns structs, not a response body.

#include <cstdint>
#include <vector>

#include "api/model/kv.h"
#include "api/query/options.h"
#include "base/core/result.h"
#include "daemon/request/context.h"
#include "daemon/request/key_range.h"
#include "daemon/request/requester.h"

namespace conclave::daemon {

struct RangeRequest {
  KeyRange range;
  std::uint64_t revision = 0;  ///< 0 = the current one.
  std::uint64_t limit = 1000;  ///< The result is held in memory: read a large range in pages.
  api::ReadOptions options = {};
};

struct RangeResult {
  std::vector<api::KvEntry> entries;  ///< Ascending; only those that the requester may read.
  std::uint64_t revision = 0;         ///< The revision that was read.
  bool has_more = false;

  static constexpr auto fields() {
    using R = RangeResult;
    return api::FieldTable{api::field(1, "Entries", &R::entries),
                           api::field(2, "Revision", &R::revision),
                           api::field(3, "HasMore", &R::has_more)};
  }
};

/// Reason::compacted or Reason::future_revision if the revision cannot be read.
Task<Result<RangeResult>> read_range(AccessContext* context, const Requester* requester,
                                     RangeRequest request);

}  // namespace conclave::daemon
