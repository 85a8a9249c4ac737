#pragma once

/// Reads each change from the state once for all who follow changes on a loop, and hands it to
/// those who chose something of it. Whoever does not keep up is dropped, and reads on by himself
/// (reading.h): so a slow reader costs no more than `bytes_max`, and nobody waits for him.
///
/// Everything on the loop of the context.

#include <boost/container/deque.hpp>
#include <boost/intrusive/list.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "api/query/stream_position.h"
#include "base/core/duration.h"
#include "base/run/loop.h"
#include "daemon/access/context.h"
#include "daemon/access/watch/topic_index.h"
#include "daemon/stream/change.h"
#include "daemon/stream/selection.h"

namespace conclave::daemon {

class ChangeFeed : public std::enable_shared_from_this<ChangeFeed> {
 public:
  /// Somebody who follows changes. Must leave before he is destroyed.
  class Listener {
   public:
    static constexpr std::size_t bytes_max = 256 << 10;

    Listener() = default;
    virtual ~Listener();
    Listener(const Listener&) = delete;
    Listener& operator=(const Listener&) = delete;

   protected:
    /// From join() to leave().
    bool has_joined() const { return feed_ != nullptr; }
    /// He did not keep up, and gets nothing any more.
    bool is_dropped() const { return is_dropped_; }
    /// The next change that may concern him, in order; nullptr = there is none.
    std::shared_ptr<const ObjectChange> front() const;
    void pop_front();
    /// With what he took he has everything up to here, if nothing is left to take.
    StreamPosition through() const;

   private:
    friend class ChangeFeed;
    /// There is something to take, it was dropped, its rights may have changed, or the server is
    /// cut off.
    virtual void wake() = 0;
    void take(const std::shared_ptr<const ObjectChange>& change);
    void drop();
    void be_due();

    std::shared_ptr<ChangeFeed> feed_;
    const Selection* selection_ = nullptr;
    StreamPosition since_;  ///< He joined, or was dropped, with everything up to here.
    /// Mostly none or one: std::deque takes half a kilobyte even for none.
    boost::container::deque<std::shared_ptr<const ObjectChange>, void,
                            boost::container::deque_options<boost::container::block_size<8U>>::type>
        changes_;
    std::size_t bytes_ = 0;
    bool is_dropped_ = false;
    /// Among those who are to be woken.
    boost::intrusive::list_member_hook<boost::intrusive::link_mode<boost::intrusive::auto_unlink>>
        due_place_;
  };

  /// `context` outlives this object.
  explicit ChangeFeed(AccessContext& context) : context_(context) {}
  /// Subscribes to changes; later calls do nothing.
  void start();

  /// From now on he gets what comes after `since`, the newest revision of a snapshot that was
  /// opened in this turn without suspending since. The selection must outlive him.
  void join(Listener& listener, const Selection& selection, StreamPosition since);
  void leave(Listener& listener);
  std::size_t listeners() const { return listeners_.size(); }

 private:
  /// While much happens, the changes of so much time are read together.
  static constexpr Nanos pause = std::chrono::microseconds(500);

  void plan();
  static Task<void> hand_out_later(std::weak_ptr<ChangeFeed> weak, Loop* loop, Nanos after);
  void hand_out();
  void wake_some();

  AccessContext& context_;
  TopicIndex<Listener> index_;
  std::vector<Listener*> listeners_;
  boost::intrusive::list<Listener,
                         boost::intrusive::member_hook<Listener, decltype(Listener::due_place_),
                                                       &Listener::due_place_>,
                         boost::intrusive::constant_time_size<false>>
      due_;  ///< To be woken.
  bool is_started_ = false;
  bool is_waking_ = false;
  std::uint64_t revision_ = 0;   ///< Handed out up to here.
  std::uint64_t acl_index_ = 0;  ///< Meta::acl_index as of then.
  bool is_planned_ = false;
  Nanos handed_out_at_{};
};

}  // namespace conclave::daemon
