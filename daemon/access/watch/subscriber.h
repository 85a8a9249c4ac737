#pragma once

/// One who is told when the answer to a query changes. Derive from it, subscribe to a WatchHub, and
/// call await_next() whenever you can take something.
///
///   subscribe() → await_next() → receive() → await_next() → receive() → ... → destruction
///
/// A blocking query of HTTP ends after the first receive(); a stream of events goes on. Whoever has
/// not called await_next() costs nothing: changes are not kept for him, and the next thing that he
/// receives is the newest state.
///
/// All on the loop of the hub. May be destroyed at any time, from within receive() too, and may
/// outlive the hub, which then says nothing more. One object holds everything, because there may be
/// a hundred thousand of them.

#include <boost/intrusive/list.hpp>
#include <boost/intrusive/set.hpp>
#include <cstdint>
#include <memory>

#include "base/core/duration.h"
#include "daemon/access/evaluation.h"

namespace conclave::daemon {

class Watches;
struct SharedQuery;

class Subscriber {
 public:
  Subscriber() = default;
  virtual ~Subscriber();
  Subscriber(const Subscriber&) = delete;
  Subscriber& operator=(const Subscriber&) = delete;

  /// Asks for one more receive(), as soon as there is something that was not received yet; never
  /// from within this call.
  void await_next();

 private:
  /// Something new, or its deadline has come, or Evaluation::error: after an error the next
  /// evaluation is received whatever it finds.
  virtual void receive(std::shared_ptr<const Evaluation> found) = 0;

  friend class Watches;
  friend struct SharedQuery;

  /// Links take themselves out when their subscriber dies.
  using Place = boost::intrusive::list_member_hook<
      boost::intrusive::link_mode<boost::intrusive::auto_unlink>>;
  using DeadlinePlace =
      boost::intrusive::set_member_hook<boost::intrusive::link_mode<boost::intrusive::auto_unlink>,
                                        boost::intrusive::optimize_size<true>>;

  std::weak_ptr<Watches> hub_;
  SharedQuery* query_ = nullptr;  ///< While the hub lives.
  std::uint64_t index_ = 0;       ///< The last one that was received.
  /// Evaluations of the query up to this one do not count.
  std::uint64_t after_ = 0;
  Nanos deadline_{};
  std::shared_ptr<const Evaluation> news_;  ///< To be received.
  /// Among those who wait for the query, or who have something to receive.
  Place place_;
  DeadlinePlace deadline_place_;
  // Last, so that what derives from this begins right behind them.
  bool found_ = true;    ///< As of the last evaluation.
  bool is_due_ = false;  ///< The deadline has come.

  struct EarlierDeadline {
    bool operator()(const Subscriber& a, const Subscriber& b) const {
      return a.deadline_ < b.deadline_;
    }
  };
  using List =
      boost::intrusive::list<Subscriber,
                             boost::intrusive::member_hook<Subscriber, Place, &Subscriber::place_>,
                             boost::intrusive::constant_time_size<false>>;
  using Deadlines = boost::intrusive::multiset<
      Subscriber,
      boost::intrusive::member_hook<Subscriber, DeadlinePlace, &Subscriber::deadline_place_>,
      boost::intrusive::compare<EarlierDeadline>, boost::intrusive::constant_time_size<false>>;
};

}  // namespace conclave::daemon
