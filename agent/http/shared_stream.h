#pragma once

/// Streams of changes that several clients of an agent follow alike, read from a server once for
/// all of them.
///
/// Everybody begins with a stream of his own. When that has told him everything so far, he goes on
/// with the others (SharedStreams::join). The server is read as fast as the fastest of them reads.
/// The latest events are kept for the others, and whoever falls further behind goes on by himself.
/// On the link's loop.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "agent/http/stream_source.h"
#include "api/http/message.h"
#include "base/run/condition.h"
#include "base/run/loop.h"

namespace conclave::agent {

class SharedStream : public std::enable_shared_from_this<SharedStream> {
 public:
  /// Of events that are kept.
  static constexpr std::size_t bytes_max = 1 << 20;
  using Events = std::shared_ptr<const std::string>;

  SharedStream(Loop& loop, std::unique_ptr<StreamSource> source)
      : loop_(loop), source_(std::move(source)), forgotten_(source_->id()), changed_(loop) {}

  bool has_ended() const { return has_ended_; }
  /// Whether it has everything after the event `id`.
  bool covers(std::string_view id) const { return has_come_to(id, forgotten_); }
  /// Where one who has everything up to `id` goes on. Requires: covers(id).
  std::uint64_t place_after(std::string_view id) const;
  void join() { ++clients_; }
  void leave();

  /// The events at a place; the next ones are one place further. nullptr: they are not kept any
  /// more, the stream has ended, or `is_gone` has become true.
  Task<Events> next(std::uint64_t place, const bool* is_gone);
  /// Makes all who wait look at `is_gone`.
  void wake() { changed_.notify_all(); }

 private:
  struct Piece {
    Events events;
    std::string id;  ///< Of the last event.
  };
  static Task<void> read(std::shared_ptr<SharedStream> self);
  void keep(std::string events);

  Loop& loop_;
  const std::unique_ptr<StreamSource> source_;
  std::deque<Piece> pieces_;
  std::uint64_t first_ = 0;  ///< The place of the first of them.
  std::size_t bytes_ = 0;
  std::string forgotten_;  ///< Everything up to here is not kept.
  std::size_t clients_ = 0;
  bool is_reading_ = false;
  bool has_ended_ = false;
  Condition changed_;
};

class SharedStreams {
 public:
  /// The stream with that identity for somebody who has everything up to source->id(). The source
  /// is taken if it is the first of its kind, and given up if there is one already. nullptr: that
  /// is too far ahead of him.
  std::shared_ptr<SharedStream> join(const std::string& identity, Loop& loop,
                                     std::unique_ptr<StreamSource>& source);

 private:
  std::map<std::string, std::weak_ptr<SharedStream>> streams_;
};

/// Equal for requests that can share a stream; "" = it is for one client only.
std::string stream_identity(const api::Request& request, bool is_sse);

}  // namespace conclave::agent
