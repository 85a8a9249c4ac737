#pragma once

/// The rows as they were at an earlier revision, made of the present ones and the changes since
/// (changes.h). What reads keys or the registry reads the past of them with the same code.

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/core/result.h"
#include "daemon/store/rows.h"
#include "daemon/tables/changes.h"
#include "daemon/tables/history/retention.h"
#include "daemon/tables/kv.h"
#include "daemon/tables/meta.h"

namespace conclave::daemon {

/// What is known of the past of the keys that begin with `keys`; with "", of everything.
class History {
 public:
  /// Both arguments outlive this object.
  explicit History(const ReadRows& rows, std::string_view keys = {});

  /// The present ones, with all changes that are kept of these keys.
  const ReadRows& rows() const { return with_retained_ ? *with_retained_ : rows_; }
  const Meta& meta() const { return meta_; }
  std::string_view keys() const { return keys_; }
  /// Of this revision and earlier ones, changes may be missing.
  std::uint64_t floor() const { return floor_; }

  /// Whether they are still known as of that revision; the error says which is the oldest.
  Result<void> check(std::uint64_t revision) const;
  /// A revision at which they were as at that time.
  Result<std::uint64_t> revision_at(std::uint64_t unix_ms) const;

 private:
  const ReadRows& rows_;
  const std::string_view keys_;
  const Meta meta_;
  std::uint64_t floor_;  ///< Like the next as in Shelf.
  std::uint64_t floor_ms_ = UINT64_MAX;
  std::optional<RetainedRows> with_retained_;
};

/// When the first change was made from that revision on, as Unix time.
std::optional<std::uint64_t> next_change_ms(const ReadRows& rows, std::uint64_t revision);
/// When a revision was made, as Unix time; nullopt: that is not known any more.
std::optional<std::chrono::milliseconds> time_of_revision(const ReadRows& rows,
                                                          std::uint64_t revision);

/// What a KV entry's first change at a revision was; nullopt: there was none. `kv_key` is its row
/// key. `place` is that of the change among those of the revision: where it probably is, and then
/// where it was.
std::optional<ChangeRow> first_change(const ReadRows& rows, std::string_view kv_key,
                                      std::uint64_t revision, std::uint32_t& place);
/// The same for its last change at that revision.
std::optional<ChangeRow> last_change(const ReadRows& rows, std::string_view kv_key,
                                     std::uint64_t revision);

/// Keys, nodes, services and checks are those of then, with their indexes. Everything else is as it
/// is now. A scan ends with the table that it begins in. Views that get() returns live as long as
/// this object and those of the rows below. These may end too early
/// (daemon/access/metered_rows.h): then what is found is of no use, but still fits together.
class RowsAtRevision final : public ReadRows {
 public:
  /// Requires: History::check(). Only its keys may be asked for. `kept` outlives this object.
  RowsAtRevision(const History& kept, std::uint64_t revision)
      : rows_(kept.rows()), keys_(kept.keys()), revision_(revision) {}

  std::optional<std::string_view> get(std::string_view key) const override;
  void scan(std::string_view from, Visitor visit) const override;
  void scan_prefix_from(std::string_view prefix, std::string_view from,
                        Visitor visit) const override;

  /// True: a key was read whose value of then was not kept; it is shown empty.
  bool lacks_values() const { return lacks_values_; }

 private:
  using Entries = std::map<std::string, std::string_view, std::less<>>;

  std::optional<std::string_view> entry_then(std::string_view key, std::string_view now) const;
  std::optional<std::string_view> entry_beside_last(std::string_view key) const;
  std::optional<std::string_view> entry_before(std::string_view key, ChangePlace change) const;
  ChangePlace nearest_change(std::string_view key, const KvView& entry) const;
  std::optional<ChangePlace> next_indexed(ChangeOp op, std::string_view key) const;
  void scan_entries(std::string_view from, Visitor visit) const;
  Entries next_deleted(std::string& position, std::string_view end) const;

  const ReadRows& catalog() const;

  const ReadRows& rows_;
  const std::string_view keys_;
  const std::uint64_t revision_;
  mutable bool lacks_values_ = false;
  mutable ChangePlace last_found_;  ///< The change that had the last entry of then.
  mutable int guesses_left_ = 8;    ///< For entry_beside_last(): one more for each that was right.
  mutable std::unique_ptr<const ReadRows> catalog_;  ///< Made when it is first needed.
};

}  // namespace conclave::daemon
