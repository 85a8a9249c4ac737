#include "daemon/operations/verification/digest.h"

#include <fmt/format.h>

#include <map>
#include <thread>

#include "base/run/file.h"
#include "daemon/core/store/memory_rows.h"
#include "daemon/operations/verification/hasher.h"
#include "tests/unit/daemon_store/store_fixture.h"

namespace conclave::daemon {
namespace {

StateDigest digest_of_rows(const MemoryRows& rows, std::uint64_t index = 1) {
  DigestBuilder builder;
  rows.scan("", [&](std::string_view key, std::string_view row) {
    builder.add(key, row);
    return true;
  });
  return std::move(builder).finish(index, rows.state_hash());
}

std::string numbered_key(int number) { return fmt::format("k{:05}", number); }

TEST(Digest, small_states_differ_at_exact_keys) {
  MemoryRows rows;
  for (const char* key : {"a", "ka", "kb", "kd", "ke", "za"}) rows.put(key, "row");
  struct Case {
    std::map<std::string, std::optional<std::string>> changes;
    std::vector<KeySpan> spans;
  };
  const Case cases[] = {
      {{}, {}},
      {{{"kb", "other"}}, {{"kb", "kd"}}},
      {{{"kc", "extra"}}, {{"kb", "kd"}}},
      {{{"ka", std::nullopt}}, {{"k", "kb"}}},
      {{{"ka", "1"}, {"kb", "2"}, {"ke", "3"}}, {{"ka", "kd"}, {"ke", ""}}},
      {{{"a", "other"}}, {{"a", ""}}},
      {{{"ma", "another table"}, {"za", std::nullopt}}, {{"m", ""}, {"z", ""}}},
  };
  for (const Case& one : cases) {
    MemoryRows changed = rows;
    for (const auto& [key, row] : one.changes) row ? changed.put(key, *row) : changed.erase(key);
    EXPECT_EQ(differing_spans(digest_of_rows(rows), digest_of_rows(changed)), one.spans);
    EXPECT_EQ(differing_spans(digest_of_rows(changed), digest_of_rows(rows)), one.spans);
  }
}

TEST(Digest, a_large_state_has_bounded_ranges_and_a_difference_stays_local) {
  MemoryRows rows;
  for (int i = 0; i < 10'000; ++i) rows.put(numbered_key(i), "row");
  const StateDigest before = digest_of_rows(rows);
  EXPECT_LE(before.ranges.size(), digest_ranges_max);
  ASSERT_GT(before.ranges.size(), digest_ranges_max / 4);

  const std::string boundary = before.ranges[100].from;
  rows.erase(boundary);
  EXPECT_EQ(differing_spans(before, digest_of_rows(rows)),
            (std::vector<KeySpan>{{before.ranges[99].from, before.ranges[101].from}}));

  // With many more rows elsewhere, this server cuts its ranges more coarsely.
  rows.put(boundary, "row");
  for (int i = 0; i < 20'000; ++i) rows.put("z" + numbered_key(i), "row");
  EXPECT_EQ(differing_spans(before, digest_of_rows(rows)), (std::vector<KeySpan>{{"z", ""}}));
}

TEST(Digest, rows_that_the_store_did_not_write_are_not_intact) {
  DigestBuilder builder;
  builder.add("ka", "row");
  EXPECT_FALSE(std::move(builder).finish(1, 42).is_intact());
}

class Hashing : public StoreTest {
 protected:
  StateDigest wait() {
    while (hasher.is_hashing()) std::this_thread::yield();
    return *hasher.digest();
  }
  StateHasher hasher;
};

TEST_F(Hashing, sees_the_frozen_state_with_its_memtable) {
  open();
  MemoryRows expected;
  for (std::uint64_t index = 1; index <= 2; ++index) {
    commit(index, [&](Rows& rows) {
      for (int i = 0; i < 300; ++i) {
        const std::string row(i % 2 == 0 ? 5000 : 50, static_cast<char>('a' + index));
        rows.put(numbered_key(i), row);
        expected.put(numbered_key(i), row);
      }
    });
  }
  hasher.begin(store->freeze());
  put(3, numbered_key(299), "later");
  checkpoint();
  EXPECT_EQ(wait(), digest_of_rows(expected, 2));
  EXPECT_EQ(hasher.percent(), 100U);
}

TEST_F(Hashing, names_damaged_rows_and_goes_on) {
  open();
  commit(1, [](Rows& rows) {
    rows.put("k chunked", std::string(3000, 'x') + "in a chunk");
    rows.put("k flipped key", "row");
    rows.put("k in place", "in a leaf");
    rows.put("k intact", "row");
    rows.put("k wrong size", "row");
  });
  checkpoint();
  abandon();
  const std::string path = generation() + "/data.mdb";
  const std::string bytes = read_file(path).value();
  for (const char* text : {"in a chunk", "flipped key", "in a leaf"}) flip(path, bytes.find(text));
  flip(path, bytes.find("k wrong size") - 5);  // The highest byte of the node's size.
  open();
  hasher.begin(store->freeze());
  const StateDigest digest = wait();
  EXPECT_EQ(digest.damaged_keys,
            (std::vector<std::string>{"k chunked", "k &lipped key", "k in place", "k wrong size"}));
  EXPECT_EQ(digest.rows, 1U);
}

}  // namespace
}  // namespace conclave::daemon
