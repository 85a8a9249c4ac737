#pragma once

/// What has changed lately, as /v1/stream tells it, for commands that ask how something came about.

#include <string>
#include <string_view>
#include <vector>

#include "api/model/field.h"

namespace conclave::cli {

/// What such a command needs of the object that changed.
struct ChangedObject {
  std::string node;      ///< Of a check.
  std::string check_id;  ///< Of a check.
  std::string name;      ///< Of a check.
  std::string status;    ///< Of a check.
  std::string session;   ///< Who holds a key.

  static constexpr auto fields() {
    using C = ChangedObject;
    return api::FieldTable{api::field(0, "Node", &C::node), api::field(0, "CheckID", &C::check_id),
                           api::field(0, "Name", &C::name), api::field(0, "Status", &C::status),
                           api::field(0, "Session", &C::session)};
  }
};

struct HistoryEvent {
  std::string id;      ///< The revision.
  std::string kind;    ///< "kv", "check"; "bookmark" is the last one.
  std::string change;  ///< "set" or "delete".
  std::string name;    ///< The key; of a check its service, or its node.
  std::string time;
  std::string by;  ///< Who asked for it: a token's AccessorID or an address; "" = a server did it.
  ChangedObject object;

  static constexpr auto fields() {
    using P = HistoryEvent;
    return api::FieldTable{api::field(0, "ID", &P::id),         api::field(0, "Kind", &P::kind),
                           api::field(0, "Change", &P::change), api::field(0, "Name", &P::name),
                           api::field(0, "Time", &P::time),     api::field(0, "By", &P::by),
                           api::field(0, "New", &P::object)};
  }
};

/// One event a line, the oldest first. What cannot be read is left out.
std::vector<HistoryEvent> read_events(std::string_view lines);

}  // namespace conclave::cli
