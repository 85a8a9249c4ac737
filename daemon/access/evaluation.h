#pragma once

/// What one evaluation of a query against one snapshot found, in terms that every protocol can map
/// to its own.

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>

#include "base/core/result.h"
#include "daemon/access/list_output.h"
#include "daemon/store/rows.h"

namespace conclave::daemon {

/// What a body holds.
enum class Form : std::uint8_t {
  json,
  stored,        ///< Bytes that a client stored: nothing that we vouch for.
  certificates,  ///< PEM.
  binary,        ///< A record of ours.
  missing,       ///< Nothing: what was asked for does not exist.
  missing_text,  ///< The same, said in a sentence.
  gone_text,     ///< A sentence: it existed, and is not kept any more.
};

struct Evaluation {
  std::uint64_t index = 0;         ///< Shown as 1 when it is 0.
  bool index_is_identity = false;  ///< Indexes have no order: any other one is news.
  bool found = true;               ///< False: subscribers go on waiting while it stays so.
  Form form = Form::json;
  std::uint64_t fence = 0;     ///< Fencing token of the key that was read; 0 = never locked.
  bool is_filtered = false;    ///< The holder of the token that was sent may not see all of it.
  bool is_news = false;        ///< Whatever the index says: he may see something else than before.
  std::optional<Error> error;  ///< Set: it could not be evaluated, and nothing else counts.
  ListBody body;               ///< Put in by who evaluates; queries write to a ListOutput.

  std::uint64_t shown_index() const { return std::max<std::uint64_t>(index, 1); }
  static Evaluation refused(Error error) {
    Evaluation refusal;
    refusal.error = std::move(error);
    return refusal;
  }
  /// Whether somebody who was told the index `known` has something to learn.
  bool is_newer_than(std::uint64_t known) const {
    if (is_news) return true;
    return index_is_identity ? shown_index() != known : shown_index() > known;
  }
};

/// Evaluates against rows, and writes the body to the output; called again after each change, on
/// any thread. Must depend on its captures and the rows only, and may see rows that end too early:
/// then nobody looks at what it made of them (metered_rows.h).
using Evaluate = std::function<Evaluation(const ReadRows& rows, ListOutput& output)>;

}  // namespace conclave::daemon
