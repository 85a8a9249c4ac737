#include "raft/net/address_book.h"

#include <gtest/gtest.h>

namespace conclave::raft {
namespace {

using Addresses = std::vector<std::string>;

constexpr Incarnation disk{1};
constexpr Incarnation other_disk{2};

class Book : public testing::Test {
 protected:
  Book() { book.set_members({{{"a"}, "a:1", disk}, {{"b"}, "b:1", disk}}); }
  AddressBook book{2};
};

TEST_F(Book, prefers_recorded_then_verified_then_reported_addresses) {
  EXPECT_EQ(book.addresses_of({"a"}), Addresses{"a:1"});
  book.suggest({"a"}, "a:3");
  EXPECT_EQ(book.addresses_of({"a"}), (Addresses{"a:1", "a:3"}));
  book.prove({"a"}, disk, "a:2");
  EXPECT_EQ(book.addresses_of({"a"}), (Addresses{"a:1", "a:2", "a:3"}));
  book.suggest({"a"}, "a:2");
  EXPECT_EQ(book.addresses_of({"a"}), (Addresses{"a:1", "a:2"}));
}

TEST_F(Book, changed_record_overrides_a_verified_address) {
  book.prove({"a"}, disk, "a:2");
  book.set_members({{{"a"}, "a:1", disk}, {{"c"}, "c:1", disk}});
  EXPECT_EQ(book.addresses_of({"a"}), (Addresses{"a:1", "a:2"}));
  book.set_members({{{"a"}, "a:4", disk}});
  EXPECT_EQ(book.addresses_of({"a"}), Addresses{"a:4"});
}

TEST_F(Book, other_disk_under_a_member_name_does_not_affect_the_member) {
  book.prove({"a"}, other_disk, "a:2");
  EXPECT_EQ(book.addresses_of({"a"}), Addresses{"a:1"});
  EXPECT_EQ(book.recorded({"a"}, disk), "a:1");
  EXPECT_EQ(book.recorded({"a"}, other_disk), "");
}

TEST_F(Book, former_members_are_still_found_and_unknown_peers_are_bounded) {
  book.set_members({{{"b"}, "b:1", disk}});
  EXPECT_FALSE(book.is_member({"a"}));
  EXPECT_EQ(book.addresses_of({"a"}), Addresses{"a:1"});
  book.prove({"x"}, disk, "x:1");
  book.prove({"y"}, disk, "y:1");
  EXPECT_EQ(book.addresses_of({"x"}), Addresses{"x:1"});
  EXPECT_EQ(book.addresses_of({"y"}), Addresses{});
}

TEST_F(Book, too_many_former_members_are_forgotten) {
  book.set_members({{{"c"}, "c:1", disk}});
  EXPECT_EQ(book.addresses_of({"a"}), Addresses{"a:1"});
  book.set_members({{{"d"}, "d:1", disk}});
  EXPECT_EQ(book.addresses_of({"a"}), Addresses{});
  EXPECT_EQ(book.addresses_of({"d"}), Addresses{"d:1"});
}

}  // namespace
}  // namespace conclave::raft
