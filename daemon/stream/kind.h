#pragma once

/// The kinds of objects whose changes can be followed: a row for each in kind.cc. Whatever differs
/// between them is in their row.

#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/result.h"
#include "daemon/state/change_set.h"
#include "daemon/tables/registry.h"

namespace conclave::daemon {

/// Whether a filter accepts an object, by its row.
using Accepts = std::function<bool(std::string_view row)>;

/// A member of every event, which tells objects of one name apart.
struct ObjectId {
  std::string_view member;
  std::string value;
  bool is_text = true;  ///< Otherwise `value` is JSON.
};

struct ObjectKind {
  std::string_view name;  ///< As in events, and in ?on=.
  TopicKind topic;        ///< As in the changes table.
  Table table;            ///< Where its objects are.
  bool ignores_case;      ///< Names are compared without case.
  /// The names by which an object can be chosen; events show the first one.
  std::vector<std::string> (*names)(std::string_view row);
  /// The object as JSON.
  void (*write)(std::string& out, std::string_view row);
  /// ErrorCode::failed if the expression names what such objects do not have.
  Result<Accepts> (*parse_filter)(std::string_view expression);
  /// nullptr: its name says which object it is.
  std::vector<ObjectId> (*ids)(std::string_view row) = nullptr;
};

std::span<const ObjectKind> all_kinds();
/// nullptr: changes of these are not shown.
const ObjectKind* kind_of(TopicKind topic);

}  // namespace conclave::daemon
