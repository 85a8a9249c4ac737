#pragma once

/// The changes table: what each revision changed, in order. Resumable streams and history reads use
/// it. It is trimmed from the front, by bytes and age (api::HistoryConfig): a watcher resuming at a
/// revision below Meta::changes_floor has missed changes.
///
/// Since history_level a change also says what was there before it. An old row holds the revision
/// at which it was written (ModifyIndex), where the change before it is. So an object's versions
/// are a chain, and the state at revision R, for every R from Meta::changes_floor on, is the
/// present one without the changes after R (daemon/core/tables/history/history.h).

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "api/model/field.h"
#include "base/core/duration.h"
#include "daemon/core/tables/history/version_chain.h"

namespace conclave::daemon {

struct KvView;  ///< kv.h

/// Below history_level the oldest changes go once there are more than this, or their rows have more
/// bytes than this together.
inline constexpr std::uint64_t changes_count_max = 65'536;
inline constexpr std::uint64_t changes_bytes_max = 16 << 20;

enum class ChangeOp : std::uint8_t { put = 0, erase = 1 };

}  // namespace conclave::daemon

template <>
inline constexpr std::uint64_t conclave::api::enum_end<conclave::daemon::ChangeOp> = 2;

namespace conclave::daemon {

/// One change of one object. Views: a stored row is read in place, and written without copying.
struct ChangeRow {
  std::uint64_t topic = 0;  ///< A TopicKind (daemon/core/state/change_set.h).
  ChangeOp op = ChangeOp::put;
  std::string_view name;  ///< KV key, session id, node, service or member name.
  std::string_view key;   ///< Row key of the object.
  std::string_view row;   ///< Its new row; empty when erased.
  // Since history_level.
  std::string_view old_row = {};  ///< What `row` replaced; empty: nothing.
  std::string_view by = {};       ///< Command::by: who asked for it; "" = a server.
  std::uint64_t time_ms = 0;      ///< Unix time, by the clock of the leader then.
  /// Both rows are without their values: the operator does not want them kept.
  bool without_values = false;
  /// Of a node, service or check: at which revision any of them had changed before this one.
  std::uint64_t catalog_before = 0;
  /// Since named_nodes_level, of a service instance: its node. `key` has it in small letters only.
  std::string_view node = {};
  /// Since release_0_3_level, for a put of a key: `row` lacks the value, which is in the key's row,
  /// or in `old_row` of the change that replaced it. row_written_by() in history/history.h finds
  /// it.
  bool value_is_elsewhere = false;
  /// Since atomic_steps_level: a removal was unfinished at the revision before this change.
  bool is_amid_removal = false;

  static constexpr auto fields() {
    using api::field;
    return api::FieldTable{field(1, "Topic", &ChangeRow::topic),
                           field(2, "Op", &ChangeRow::op),
                           field(3, "Name", &ChangeRow::name),
                           field(4, "Key", &ChangeRow::key),
                           field(5, "Row", &ChangeRow::row),
                           field(6, "OldRow", &ChangeRow::old_row),
                           field(7, "By", &ChangeRow::by),
                           field(8, "Time", &ChangeRow::time_ms),
                           field(9, "WithoutValues", &ChangeRow::without_values),
                           field(10, "CatalogBefore", &ChangeRow::catalog_before),
                           field(11, "Node", &ChangeRow::node),
                           field(12, "ValueIsElsewhere", &ChangeRow::value_is_elsewhere),
                           field(13, "AmidRemoval", &ChangeRow::is_amid_removal)};
  }
};

/// When the newest change that was trimmed was made, if there is a limit of age. Without it, the
/// state of a time before the oldest change that is kept would count as unknown.
struct HistoryFloor {
  std::uint64_t revision = 0;  ///< It holds while Meta::changes_floor is this.
  std::uint64_t time_ms = 0;   ///< Unix time.
  static constexpr auto fields() {
    return api::FieldTable{api::field(1, "Revision", &HistoryFloor::revision),
                           api::field(2, "Time", &HistoryFloor::time_ms)};
  }
};

/// The record of a key's change with both of its rows stripped of their values.
std::string without_values(ChangeRow change);
/// Encodes a put of a key with ChangeRow::value_is_elsewhere. `entry` is its new row.
std::string without_new_value(ChangeRow change, KvView entry);
/// Whether the object is a KV entry.
bool is_of_key(const ChangeRow& change);
/// As in ChangeRow::time_ms.
std::uint64_t to_unix_ms(Nanos unix_time);

/// [revision BE][sub-index BE]: order of keys is order of changes.
std::string change_key(std::uint64_t revision, std::uint32_t sub_index);
/// The revision in such a key.
std::uint64_t change_revision(std::string_view change_key);

/// An index of the changes of KV keys, by key and revision: of every deletion, so that deleted keys
/// are found again, and of every eighth version of a key, whose version chain leads to the seven
/// before it (version_chain.h). It costs writers little, because most changes have no row in it.
struct KeyVersionRow {
  std::uint64_t sub_index = 0;          ///< Of the change at that revision.
  std::string_view version_chain = {};  ///< Of the row that it wrote.
  static constexpr auto fields() {
    return api::FieldTable{api::field(1, "SubIndex", &KeyVersionRow::sub_index),
                           api::field(2, "Trail", &KeyVersionRow::version_chain)};
  }
};

/// Row keys whose escaped form is longer are cut and followed by a hash there: they are not in
/// order.
inline constexpr std::size_t key_version_bytes_max = 440;

/// The row of a change in the index, if it has one.
std::optional<KeyVersionRow> index_row(const ChangeRow& change, ChangePlace at);
/// The same for the put of this entry.
std::optional<KeyVersionRow> index_row(const KvView& entry, ChangePlace at);
/// [op][row key, escaped and ended][revision BE]; `kv_key` is the row key of the KV entry.
std::string key_version_key(ChangeOp op, std::string_view kv_key, std::uint64_t revision);
/// What the keys of such rows begin with whose row keys begin with `kv_prefix`; if it is cut, there
/// are others, too.
std::string key_versions_below(ChangeOp op, std::string_view kv_prefix);

}  // namespace conclave::daemon
