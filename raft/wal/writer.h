#pragma once

/// Appends batches to the last segment with one durable write each, starts new segments and removes
/// old ones. Everything blocks except begin_append(); it has no thread of its own (see
/// raft/wal/wal.h). After any error the caller must end the process: a retried fsync may succeed
/// without the data.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/core/duration.h"
#include "base/core/result.h"
#include "raft/core/snapshot.h"
#include "raft/wal/format.h"
#include "raft/wal/open_segment.h"
#include "raft/wal/recovery.h"
#include "raft/wal/summary.h"

namespace conclave::raft {

struct WriterOptions {
  std::string directory;
  std::uint64_t segment_bytes = 64 << 20;
  /// How far zeros are written ahead, so that a batch goes onto blocks that were written before.
  /// Little, because batches wait meanwhile, and at the same place on all servers.
  std::uint64_t fill_bytes = 256 << 10;
  std::size_t spares_max = 2;
  /// With less free disk space, segments end early and no spares are kept. So the log takes little
  /// more than the entries that are still needed.
  std::uint64_t low_space_bytes = 0;
};

class LogWriter {
 public:
  /// Creates a new log whose first batch contains `first` and boot counter 1. After a crash it
  /// exists completely or not at all.
  static Result<LogWriter> create(WriterOptions options, const LogIdentity& identity,
                                  std::string first);
  /// The same for a log that begins after `base`, with this hard state and no entries.
  static Result<LogWriter> create_after(WriterOptions options, const LogIdentity& identity,
                                        const LogBase& base, const HardState& hard_state);
  /// Continues a recovered log: removes leftovers, zeroes everything after the end, and writes a
  /// batch with the next boot counter.
  static Result<LogWriter> resume(WriterOptions options, const LogContents& log);

  /// Writes unsealed records, the last of which is a commit record, as one batch, and returns when
  /// it is durable. An entry at an existing index replaces that entry and all after it.
  Result<void> append(std::string& records);
  /// The same for a caller that does the write itself. Only for small direct writes onto blocks
  /// that were written before; otherwise returns nullopt, and append() must be used. Afterwards
  /// call end_append() if everything was written, or finish_append() to write the rest.
  std::optional<OpenSegment::Write> begin_append(std::string& records);
  const OpenSegment::Write& begun() const { return begun_; }
  void end_append(std::size_t bytes);
  Result<void> finish_append(std::size_t bytes);
  /// Replaces the log by one that begins after `base`, with these records as its first batch. Hard
  /// state, boot counter and batch numbers continue. A crash leaves the old log or the new one.
  Result<void> reset(const LogBase& base, std::string& records);
  /// Removes segments whose entries all lie at or before `through`.
  Result<void> release(Index through);
  /// Writes zeros ahead of the next batch. Call it when there is nothing else to do.
  bool wants_filling() const;
  Result<void> fill_ahead();

  /// See OpenSegment::is_deleted().
  bool is_deleted() const { return file_.is_deleted(); }

  const LogSummary& summary() const { return summary_; }
  /// How long the last batch took to become durable.
  Nanos last_write() const { return last_write_; }
  /// The path of the segment being written.
  std::string path() const;

 private:
  explicit LogWriter(WriterOptions options) : options_(std::move(options)) {}

  static Result<LogWriter> prepare(WriterOptions options, const LogIdentity& identity);
  Result<void> write_first(std::string records);
  Result<void> open_last(const LogContents& log);
  Result<void> roll(std::size_t batch_bytes);
  std::string take_segment_file();
  Result<void> begin_segment(const std::string& path, std::size_t batch_bytes,
                             bool begins_anew = false);
  Result<void> publish(const std::string& path);
  void replace_from_first_entry(std::string& records) const;
  void seal(std::string& records);
  const OpenSegment::Write& lay_out(std::string_view records);
  Result<void> write_batch(std::string& records);
  bool is_low_on_space() const;
  Result<void> grow_to(std::uint64_t end);
  std::uint64_t fill_target(std::uint64_t end) const;
  void take_up(std::string_view records);
  Result<void> drop_segment(std::uint64_t id);

  WriterOptions options_;
  LogIdentity identity_;
  LogSummary summary_;
  std::vector<SegmentExtent> segments_;  ///< The last one is being written.
  std::vector<std::string> spares_;
  std::uint64_t last_batch_ = 0;

  OpenSegment file_;
  std::uint32_t seed_ = 0;
  std::uint64_t capacity_ = 0;  ///< A batch must not go beyond this offset.
  OpenSegment::Write begun_;    ///< The write started by begin_append().
  Nanos began_{};               ///< When the last append began, by the boot clock.
  Nanos last_write_{};
};

}  // namespace conclave::raft
