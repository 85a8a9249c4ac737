#pragma once

/// One command while it is applied: the rows it may change, the revision its changes are stamped
/// with, and what others have to be told about them afterwards. apply() makes one, passes it to the
/// files beside this one, and ends it with finish().

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/model/history.h"
#include "api/model/record.h"
#include "daemon/core/command/command.h"
#include "daemon/core/state/change_set.h"
#include "daemon/core/store/rows.h"
#include "daemon/core/tables/changes.h"
#include "daemon/core/tables/history/version_chain.h"
#include "daemon/core/tables/jobs.h"
#include "daemon/core/tables/meta.h"

namespace conclave::daemon {

class Step {
 public:
  /// `rows` are an overlay if the command may still be refused after its first write.
  Step(Rows& rows, const ApplyTime& time);

  const ReadRows& rows() const { return rows_; }
  Meta& meta() { return meta_; }
  std::uint64_t now_ms() const { return time_.cluster_time_ms; }
  /// For display only.
  Nanos wall_time() const { return time_.wall_time; }
  /// What this command's changes are stamped with: one more than the present revision.
  std::uint64_t revision() const { return meta_.revision + 1; }

  /// Where the next change of an object is going to be recorded.
  ChangePlace next_change() const { return {revision(), sub_index_}; }

  /// Rows of indexes: no change is recorded for them.
  void put(std::string_view key, std::string_view row);
  void erase(std::string_view key);
  template <class T>
  void put_record(std::string_view key, const T& value) {
    put(key, api::encode_record(value));
  }
  /// Rows of the catalog's indexes.
  template <class Ref>
  void put_index(std::string_view key, Ref ref) {
    end_index(key);
    if (keeps_catalog_versions()) ref.written_at = revision();
    put_record(key, ref);
  }
  void erase_index(std::string_view key);
  bool keeps_catalog_versions() const { return meta_.feature_level >= catalog_versions_level; }
  /// Rows of objects: each is a row of the changes table as well.
  void put_object(TopicKind kind, std::string_view name, std::string_view key,
                  std::string_view row);
  /// Puts a KV entry, and wakes its watchers. All but its version chain may be borrowed from the
  /// row that it replaces.
  void put_key(const KvView& entry);
  void erase_object(TopicKind kind, std::string_view name, std::string_view key);

  /// Wakes those who wait for the topic.
  void touch(TopicKind kind, std::string name = {});
  /// Raises the index of one service or node to this revision, and wakes.
  void bump_service(std::string_view service);
  void bump_node(std::string_view node);
  /// The service has no instance, the node is gone: its index row goes, the extinction index is
  /// now, and who waits is woken.
  void service_extinct(std::string_view service);
  void node_extinct(std::string_view node);
  void session_began(const api::Session& session);
  void session_ended(const std::string& id);
  void check_changed(std::string_view node, const std::string& id);
  /// Counts as a change, because only changes reach the leader's timers.
  void check_renewed(std::string_view node, const std::string& id);
  void node_changed(const std::string& node) { changes_.nodes.push_back(node); }
  void removed_key() { changes_.removed_keys = true; }
  void armed_lock_delay() { changes_.armed_lock_delays = true; }
  /// Something ends or begins by itself at that cluster time (overdue.h).
  void expect_deadline(std::uint64_t at_ms);
  std::vector<zookeeper::Effect>& zookeeper_effects() { return changes_.zookeeper; }

  /// True while one more slice fits into this command's row limit.
  bool has_room() const;
  /// Replaces that limit.
  void limit_rows(std::size_t rows) { rows_max_ = rows; }
  /// Rows that were only read count against that limit too, an eighth each.
  void note_read(std::size_t rows) { rows_touched_ += rows / 8; }
  /// Removals to be done before the command ends, from the back; what does not fit becomes a job.
  std::vector<Removal>& pending() { return pending_; }

  bool has_bounded_steps() const { return meta_.feature_level >= bounded_steps_level; }
  bool has_atomic_steps() const { return meta_.feature_level >= atomic_steps_level; }
  /// A transaction may be refused if its removals do not fit, so only their rows count.
  void begin_transaction() { is_transaction_ = true; }
  /// Whether each KiB counts as a row, so that a removal may end in the middle of a slice.
  bool counts_bytes() const { return has_bounded_steps() && !is_transaction_; }
  bool must_stop() const { return counts_bytes() && !has_room(); }

  /// True the first time that this command asks: the node's services are still to be raised.
  bool begin_raising(std::string_view node);
  /// Counts the rows toward StepSizes::dependent_rows. False: that limit was reached already.
  bool take_dependent(std::size_t rows, std::size_t bytes);
  /// Leaves work to the command's job. Unlike a pending removal, it may follow a transaction.
  void defer(Removal work) { deferred_.push_back(std::move(work)); }
  std::vector<Removal>& deferred() { return deferred_; }
  /// Takes what is pending or deferred, for a job.
  std::vector<Removal> take_unfinished();

  /// What TrimHistory asks for. False: it stopped at its limit.
  bool trim_history(std::uint64_t bytes);

  /// A change of Meta alone also counts.
  void mark_changed() { changed_ = true; }
  bool changed() const { return changed_; }

  /// Ends the command: writes what is pending as a job, trims the changes table, raises the
  /// revision if anything changed, and adds to `changes`.
  Outcome finish(Outcome outcome, ChangeSet& changes);

 private:
  bool keeps_history() const { return meta_.feature_level >= history_level; }
  const api::HistoryConfig& history();
  bool keeps_values_of(std::string_view key);
  std::string encode_change(const ChangeRow& change, const KvView* entry);
  void record_change(ChangeRow change, const KvView* entry = nullptr);
  void end_index(std::string_view key);
  void keep_version(ChangeOp end, std::string_view key, std::string_view row);
  void keep_job(Outcome& outcome);

  Rows& rows_;
  ApplyTime time_;
  Meta meta_;
  const std::uint64_t catalog_before_;  ///< ChangeRow::catalog_before of this command's changes.
  std::optional<api::HistoryConfig> history_;  ///< Read when it is first needed.
  ChangeSet changes_;
  std::vector<Removal> pending_;
  std::vector<Removal> deferred_;
  std::set<std::string> raised_nodes_;
  std::size_t dependent_rows_ = 0;
  bool is_transaction_ = false;
  std::set<std::string, std::less<>> bumped_;  ///< Index rows that have this revision already.
  std::size_t rows_touched_ = 0;
  std::size_t rows_max_;
  std::uint64_t versions_added_ = 0;
  std::uint32_t sub_index_ = 0;
  bool changed_ = false;
};

}  // namespace conclave::daemon
