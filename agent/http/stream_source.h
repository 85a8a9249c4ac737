#pragma once

/// /v1/stream of a server, as an agent reads it: whole events. If the server fails, it goes on at
/// another one with the ID of the last event. On the link's loop.

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "agent/link/link.h"
#include "api/http/message.h"
#include "base/core/result.h"
#include "base/run/loop.h"

namespace conclave::agent {

/// The end of the last whole event in a part of a stream; 0 = there is none. `id` becomes that of
/// the last one that has any.
std::size_t end_of_events(std::string_view text, bool is_sse, std::string& id);
/// Whole events, without those that somebody with everything up to `id` has already.
std::string events_after(std::string_view events, bool is_sse, std::string_view id);
/// Whether one who has everything up to `id` has it up to `other`, too.
bool has_come_to(std::string_view id, std::string_view other);
/// Whether the last of these is a bookmark: who was told them has everything so far.
bool has_caught_up(std::string_view events);
/// Whether the stream ends after these.
bool tells_of_error(std::string_view events);
/// The last one of each parameter counts.
void add_to_address(api::Request& request, std::string_view name, std::string_view value);

class StreamSource {
 public:
  /// `body`: nullptr = it asks for what comes after the event `id`. `link` outlives this object.
  StreamSource(Link& link, api::Request request, bool is_sse, std::string id,
               std::unique_ptr<api::BodyStream> body);

  /// "" = the stream has ended, or leave() was called. An error: no server goes on with it.
  Task<Result<std::string>> next();
  /// Of the last event that next() has returned.
  const std::string& id() const { return id_; }
  bool is_sse() const { return is_sse_; }
  void leave();

 private:
  Task<bool> go_on_elsewhere();

  Link& link_;
  const api::Request request_;
  const bool is_sse_;
  std::string id_;
  std::unique_ptr<api::BodyStream> body_;
  /// Otherwise an end means that the server stops.
  bool may_end_;
  std::string rest_;  ///< Of an event that has not arrived whole.
  const std::shared_ptr<api::CallCancel> cancel_ = std::make_shared<api::CallCancel>();
  bool is_left_ = false;
};

}  // namespace conclave::agent
