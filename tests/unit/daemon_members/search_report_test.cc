#include "daemon/cluster/members/cluster_join.h"

#include <gtest/gtest.h>

namespace conclave::daemon {
namespace {

TEST(SearchReport, lists_found_and_missing_servers_and_attempts) {
  Search search{.self = "n1", .has_cluster = true, .wanted = 3};
  search.missing = {"n2 (10.0.0.2:8300)", "n3 (10.0.0.3:8300)"};
  search.failures = {"10.0.0.2:8300: connection refused"};
  EXPECT_EQ(describe(search),
            "No cluster leader: 1 of 3 servers found (n1); missing: n2 (10.0.0.2:8300), n3 "
            "(10.0.0.3:8300); tried 10.0.0.2:8300: connection refused");
}

TEST(SearchReport, lists_servers_without_a_cluster) {
  EXPECT_EQ(describe({.self = "n1", .wanted = 3, .found = {"n2"}}),
            "Waiting to bootstrap a cluster: 2 of 3 servers found (n1, n2)");
  EXPECT_EQ(describe({.self = "n1"}), "Waiting to join a cluster: no other server found");
  EXPECT_EQ(describe({.self = "n1", .found = {"n2"}}), "Waiting to join a cluster: found n2");
}

TEST(SearchReport, truncates_a_long_join_list) {
  const Search search{.self = "n1", .failures = std::vector<std::string>(9, "x")};
  EXPECT_TRUE(describe(search).ends_with("tried x; x; x; x; x; x; x; x; and others"));
}

}  // namespace
}  // namespace conclave::daemon
