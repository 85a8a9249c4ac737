#pragma once

/// What somebody follows: a set of objects, by their kinds and names and by a filter expression. A
/// change is about it if the object is in the set afterwards, or was before.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/result.h"
#include "daemon/access/key_range.h"
#include "daemon/access/watch/interest.h"
#include "daemon/stream/change.h"
#include "daemon/stream/kind.h"

namespace conclave::daemon {

class Selection {
 public:
  /// One connection can ask for so many things.
  static constexpr std::size_t subjects_max = 256;

  /// `on`: "kv", "kv:app/color", "kv:app/*"; none = everything. The filter accepts objects of each
  /// kind by their own members; a kind without them is left out.
  static Result<Selection> parse(const std::vector<std::string>& on, std::string_view filter);

  static Selection of_keys(KeyRange range);

  /// By name. The filter is not asked.
  bool names(std::string_view subject) const;
  /// Whether an object is in the set.
  bool has(const ObjectKind& kind, const ObjectVersion& version) const;
  bool has_any(const ObjectKind& kind) const { return find(kind) != nullptr; }
  /// What all names of the kind that are chosen begin with.
  std::string common_prefix(const ObjectKind& kind) const;
  /// The subjects as keys, so that a TopicIndex finds who follows what.
  const Interest& interest() const { return interest_; }

 private:
  struct ChosenKind {
    const ObjectKind* kind;
    Accepts accepts;  ///< Empty: all of them.
  };
  const ChosenKind* find(const ObjectKind& kind) const;

  Interest interest_;
  std::vector<ChosenKind> kinds_;
  std::optional<KeyRange> subjects_;  ///< Set: only these, although the interest may be wider.
};

}  // namespace conclave::daemon
