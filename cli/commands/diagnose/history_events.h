#pragma once

/// Recent changes from /v1/stream, as `why` and `top` use them.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "api/model/field.h"

namespace conclave::cli {

/// The fields of a changed object that the diagnostic commands need.
struct ChangedObject {
  std::string node;      ///< Set for checks only.
  std::string check_id;  ///< Set for checks only.
  std::string name;      ///< Set for checks only.
  std::string status;    ///< Set for checks only.
  std::string session;   ///< The session that holds the key.
  std::string service_id;
  std::uint64_t create_index = 0;

  static constexpr auto fields() {
    using C = ChangedObject;
    return api::FieldTable{api::field(0, "Node", &C::node),
                           api::field(0, "CheckID", &C::check_id),
                           api::field(0, "Name", &C::name),
                           api::field(0, "Status", &C::status),
                           api::field(0, "Session", &C::session),
                           api::field(0, "ServiceID", &C::service_id),
                           api::field(0, "CreateIndex", &C::create_index)};
  }
};

struct HistoryEvent {
  std::string id;      ///< The revision.
  std::string kind;    ///< Such as "kv" or "check". The last event is a "bookmark".
  std::string change;  ///< "set" or "delete".
  std::string name;    ///< The key, or for a check its service or node.
  std::string time;
  std::string by;  ///< AccessorID or address of the client; "" for a change made by a server.
  ChangedObject object;

  static constexpr auto fields() {
    using P = HistoryEvent;
    return api::FieldTable{api::field(0, "ID", &P::id),         api::field(0, "Kind", &P::kind),
                           api::field(0, "Change", &P::change), api::field(0, "Name", &P::name),
                           api::field(0, "Time", &P::time),     api::field(0, "By", &P::by),
                           api::field(0, "New", &P::object)};
  }
};

/// Parses one event per line, oldest first. Skips malformed lines.
std::vector<HistoryEvent> read_events(std::string_view lines);

}  // namespace conclave::cli
