#pragma once

/// The responses that have keys and values, as functions of the rows. They run on any thread.

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <span>
#include <string>

#include "api/etcd/watch.h"
#include "daemon/core/command/outcome.h"
#include "daemon/core/tables/etcd/keyspace.h"
#include "daemon/core/tables/etcd/range.h"
#include "daemon/ports/etcd/service/log_index.h"
#include "daemon/ports/etcd/service/response_writer.h"

namespace conclave::daemon::etcd {

struct RangePage {
  RangeTotals totals;
  std::int64_t keys = 0;      ///< In the response.
  std::string last_key = {};  ///< Only if the range has a limit.
};

/// Writes RangeResponse::kvs, and no other field.
RangePage write_keys(const ReadRows& rows, const Summary& summary, const RangeRequest& range,
                     Place at, std::optional<std::int64_t> known_count, ResponseWriter& writer);

/// A transaction that was planned or applied.
struct RanTxn {
  const TxnRequest& request;
  /// The client sent a Put or a DeleteRange, and gets the response of that operation.
  bool is_single_operation;
  EtcdOutcome outcome;
  bool has_changed;  ///< EtcdOutcome::revision is its own.
};

/// False if write_txn() needs no rows, and so need not wait until they have the revision.
bool needs_rows(const RanTxn& txn);
/// Reads the results from the history. Fails as `timed_out` if it has been compacted since.
EtcdError write_txn(const ReadRows& rows, const RanTxn& txn, ResponseWriter& writer);

/// What one response of a watch is to cover.
struct EventQuery {
  std::int64_t watch_id = 0;
  Interval keys = {};
  Place from = {};
  std::int64_t through = 0;
  std::int64_t header_revision = 0;
  bool has_puts = true;
  bool has_deletes = true;
  /// Events of later revisions have prev_kv.
  std::int64_t prev_kv_after = std::numeric_limits<std::int64_t>::max();
  /// Not 0: a revision is split so that no response with several events is larger.
  std::size_t fragment_bytes = 0;
  /// Not empty: the log has no events of the keys outside these.
  std::span<const LogSpan> spans = {};
};

struct EventBatch {
  std::size_t events = 0;  ///< 0: there is no response to send.
  Place next;              ///< Where to go on.
  bool is_fragment = false;
  std::int64_t compact_revision = 0;  ///< Not 0: the events are gone, and the log begins here.
};

/// Writes a WatchResponse with the next few whole revisions.
EventBatch write_events(const ReadRows& rows, const EventQuery& query, ResponseWriter& writer);

/// A checksum of the keys at a place, with their revisions and values.
std::uint32_t hash_keys(const ReadRows& rows, const Summary& summary, Place at, std::uint32_t seed);

}  // namespace conclave::daemon::etcd
