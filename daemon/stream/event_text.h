#pragma once

/// Events as they are sent: Server-Sent Events, JSON lines, or lines of words for shell scripts.
///
///   {"ID":"42","Kind":"kv","Change":"set","Name":"app/color","New":{...}}
///
/// The ID of an event says how far its reader has come. If more events of the same revision follow,
/// it has a place besides, so that he never takes half a transaction for the whole. To know that,
/// an event is written when the next one is there, or end() says that none is.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "daemon/stream/change.h"
#include "daemon/stream/position.h"

namespace conclave::daemon {

enum class StreamForm : std::uint8_t { json, sse, text, text_with_ids };

class EventText {
 public:
  /// Larger texts are sent before they go on.
  static constexpr std::size_t bytes_max = 64 << 10;

  explicit EventText(StreamForm form) : form_(form) {}

  /// Requires: what follows comes later in the order of changes. False: this one does not fit any
  /// more, and is for the next text.
  /// `name`: as in ObjectChange::json_as().
  bool add(std::shared_ptr<const ObjectChange> change, Seen sight, Detail detail,
           std::size_t name = 0);
  /// No more events of the last one's revision follow.
  void end();
  /// Up to the last event that was written; nullopt = there is none.
  std::optional<StreamPosition> through() const { return through_; }

  /// Everything that was asked for was sent up to here.
  void add_bookmark(StreamPosition at);
  /// Changes after `after`, up to `through`, are gone: nobody knows whether they were asked for.
  /// Without `is_seen`, whoever comes back is told again.
  void add_gap(StreamPosition after, StreamPosition through, bool is_seen);
  /// The objects follow as they are; what the reader knows of them does not count any more.
  void begin_snapshot();
  void add_object(const ObjectChange& object, Detail detail, std::size_t name = 0);
  void add_error(std::string_view message);

  bool is_empty() const { return text_.empty(); }
  std::string take() { return std::exchange(text_, {}); }

 private:
  struct Event {
    std::shared_ptr<const ObjectChange> change;
    Seen sight = Seen::set;
    Detail detail = Detail::object;
    std::size_t name = 0;
  };
  bool is_lines() const { return form_ == StreamForm::text || form_ == StreamForm::text_with_ids; }
  void write(const Event& event, StreamPosition id);
  void write(std::optional<StreamPosition> id, const ObjectChange& change, Seen sight,
             Detail detail, std::size_t name);
  void write(std::optional<StreamPosition> id, std::string_view members, std::string_view line);

  StreamForm form_;
  std::string text_;
  std::optional<Event> last_;  ///< Not written yet.
  std::optional<StreamPosition> through_;
};

}  // namespace conclave::daemon
