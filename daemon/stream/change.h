#pragma once

/// One change of one object, for all who follow it: what it says is written once for all of them.

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "api/query/stream_position.h"
#include "daemon/store/rows.h"
#include "daemon/stream/kind.h"
#include "daemon/tables/changes.h"

namespace conclave::daemon {

using api::StreamPosition;

/// An object before or after a change.
struct ObjectVersion {
  std::string row;  ///< Empty: it is not there, or nothing is known of it.
  /// What it can be chosen by: "kv:app/color", "service:web".
  std::vector<std::string> subjects;
};

/// How somebody sees a change: for him the object was set, or it has gone from what he follows.
enum class Seen : std::uint8_t { set, gone };
/// What he is told of the object. `both`: as it was before, too.
enum class Detail : std::uint8_t { name, object, both };

class ObjectChange {
 public:
  /// Requires: its kind is shown. `rows`: the state as it is now.
  static std::shared_ptr<const ObjectChange> read(const ReadRows& rows, std::string_view change_key,
                                                  const ChangeRow& row);
  /// An object as it is, as if it had just been set.
  static std::shared_ptr<const ObjectChange> of_object(const ReadRows& rows, const ObjectKind& kind,
                                                       std::string_view key, std::string_view row);

  const StreamPosition& at() const { return at_; }
  const ObjectKind& kind() const { return *kind_; }
  const std::string& key() const { return key_; }
  const ObjectVersion& now() const { return now_; }
  const ObjectVersion& before() const { return before_; }
  /// The node of a service instance, which its row does not name; "" for others.
  const std::string& node() const { return node_; }
  bool is_erased() const { return is_erased_; }
  std::size_t bytes() const { return key_.size() + now_.row.size() + before_.row.size(); }

  /// The members of its JSON object, without the ID.
  const std::string& json(Seen sight, Detail detail) const;
  /// The same under another of its names, by its place among the subjects: a claim has several.
  std::string json_as(Seen sight, Detail detail, std::size_t name) const;
  /// The same in a few words: "kv set app/color". `with_ids`: followed by ObjectKind::ids as words
  /// like "Node=db-1", and no word contains a space.
  std::string line(Seen sight, std::size_t name, bool with_ids) const;

 private:
  /// `node`: "" = that of now.
  ObjectChange(const ReadRows& rows, const ObjectKind& kind, std::string_view key,
               std::string_view node);
  const std::string& row(Seen sight) const { return sight == Seen::set ? now_.row : before_.row; }
  std::string name(Seen sight, std::size_t place) const;
  std::vector<ObjectId> ids(Seen sight) const;

  StreamPosition at_;
  const ObjectKind* kind_;
  std::string key_;
  ObjectVersion now_;
  ObjectVersion before_;
  std::string node_;
  std::string known_as_;  ///< Its name, if nothing else is known of what was erased.
  std::string by_;        ///< As in ChangeRow.
  std::uint64_t time_ms_ = 0;
  bool is_erased_ = false;
  /// The values of such keys are not kept, and it was too late to read them from the state.
  bool lacks_value_ = false;
  bool lacks_old_value_ = false;
  /// By sight and detail, as they were first asked for.
  mutable std::array<std::string, 6> json_;
};

/// The subject of a name: "kv:" and the name, in small letters if case does not matter.
std::string subject_of(const ObjectKind& kind, std::string_view name);
/// All by which somebody may have chosen the object, as it is and as it was. None: its kind is not
/// shown.
std::vector<std::string> subjects_of(const ChangeRow& row);
/// The place of a row of the changes table.
StreamPosition position_of(std::string_view change_key);

}  // namespace conclave::daemon
