#pragma once

/// The write-ahead log: the LogPort of production. Its bytes and recovery:
/// docs/internals/formats.md 2.
///
/// Most batches go onto blocks that were written before. Main starts these writes, and no thread
/// waits for them (raft/wal/async_writes.h). The wal thread does what may block: the first batch of
/// a segment, filling blocks in advance, removing segments, and all batches if the system or file
/// system does not support asynchronous direct writes.
///
/// Entries are read back on a third thread, which starts with the first read.
///
/// All members belong to main, except that the wal thread has writer and batch while it has jobs,
/// and the reading thread has the reader. Completions are posted to main. A failed write or sync
/// ends the process, because after a failed fsync the next one may report success without the data.

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <thread>
#include <vector>

#include "base/core/result.h"
#include "base/run/loop.h"
#include "base/run/metrics.h"
#include "raft/core/ports.h"
#include "raft/wal/async_writes.h"
#include "raft/wal/entry_reader.h"
#include "raft/wal/writer.h"

namespace conclave::raft {

struct WalOptions {
  std::string directory;  ///< <data_dir>/raft/wal; made by create().
  std::uint64_t segment_bytes = 64 << 20;
  /// How far zeros are written ahead of the end, so that batches go onto blocks that were written
  /// before.
  std::uint64_t fill_bytes = 256 << 10;
  std::uint64_t low_space_bytes = 0;  ///< See WriterOptions.
  /// Runs all writes and reads instead of the threads above, in order, and none after the log is
  /// destroyed. The crash explorer uses it to go step by step. Empty in production.
  std::function<void(std::function<void()>)> worker;
};

/// What was found at start.
struct RecoveredLog {
  LogIdentity identity;
  std::uint64_t boot_counter = 0;  ///< Counts this start too, durably.
  HardState hard_state;
  Index base_index;  ///< The checkpoint's.
  Term base_term;
  Configuration configuration;  ///< In force at base_index; empty if the log has none up to there.
  std::vector<Entry> entries;   ///< All after base, contiguous.
  Index commit_index;  ///< At least base_index. Entries up to here are applied before any read is
                       ///< served.
  bool torn = false;   ///< An invalid last batch was cut off.
  bool is_in_doubt = false;               ///< See Node::doubts_log().
  std::optional<Index> split_index = {};  ///< See Node::split_index().
  TermHistory terms;
  bool was_behind = false;  ///< The state came from a later snapshot; it now starts after it.
};

class Wal final : public LogPort {
 public:
  struct Opened {
    std::unique_ptr<Wal> wal;
    RecoveredLog recovered;
  };

  static bool exists(const std::string& directory);
  /// Creates the log of a new server with the entries that every founding member writes
  /// (first_entry()). After a crash it either exists with these entries or not at all. Error
  /// `exists`: there is a log already.
  static Result<Opened> create(const WalOptions& options, const LogIdentity& identity,
                               std::span<const Entry> first, Loop& main, Metrics& metrics);
  /// Recovers an existing log. `checkpoint` is the last entry that the state has applied durably.
  /// `installed` is set if that state came from a snapshot and nothing was applied since: if a
  /// crash then prevented reset(), it is done now. Errors: not_found; `corrupt` with segment,
  /// offset and what to do, after which this server must not vote with this log. `main` need not
  /// run yet.
  static Result<Opened> open(const WalOptions& options, Index checkpoint, Loop& main,
                             Metrics& metrics, const std::optional<LogBase>& installed = {});
  ~Wal() override;

  void write(const HardState* hard_state, std::span<const Entry> entries, Index commit,
             std::function<void()> durable) override;
  void reset(const LogBase& base, const HardState* hard_state, std::span<const Entry> entries,
             Index commit, std::function<void()> durable) override;
  void set_doubt(bool is_in_doubt) override;
  void set_split(Index index) override;
  void release(Index through) override;
  void read(const EntryRange& range, std::uint64_t bytes_max,
            std::function<void(Result<std::vector<Entry>>)> done) override;

 private:
  Wal(const WalOptions& options, const LogIdentity& identity, LogWriter writer, Loop& main,
      Metrics& metrics);
  void lay_out(const HardState* hard_state, std::span<const Entry> entries, Index commit,
               std::function<void()> durable);
  bool begin_batch();
  void begun_batch_ended(std::int64_t result);
  void finish_on_thread();
  void batch_is_durable();
  void look_for_deletion();
  void run_on_thread(std::function<Result<void>()> job, std::function<void()> then);
  void run_beside(std::function<void()> job);
  [[noreturn]] void die_of(const Error& error) const;

  Loop& main_;
  const std::string directory_;
  LogWriter writer_;
  std::size_t jobs_ = 0;                ///< Jobs that the wal thread has.
  std::unique_ptr<AsyncWrites> async_;  ///< Null if the system does not support it.
  bool begun_in_flight_ = false;        ///< An asynchronous write is pending.
  std::optional<Index> release_after_batch_;
  std::function<void(std::function<void()>)> worker_;
  std::optional<Loop> loop_;  ///< Empty if the options have a worker.
  std::thread thread_;
  EntryReader reader_;
  std::optional<Loop> reading_loop_;
  std::thread reading_thread_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);  ///< For handlers posted to main.

  std::string batch_;
  std::function<void()> durable_;  ///< Set while a write is in flight.
  Histogram& write_duration_;
  Counter& bytes_written_;
  Gauge& deleted_;
  Nanos next_look_{};  ///< For deletion, by the boot clock.
  bool is_deleted_ = false;
};

}  // namespace conclave::raft
