#include "daemon/core/request/watch/change_relay.h"

#include <gtest/gtest.h>

#include <boost/asio/post.hpp>

namespace conclave::daemon::change_relay_test {
namespace {

using Revisions = std::vector<std::uint64_t>;

class Relay : public testing::Test {
 protected:
  /// The batch's log index is ten times its revision.
  void append(std::uint64_t revision) {
    const auto changes = std::make_shared<ChangeSet>();
    changes->revision = revision;
    relay.append(10 * revision, changes);
  }

  Loop main{"main"};
  Loop front{"front"};
  ChangeRelay relay{main};
  Revisions on_main;
  Revisions on_front;
  ChangeRelay::Receiver near{relay, main,
                             [this](const ChangeSet& one) { on_main.push_back(one.revision); }};
  ChangeRelay::Receiver far{relay, front, [this](const ChangeSet& one) {
                              far.catch_up();
                              on_front.push_back(one.revision);
                            }};
};

TEST_F(Relay, wakes_another_loop_once_and_before_later_handlers) {
  for (const std::uint64_t revision : {1U, 2U, 3U}) {
    append(revision);
    relay.release();
  }
  append(4);
  EXPECT_EQ(on_main, (Revisions{1, 2, 3}));
  EXPECT_EQ(on_front, Revisions());
  boost::asio::post(front.executor(), [this] { EXPECT_EQ(on_front, on_main); });
  EXPECT_EQ(front.run_ready(), 2U);
}

TEST_F(Relay, lets_a_receiver_catch_up_with_acknowledged_writes_or_with_a_snapshot) {
  append(1);
  relay.release();
  append(2);
  far.catch_up();
  EXPECT_EQ(on_front, Revisions{1});
  far.catch_up_with(19);
  EXPECT_EQ(on_front, Revisions{1});
  far.catch_up_with(20);
  EXPECT_EQ(on_front, (Revisions{1, 2}));
  relay.release();
  front.run_ready();
  EXPECT_EQ(on_front, on_main);
}

TEST_F(Relay, frees_a_long_backlog_without_recursion) {
  for (std::uint64_t revision = 1; revision <= 100'000; ++revision) append(revision);
  relay.release();
  EXPECT_EQ(on_main.size(), 100'000U);
}

}  // namespace
}  // namespace conclave::daemon::change_relay_test
