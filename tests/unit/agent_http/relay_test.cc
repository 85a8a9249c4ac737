// How an agent tracks the resume position of a relayed stream. Failover itself is tested in
// tests/e2e/cluster/stream_test.py.
#include "agent/http/stream_source.h"

#include <gtest/gtest.h>

namespace conclave::agent {
namespace {

struct Case {
  std::string_view text;
  bool is_sse;
  std::string_view whole;  ///< The part that consists of complete events.
  std::string_view id;     ///< "7" means unchanged.
};

TEST(StreamRelay, whole_events_and_their_ids) {
  constexpr Case cases[] = {
      {"", false, "", "7"},
      {"{\"ID\":\"42-1\",\"Kind\"", false, "", "7"},
      {"{\"ID\":\"42-1\"}\n{\"ID\":\"42\"}\n{\"ID\":\"43\"", false,
       "{\"ID\":\"42-1\"}\n{\"ID\":\"42\"}\n", "42"},
      {"{\"ID\":\"42\"}\n{\"Kind\":\"snapshot\"}\n", false,
       "{\"ID\":\"42\"}\n{\"Kind\":\"snapshot\"}\n", "42"},
      {"42 kv set a\n- snapshot\n43 k", false, "42 kv set a\n- snapshot\n", "42"},
      {"id: 42\ndata: {\"ID\":\"42\"}\n", true, "", "7"},
      {"id: 42\ndata: {\"ID\":\"42\"}\n\nid: 43\n", true, "id: 42\ndata: {\"ID\":\"42\"}\n\n",
       "42"},
      {"data: {\"Kind\":\"snapshot\"}\n\n", true, "data: {\"Kind\":\"snapshot\"}\n\n", "7"},
  };
  for (const Case& one : cases) {
    std::string id = "7";
    EXPECT_EQ(one.text.substr(0, end_of_events(one.text, one.is_sse, id)), one.whole) << one.text;
    EXPECT_EQ(id, one.id) << one.text;
  }
}

TEST(StreamRelay, skips_events_the_client_already_has) {
  EXPECT_EQ(events_after("42-0 kv set a\n42 kv set b\n43 kv set c\n", false, "42-0"),
            "42 kv set b\n43 kv set c\n");
  EXPECT_EQ(events_after("42-0 kv set a\n42 kv set b\n43 kv set c\n", false, "42"),
            "43 kv set c\n");
  EXPECT_EQ(events_after("9 kv set a\n10 kv set b\n", false, "10"), "");
  EXPECT_EQ(events_after("42 kv set a\n- error gone\n", false, "42"), "- error gone\n");
  EXPECT_EQ(events_after("id: 42\ndata: {}\n\nid: 43\ndata: {}\n\n", true, "42"),
            "id: 43\ndata: {}\n\n");
}

TEST(StreamRelay, forwards_the_bookmarks_of_an_idle_cluster) {
  const std::string json = "{\"ID\":\"42\",\"Kind\":\"bookmark\"}\n";
  const std::string sse = "id: 42\ndata: " + json + "\n";
  EXPECT_EQ(events_after("42 bookmark\n", false, "42"), "42 bookmark\n");
  EXPECT_EQ(events_after(json, false, "42"), json);
  EXPECT_EQ(events_after(sse, true, "42"), sse);
  EXPECT_EQ(events_after("41 bookmark\n42 kv set a bookmark\n", false, "42"), "");
}

TEST(StreamRelay, does_not_mistake_user_data_for_an_error) {
  EXPECT_TRUE(ends_with_error("42 kv set a\n- error gone\n"));
  EXPECT_TRUE(ends_with_error("{\"Kind\":\"error\",\"Error\":\"gone\"}\n"));
  EXPECT_TRUE(ends_with_error("id: 42\ndata: {}\n\ndata: {\"Kind\":\"error\"}\n\n"));
  EXPECT_FALSE(ends_with_error("{\"ID\":\"42\",\"New\":{\"Meta\":{\"Kind\":\"error\"}}}\n"));
  EXPECT_FALSE(ends_with_error(""));
}

}  // namespace
}  // namespace conclave::agent
