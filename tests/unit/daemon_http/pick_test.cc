// Tests how one instance is picked for a client, and from which candidates.

#include <cmath>

#include "daemon/ports/http/pick_choice.h"
#include "tests/unit/daemon_http/server_fixture.h"

namespace conclave::daemon {
namespace {

constexpr int pick_count = 10'000;

class PickChoice : public testing::Test {
 protected:
  static std::vector<PickCandidate> instances(int count) {
    std::vector<PickCandidate> list;
    for (int n = 0; n < count; ++n) list.push_back({.name = "host-" + std::to_string(n)});
    return list;
  }
  std::string pick(const PickOptions& pick_options, const std::vector<PickCandidate>& from) {
    return from[pick_one(pick_options, from, memory_, rng_)].name;
  }
  /// Counts how often each instance is picked, using a different key each time.
  std::map<std::string, int> picks(PickOptions pick_options,
                                   const std::vector<PickCandidate>& from) {
    std::map<std::string, int> counts;
    for (int n = 0; n < pick_count; ++n) {
      pick_options.key = "user-" + std::to_string(n);
      ++counts[pick(pick_options, from)];
    }
    return counts;
  }

  PickMemory memory_;
  Rng rng_{7};
};

// Allows five standard deviations. The counts are deterministic.
void expect_share(int count, double share) {
  const double expected = share * pick_count;
  EXPECT_NEAR(count, expected, 5 * std::sqrt(expected * (1 - share)));
}

TEST_F(PickChoice, random_and_hash_are_uniform) {
  const auto from = instances(10);
  for (const PickBy by : {PickBy::random, PickBy::hash, PickBy::weighted}) {
    const auto counts = picks({.by = by}, from);
    ASSERT_EQ(counts.size(), from.size());
    for (const auto& [name, count] : counts) expect_share(count, 0.1);
  }
}

TEST_F(PickChoice, weights_count) {
  auto from = instances(4);
  from[1].weight = 3;
  from[2].weight = 0;
  from[3].weight = 4;
  for (const PickBy by : {PickBy::weighted, PickBy::hash}) {
    auto counts = picks({.by = by}, from);
    expect_share(counts["host-0"], 0.125);
    expect_share(counts["host-1"], 0.375);
    EXPECT_EQ(counts["host-2"], 0);
    expect_share(counts["host-3"], 0.5);
  }
  for (PickCandidate& one : from) one.weight = 0;
  expect_share(picks({.by = PickBy::weighted}, from)["host-2"], 0.25);
}

TEST_F(PickChoice, round_robin_continues_across_instance_churn) {
  auto from = instances(3);
  const PickOptions pick_options{.by = PickBy::round_robin};
  EXPECT_EQ(pick(pick_options, from), "host-0");
  EXPECT_EQ(pick(pick_options, from), "host-1");
  from.erase(from.begin() + 1);
  EXPECT_EQ(pick(pick_options, from), "host-2");
  EXPECT_EQ(pick(pick_options, from), "host-0");
  from.push_back({.name = "host-00"});
  EXPECT_EQ(pick(pick_options, from), "host-00");
}

TEST_F(PickChoice, least_recent_starts_with_new_instances) {
  auto from = instances(2);
  const PickOptions pick_options{.by = PickBy::least_recent};
  for (const char* name : {"host-0", "host-1", "host-0"}) EXPECT_EQ(pick(pick_options, from), name);
  from.push_back({.name = "host-9"});
  for (const char* name : {"host-9", "host-1", "host-0", "host-9"}) {
    EXPECT_EQ(pick(pick_options, from), name);
  }
}

// The catalog takes any number as a weight.
TEST_F(PickChoice, sum_of_weights_may_overflow) {
  auto from = instances(3);
  from[0].weight = from[1].weight = INT64_MAX;
  from[2].weight = 2;
  for (const PickOptions& pick_options :
       {PickOptions{.by = PickBy::weighted}, PickOptions{.by = PickBy::hash, .bound = 1.25}}) {
    auto counts = picks(pick_options, from);
    expect_share(counts["host-0"], 0.5);
    EXPECT_EQ(counts["host-2"], 0);
  }
}

TEST_F(PickChoice, hash_moves_only_the_keys_of_the_instance_that_changes) {
  const auto ten = instances(10);
  auto nine = ten;
  nine.erase(nine.begin() + 4);
  int moved = 0;
  for (int n = 0; n < pick_count; ++n) {
    const PickOptions pick_options{.by = PickBy::hash, .key = std::to_string(n)};
    const std::string before = pick(pick_options, ten);
    const std::string after = pick(pick_options, nine);
    moved += before == after ? 0 : 1;
    if (before != after) EXPECT_EQ(before, "host-4");
  }
  expect_share(moved, 0.1);
}

// A few hot keys make uniform hashing unbalanced.
TEST_F(PickChoice, load_bound_caps_each_instance) {
  const auto from = instances(5);
  std::map<std::string, int> counts;
  constexpr int picked = 1000;
  for (int n = 0; n < picked; ++n) {
    const PickOptions pick_options{
        .by = PickBy::hash, .key = n % 4 == 0 ? std::to_string(n) : "hot", .bound = 1.25};
    ++counts[pick(pick_options, from)];
  }
  for (const auto& [name, count] : counts) EXPECT_LE(count, 1.25 * picked / 5 + 1) << name;
  // At the tightest bound, all instances get the same share.
  memory_ = {};
  for (int n = 0; n < picked; ++n) pick({.by = PickBy::hash, .key = "hot", .bound = 1}, from);
  for (const auto& [name, one] : memory_.instances) EXPECT_EQ(one.picks, picked / 5) << name;
}

TEST_F(PickChoice, memory_is_bounded) {
  for (int n = 0; n < 1000; ++n) {
    pick({.by = PickBy::least_recent}, {{.name = std::to_string(n)}, {.name = "stays"}});
  }
  EXPECT_LE(memory_.instances.size(), 4u);
  PickMemories memories;
  const PickMemory* first = &memories.of("first");
  EXPECT_EQ(first, &memories.of("first"));
  EXPECT_NE(first, &memories.of("second"));
}

class PickTest : public ServerTest {
 protected:
  void set_check(const std::string& service, const std::string& status) {
    put("/v1/catalog/register", R"({"Node":"n1","SkipNodeUpdate":true,"Check":{"CheckID":")" +
                                    service + R"(","Status":")" + status + R"(","ServiceID":")" +
                                    service + "\"}}");
  }
};

TEST_F(PickTest, gives_a_working_instance) {
  EXPECT_EQ(refusal(get("/v1/pick/web")), "404 This service has no healthy instance");
  register_service("n1", "a", "web", R"(,"Port":80)");
  register_service("n1", "b", "web", R"(,"Port":81,"Address":"fd00::1","Tags":["v2"])");
  set_check("a", "critical");
  EXPECT_EQ(get("/v1/pick/web?format=text").body, "[fd00::1]:81\n");
  // A warning instance is picked only if no instance is passing.
  set_check("a", "warning");
  for (int n = 0; n < 20; ++n) EXPECT_TRUE(get("/v1/pick/web").body.contains(R"("ID":"b")"));
  set_check("b", "critical");
  EXPECT_EQ(get("/v1/pick/web?format=text").body, "10.0.0.9:80\n");
  EXPECT_EQ(get("/v1/pick/web?tag=v2").status, 404);
  EXPECT_EQ(get("/v1/pick/web").body + "]",
            get("/v1/health/service/web?filter=Service.ID==a").body.substr(1));
}

TEST_F(PickTest, picks_from_matching_and_nearby_instances) {
  register_service("n1", "a", "web", R"(,"Port":80)");
  register_service("n2", "b", "web", R"(,"Port":81,"Meta":{"rack":"r2"})");
  for (int n = 0; n < 20; ++n) {
    EXPECT_EQ(get("/v1/pick/web?format=text&near=n1").body, "10.0.0.9:80\n");
    EXPECT_EQ(get("/v1/pick/web?format=text&filter=Service.Meta.rack==r2").body, "10.0.0.9:81\n");
  }
  set_check("a", "critical");
  EXPECT_EQ(get("/v1/pick/web?format=text&near=n1").body, "10.0.0.9:81\n");
}

TEST_F(PickTest, different_lists_rotate_independently) {
  for (const char* id : {"a", "b"}) register_service("n1", id, "web", R"(,"Tags":["x"])");
  register_service("n1", "c", "web", R"(,"Tags":["y"])");
  for (const char* id : {"a", "b", "a", "b"}) {
    const std::string body = get("/v1/pick/web?by=round-robin&tag=x").body;
    EXPECT_TRUE(body.contains(R"("ID":")" + std::string(id) + "\"")) << body;
    get("/v1/pick/web?by=round-robin&tag=y");
  }
}

TEST_F(PickTest, refuses_invalid_parameters) {
  for (const char* parameters :
       {"by=best", "by=hash", "key=a", "by=hash&key=a&bound=0.5", "by=hash&key=a&bound=x",
        "by=hash&key=a&bound=nan", "bound=2", "format=xml", "filter=%5b"}) {
    EXPECT_GE(get(std::string("/v1/pick/web?") + parameters).status, 400) << parameters;
    EXPECT_NE(get(std::string("/v1/pick/web?") + parameters).status, 404) << parameters;
  }
  EXPECT_EQ(refusal(get("/v1/pick/")), "400 Missing service name");
}

}  // namespace
}  // namespace conclave::daemon
