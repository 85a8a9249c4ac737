#pragma once

/// What comes next for somebody who follows changes, read from the state. Depends on the rows, his
/// position and what he asked for only, so that every server tells him the same.

#include <cstddef>
#include <cstdint>
#include <optional>

#include "daemon/access/authorization/permitted_rows.h"
#include "daemon/access/list_output.h"
#include "daemon/access/watch/all_changes.h"
#include "daemon/store/rows.h"
#include "daemon/stream/event_batch.h"
#include "daemon/stream/selection.h"

namespace conclave::daemon {

/// What he wants to be told, and may be.
struct WatchFilter {
  const Selection& selection;
  Detail detail = Detail::object;
  MaySee may_see;
};

/// Adds the change if it concerns him. False: the batch is full.
bool add_change(EventBatch& batch, const std::shared_ptr<const ObjectChange>& change,
                const WatchFilter& filter);

/// Where to go on if one has everything up to `after`: there, unless changes after it are gone, or
/// it is later than everything that has ever happened here.
StreamPosition next_known(const ReadRows& rows, StreamPosition after);

struct ChangeSpan {
  StreamPosition after;
  std::uint64_t until = 0;  ///< The last revision to be looked at.
  /// Of several changes of an object, only one, which says what it is now. One that comes after
  /// `until` counts, too: it is told when it is its turn.
  bool only_newest = false;
};

/// Looked at in one go: a millisecond or two.
inline constexpr std::size_t changes_read_max = 4096;

/// Adds what concerns him, until the batch is full or changes_read_max rows were looked at. Returns
/// how far he has come: to the end of the span if nothing was left. Requires: next_known() is
/// where it begins.
StreamPosition read_changes(const ReadRows& rows, const ChangeSpan& span, const WatchFilter& filter,
                            EventBatch& batch);

/// Visits every selected object as it is now, as if it had just been set.
void visit_selected(const PermittedRows& rows, const Selection& selection, Detail detail,
                    FunctionRef<void(const WatchEvent&)> visit);

}  // namespace conclave::daemon
