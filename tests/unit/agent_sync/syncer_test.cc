// When changes are sent to the catalog, and what happens after failures.

#include "agent/sync/syncer.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "base/run/run_together.h"
#include "tests/unit/agent_checks/target.h"
#include "tests/unit/agent_local/fixture.h"
#include "tests/unit/agent_sync/fake_catalog.h"

namespace conclave::agent {
namespace {

using namespace std::chrono_literals;

class Sync : public testing::Test {
 protected:
  void register_web(std::int64_t port = 80) {
    api::ServiceDefinition web = service_definition("web", {ttl_definition()});
    web.port = port;
    ASSERT_TRUE(local.register_service(web, Origin::api).has_value());
  }
  static Task<bool> push_once(Syncer* syncer) {
    co_await syncer->push();
    co_return true;
  }
  void push() { result_of(loop, push_once(&syncer)); }
  bool full() { return result_of(loop, syncer.full_sync()); }
  bool all_in_sync() const { return local.image().in_sync(); }
  std::size_t count(const std::string& call) const {
    return static_cast<std::size_t>(std::ranges::count(fake.calls, call));
  }

  Loop loop{"agent"};
  HandClock clock;
  LocalState local{loop, clock, local_options(), Rng(1)};
  FakeCatalog fake{loop};
  CatalogClient catalog{fake};
  Metrics metrics;
  JobRunner jobs{loop, clock, metrics, JobRunner::Timing::manual};
  Syncer syncer{jobs, local, catalog, {}, Rng(2)};
};

TEST_F(Sync, a_push_brings_service_checks_and_node_in_one_call) {
  register_web();
  push();
  EXPECT_EQ(fake.calls, std::vector<std::string>{"PUT /v1/catalog/register"});
  EXPECT_EQ(fake.rows.services.at("web").port, 80);
  EXPECT_EQ(fake.rows.checks.at("service:web").status, "critical");
  EXPECT_EQ(fake.rows.node->address, "10.0.0.1");
  EXPECT_TRUE(all_in_sync());
}

TEST_F(Sync, a_push_without_changes_calls_nobody) {
  register_web();
  push();
  fake.calls.clear();
  push();
  EXPECT_TRUE(fake.calls.empty());
}

TEST_F(Sync, the_node_is_sent_along_only_when_it_changed) {
  register_web();
  push();
  register_web(81);
  push();
  EXPECT_TRUE(fake.bodies.back().contains("\"SkipNodeUpdate\":true"));
  LocalOptions options = local_options();
  options.node.meta["rack"] = "r1";
  local.set_options(options);
  push();
  EXPECT_EQ(fake.rows.node->meta.at("rack"), "r1");
  EXPECT_TRUE(all_in_sync());
}

TEST_F(Sync, a_removed_service_leaves_the_catalog_with_one_call) {
  register_web();
  push();
  ASSERT_TRUE(local.remove_service("web").has_value());
  fake.calls.clear();
  push();
  EXPECT_EQ(fake.calls, std::vector<std::string>{"PUT /v1/catalog/deregister"});
  EXPECT_TRUE(fake.rows.services.empty());
  EXPECT_TRUE(fake.rows.checks.empty());
  EXPECT_TRUE(all_in_sync());
}

TEST_F(Sync, a_removed_check_leaves_the_catalog) {
  register_web();
  push();
  ASSERT_TRUE(local.remove_check("service:web").has_value());
  push();
  EXPECT_TRUE(fake.rows.checks.empty());
  EXPECT_TRUE(fake.rows.services.contains("web"));
}

TEST_F(Sync, a_full_sync_repairs_what_others_did_to_the_catalog) {
  register_web();
  push();
  fake.rows.services.clear();
  fake.rows.checks.clear();
  EXPECT_TRUE(full());
  EXPECT_TRUE(fake.rows.services.contains("web"));
  EXPECT_TRUE(fake.rows.checks.contains("service:web"));
}

TEST_F(Sync, trap_20_a_full_sync_removes_foreign_services_but_not_the_leaders) {
  push();
  for (const char* id : {"foreign", "consul"}) fake.rows.services[id].id = id;
  for (const char* id : {"stray", "serfHealth"}) fake.rows.checks[id].check_id = id;
  EXPECT_TRUE(full());
  EXPECT_EQ(fake.rows.services.size(), 1u);
  EXPECT_TRUE(fake.rows.services.contains("consul"));
  EXPECT_EQ(fake.rows.checks.size(), 1u);
  EXPECT_TRUE(fake.rows.checks.contains("serfHealth"));
}

TEST_F(Sync, a_full_sync_of_equal_sides_only_reads) {
  register_web();
  push();
  fake.calls.clear();
  EXPECT_TRUE(full());
  EXPECT_EQ(fake.calls, (std::vector<std::string>{"GET /v1/catalog/node-services/n1",
                                                  "GET /v1/health/node/n1"}));
}

TEST_F(Sync, a_failed_read_is_no_reason_to_remove_anything) {
  register_web();
  push();
  fake.refusals["/v1/health/node/n1"] = {500, "No cluster leader"};
  fake.calls.clear();
  EXPECT_FALSE(full());
  EXPECT_EQ(count("PUT /v1/catalog/deregister"), 0u);
}

TEST_F(Sync, without_a_leader_one_call_is_enough_to_know) {
  register_web();
  ASSERT_TRUE(local.register_service(service_definition("db"), Origin::api).has_value());
  fake.refusals["/v1/catalog/register"] = {500, "No cluster leader"};
  push();
  EXPECT_EQ(fake.calls.size(), 1u);
  EXPECT_FALSE(all_in_sync());
  fake.refusals.clear();
  EXPECT_TRUE(full());
  EXPECT_TRUE(all_in_sync());
}

TEST_F(Sync, one_refused_item_does_not_hold_up_the_others) {
  register_web();
  ASSERT_TRUE(local.remove_service("web").has_value());
  local.reconcile_with({local.image().node, {{"web", {}}}, {}});
  ASSERT_TRUE(local.register_service(service_definition("db"), Origin::api).has_value());
  fake.refusals["/v1/catalog/deregister"] = {500, "odd"};
  push();
  EXPECT_TRUE(fake.rows.services.contains("db"));
  EXPECT_TRUE(local.image().removed_services.contains("web"));
}

/// A different node with the same name in the catalog.
struct Other {
  static constexpr const char* id = "99999999-2222-3333-4444-555555555555";
  static constexpr const char* refusal =
      "Error while renaming Node ID: \"11111111-2222-3333-4444-555555555555\": Node name n1 is "
      "reserved by node 99999999-2222-3333-4444-555555555555 with name n1 (10.0.0.9)";
};

TEST_F(Sync, a_second_host_of_the_same_name_touches_nothing_of_the_first) {
  fake.rows.node = local.image().node;
  fake.rows.node->id = Other::id;
  fake.rows.services["theirs"].id = "theirs";
  fake.refusals["/v1/catalog/register"] = {500, Other::refusal};
  register_web();
  EXPECT_FALSE(full());
  push();
  ASSERT_TRUE(local.remove_service("web").has_value());
  push();
  EXPECT_EQ(count("PUT /v1/catalog/deregister"), 0u);
  EXPECT_TRUE(fake.rows.services.contains("theirs"));
}

TEST_F(Sync, a_host_that_takes_the_place_of_a_dead_one_brings_its_own_services) {
  fake.rows.node = local.image().node;
  fake.rows.node->id = Other::id;
  fake.rows.services["theirs"].id = "theirs";
  register_web();
  EXPECT_TRUE(full());
  EXPECT_EQ(fake.rows.node->id, local.image().node.id);
  EXPECT_FALSE(fake.rows.services.contains("theirs"));
  EXPECT_TRUE(fake.rows.services.contains("web"));
  EXPECT_TRUE(all_in_sync());
}

TEST_F(Sync, a_name_that_is_refused_before_the_first_comparison_is_let_alone_too) {
  fake.refusals["/v1/catalog/register"] = {500, Other::refusal};
  register_web();
  push();
  ASSERT_TRUE(local.remove_service("web").has_value());
  push();
  EXPECT_EQ(count("PUT /v1/catalog/deregister"), 0u);
}

TEST_F(Sync, a_host_whose_name_was_taken_over_while_it_was_away_stops_writing_under_it) {
  register_web();
  push();
  fake.refusals["/v1/catalog/register"] = {500, Other::refusal};
  register_web(81);
  push();
  ASSERT_TRUE(local.remove_service("web").has_value());
  fake.calls.clear();
  push();
  EXPECT_EQ(fake.calls, std::vector<std::string>{"PUT /v1/catalog/register"});
  EXPECT_TRUE(fake.bodies.back().contains("\"SkipNodeUpdate\":false"));
}

TEST_F(Sync, while_no_leader_is_there_one_call_is_enough_each_time) {
  for (const char* name : {"a", "b", "c"}) {
    ASSERT_TRUE(local.register_service(service_definition(name), Origin::api).has_value());
  }
  fake.refusals["/v1/catalog/register"] = {500, "No cluster leader"};
  push();
  push();
  EXPECT_EQ(fake.calls.size(), 2u);
  fake.refusals.clear();
  push();
  EXPECT_TRUE(all_in_sync());
  EXPECT_EQ(fake.calls.size(), 5u);
}

TEST_F(Sync, who_is_stopped_begins_no_other_call) {
  for (const char* name : {"a", "b", "c"}) {
    ASSERT_TRUE(local.register_service(service_definition(name), Origin::api).has_value());
  }
  fake.during_call = [&] { syncer.stop(); };
  push();
  EXPECT_EQ(fake.calls.size(), 1u);
}

TEST_F(Sync, a_resumed_syncer_sends_what_changed_while_it_was_stopped) {
  jobs.start();
  syncer.stop();
  register_web();
  syncer.resume();
  EXPECT_TRUE(turn_until(loop, [&] { return fake.rows.services.contains("web"); }));
  syncer.stop();
}

TEST_F(Sync, what_acls_forbid_counts_as_in_sync_until_the_next_full_sync) {
  register_web();
  fake.refusals["/v1/catalog/register"] = {403, "Permission denied"};
  push();
  EXPECT_TRUE(all_in_sync());
  fake.refusals.clear();
  EXPECT_TRUE(full());
  EXPECT_TRUE(fake.rows.services.contains("web"));
}

TEST_F(Sync, the_token_of_a_registration_goes_along) {
  api::ServiceDefinition web = service_definition("web");
  web.token = "secret";
  ASSERT_TRUE(local.register_service(web, Origin::api).has_value());
  push();
  EXPECT_EQ(fake.tokens.front(), "secret");
}

/// An agent with tokens of its own.
class SyncWithTokens : public Sync {
 protected:
  static AccessOptions access() {
    AccessOptions options;
    options.enabled = true;
    options.tokens = {{TokenUse::standard, "default"},
                      {TokenUse::agent, "agent"},
                      {TokenUse::config_files, "files"}};
    return options;
  }
  void push_with_tokens() { result_of(loop, push_once(&with_tokens)); }

  OwnTokens tokens{access(), ""};
  JobRunner other_jobs{loop, clock, metrics};
  Syncer with_tokens{other_jobs, local, catalog, {.tokens = &tokens}, Rng(2)};
};

TEST_F(SyncWithTokens, the_node_comes_first_and_each_is_written_with_its_own) {
  api::ServiceDefinition web = service_definition("a_given");
  web.token = "given";
  ASSERT_TRUE(local.register_service(web, Origin::api).has_value());
  ASSERT_TRUE(local.register_service(service_definition("b_file"), Origin::file).has_value());
  ASSERT_TRUE(local.register_service(service_definition("c_api"), Origin::api).has_value());
  push_with_tokens();
  EXPECT_EQ(fake.tokens, (std::vector<std::string>{"agent", "given", "files", "default"}));
}

TEST_F(SyncWithTokens, the_one_from_the_cluster_helps_where_there_was_no_access_control) {
  AccessOptions given = access();
  given.tokens = {{TokenUse::own, "own"}};
  ASSERT_TRUE(tokens.reconfigure(given));
  ASSERT_TRUE(local.register_service(service_definition("web"), Origin::api).has_value());
  fake.refusals["/v1/catalog/register"] = {403, "Permission denied"};
  push_with_tokens();
  EXPECT_EQ(fake.tokens, (std::vector<std::string>{"own", "", "own"}));
}

TEST_F(SyncWithTokens, the_agents_token_removes_what_another_may_not_remove_any_more) {
  api::ServiceDefinition web = service_definition("web");
  web.token = "given";
  ASSERT_TRUE(local.register_service(web, Origin::api).has_value());
  push_with_tokens();
  fake.tokens.clear();
  fake.refusals["/v1/catalog/deregister"] = {403, "ACL not found"};
  ASSERT_TRUE(local.remove_service("web").has_value());
  push_with_tokens();
  EXPECT_EQ(fake.tokens, (std::vector<std::string>{"given", "agent"}));
}

TEST_F(Sync, what_changes_during_a_call_is_sent_after_it) {
  register_web(80);
  fake.during_call = [&] {
    fake.during_call = nullptr;
    register_web(81);
  };
  push();
  EXPECT_FALSE(all_in_sync());
  push();
  EXPECT_EQ(fake.rows.services.at("web").port, 81);
  EXPECT_TRUE(all_in_sync());
}

TEST_F(Sync, passes_do_not_overlap_and_waiting_pushes_share_one) {
  int most = 0;
  register_web();
  fake.during_call = [&] { most = std::max(most, static_cast<int>(fake.calls.size())); };
  int done = 0;
  const auto spawn_push = [&] {
    loop.spawn("push", [](Syncer* to, int* finished) -> Task<void> {
      co_await to->push();
      *finished += 1;
    }(&syncer, &done));
  };
  for (int i = 0; i < 10; ++i) spawn_push();
  ASSERT_TRUE(turn_until(loop, [&] { return done == 10; }));
  EXPECT_EQ(most, 1);
  EXPECT_EQ(count("PUT /v1/catalog/register"), 1u);
}

class SyncOfMany : public Sync {
 protected:
  void SetUp() override {
    register_web();
    push();
  }
  void register_and_push(int services, std::size_t clients) {
    for (int i = 0; i < services; ++i) {
      const auto service = service_definition("s" + std::to_string(i), {ttl_definition()});
      ASSERT_TRUE(local.register_service(service, Origin::api).has_value());
    }
    // The clients arrive while the full sync reads, so one pass serves them all.
    std::vector<Task<bool>> tasks;
    tasks.reserve(clients + 1);
    tasks.push_back(syncer.full_sync());
    while (tasks.size() <= clients) tasks.push_back(push_once(&syncer));
    result_of(loop, run_together(&loop, "push", std::move(tasks)));
  }
};

TEST_F(SyncOfMany, a_full_sync_without_clients_sends_one_write_at_a_time) {
  register_and_push(8, 0);
  EXPECT_EQ(std::ranges::max(fake.concurrency), 1);
  EXPECT_EQ(fake.rows.services.size(), 9u);
}

TEST_F(SyncOfMany, waiting_clients_get_a_bounded_number_of_concurrent_writes) {
  register_and_push(40, 40);
  EXPECT_EQ(std::ranges::max(fake.concurrency), 16);
  EXPECT_EQ(fake.rows.services.size(), 41u);
  EXPECT_TRUE(all_in_sync());
}

TEST_F(SyncOfMany, only_services_are_sent_concurrently) {
  ASSERT_TRUE(local.enable_maintenance("", "repair").has_value());
  ASSERT_TRUE(local.remove_check("service:web").has_value());
  fake.concurrency.clear();
  register_and_push(3, 8);
  // Two reads, the node's critical check, three services, and the removal.
  EXPECT_EQ(fake.concurrency, (std::vector<int>{1, 1, 1, 1, 2, 3, 1}));
}

/// A leader that checks the numbers of writes, and always gets the newest waiting write first.
class ReversingLeader final : public api::Upstream {
 public:
  ReversingLeader(Loop& loop, std::uint64_t first) : latest(first), loop_(loop) {}

  Task<api::Response> call(api::Request request) override {
    const std::string header(request.header(api::agent_write_header));
    const std::uint64_t number = std::stoull(header.substr(header.find(' ')));
    numbers.push_back(number);
    for (int i = 0; i < 20; ++i) co_await yield_turn(loop_);
    api::Response response = api::json_response("true");
    if (has_rival) latest = numbers.back() + 1;
    if (number > latest && number <= latest + 1024) latest = accepted_ = numbers.back();
    if (number != accepted_)
      response.set_header(std::string(api::agent_write_header), std::to_string(latest));
    co_return response;
  }

  std::uint64_t latest;
  bool has_rival = false;  ///< Another agent writes with the same node ID.
  std::vector<std::uint64_t> numbers;

 private:
  Loop& loop_;
  std::uint64_t accepted_ = 0;
};

TEST_F(Sync, overtaken_writes_are_repeated_and_no_number_is_used_twice) {
  ReversingLeader leader(loop, std::uint64_t{1} << 40);
  CatalogClient client(leader);
  const auto successes_of_16 = [&] {
    leader.numbers.clear();
    CatalogRegistration body;
    body.id = "id";
    std::vector<Task<Result<void>>> writes(16);
    for (auto& write : writes) write = client.register_node(body, "");
    const auto results = result_of(loop, run_together(&loop, "write", std::move(writes)));
    std::ranges::sort(leader.numbers);
    EXPECT_EQ(std::ranges::adjacent_find(leader.numbers), leader.numbers.end());
    return std::ranges::count_if(results, [](const auto& done) { return done.has_value(); });
  };
  EXPECT_EQ(successes_of_16(), 16);
  EXPECT_GT(leader.numbers.size(), 5u * 16);
  leader.latest = 1000;  // A rebuilt cluster may have a lower term.
  EXPECT_EQ(successes_of_16(), 16);
  leader.has_rival = true;
  EXPECT_EQ(successes_of_16(), 0);
}

TEST_F(Sync, the_loop_syncs_at_start_and_at_every_change) {
  register_web();
  jobs.start();
  ASSERT_TRUE(turn_until(loop, [&] { return fake.rows.services.contains("web"); }));
  local.update_check("service:web", CheckStatus::passing, "ok");
  ASSERT_TRUE(
      turn_until(loop, [&] { return fake.rows.checks.at("service:web").status == "passing"; }));
  ASSERT_TRUE(local.remove_service("web").has_value());
  ASSERT_TRUE(turn_until(loop, [&] { return fake.rows.services.empty(); }));
  syncer.stop();
}

TEST_F(Sync, the_loop_compares_again_after_its_interval) {
  register_web();
  jobs.start();
  ASSERT_TRUE(turn_until(loop, [&] { return count("GET /v1/health/node/n1") == 1; }));
  ASSERT_TRUE(turn_until(loop, [&] { return fake.rows.services.contains("web"); }));
  fake.rows.services.clear();
  clock.advance(68s);
  jobs.run_due();
  ASSERT_TRUE(turn_until(loop, [&] { return fake.rows.services.contains("web"); }));
  syncer.stop();
}

TEST_F(Sync, the_loop_tries_again_after_a_failure) {
  register_web();
  fake.refusals["/v1/catalog/node-services/n1"] = {500, "No cluster leader"};
  jobs.start();
  ASSERT_TRUE(turn_until(loop, [&] { return fake.calls.size() == 1; }));
  fake.refusals.clear();
  syncer.sync_soon();
  ASSERT_TRUE(turn_until(loop, [&] { return fake.rows.services.contains("web"); }));
  syncer.stop();
}

TEST_F(Sync, failing_pushes_do_not_postpone_the_full_sync) {
  register_web();
  jobs.start();
  ASSERT_TRUE(turn_until(loop, [&] { return all_in_sync(); }));
  fake.refusals["/v1/catalog/register"] = {500, "Unknown service ID"};
  for (int change = 0; change < 10; ++change) {
    const auto status = change % 2 == 0 ? CheckStatus::passing : CheckStatus::critical;
    local.update_check("service:web", status, "");
    push();
    clock.advance(400ms);  // Less than any delay before a retry.
    jobs.run_due();
  }
  EXPECT_TRUE(turn_until(loop, [&] { return count("GET /v1/health/node/n1") > 1; }));
  syncer.stop();
}

TEST_F(Sync, who_has_told_everything_looks_again_seconds_after_a_server_is_back) {
  register_web();
  jobs.start();
  ASSERT_TRUE(turn_until(loop, [&] { return count("GET /v1/health/node/n1") == 1; }));
  ASSERT_TRUE(turn_until(loop, [&] { return fake.rows.services.contains("web"); }));
  fake.rows.services.clear();
  syncer.sync_soon();
  clock.advance(3s);
  jobs.run_due();
  ASSERT_TRUE(turn_until(loop, [&] { return fake.rows.services.contains("web"); }));
  syncer.stop();
}

TEST_F(Sync, the_loop_sends_a_deferred_output_when_it_is_due) {
  register_web();
  local.update_check("service:web", CheckStatus::critical, "first");
  jobs.start();
  ASSERT_TRUE(turn_until(loop, [&] { return all_in_sync(); }));
  local.update_check("service:web", CheckStatus::critical, "later");
  loop.run_ready();
  EXPECT_EQ(fake.rows.checks.at("service:web").output, "first");
  clock.advance(451s);
  jobs.run_due();
  ASSERT_TRUE(
      turn_until(loop, [&] { return fake.rows.checks.at("service:web").output == "later"; }));
  syncer.stop();
}

TEST_F(Sync, node_names_are_escaped_in_paths) {
  LocalOptions options = local_options();
  options.node.node = "a b/c";
  local.set_options(options);
  EXPECT_TRUE(full());
  EXPECT_EQ(fake.calls.front(), "GET /v1/catalog/node-services/a b/c");
}

TEST_F(Sync, servers_without_named_ports_get_the_default_port_until_they_are_upgraded) {
  const std::pair<int, std::string> refusals[] = {
      {400, R"(Request decode failed: json: unknown field "Ports")"},
      {500, "write refused: not every server is known to run a version that supports this"}};
  std::int64_t port = 80;
  for (const auto& refusal : refusals) {
    fake.during_call = [&] {
      fake.refusals.clear();
      if (fake.bodies.back().contains("Ports")) fake.refusals["/v1/catalog/register"] = refusal;
    };
    api::ServiceDefinition web = service_definition("web", {ttl_definition()});
    web.ports = {{"metrics", 90}, {"http", ++port, true}};
    ASSERT_TRUE(local.register_service(web, Origin::api).has_value());
    push();
    EXPECT_EQ(fake.rows.services.at("web").port, port);
    EXPECT_TRUE(fake.rows.services.at("web").ports.empty());
    EXPECT_TRUE(all_in_sync());
    fake.during_call = nullptr;
    EXPECT_TRUE(full());
    EXPECT_EQ(fake.rows.services.at("web").ports, web.ports);
  }
}

}  // namespace
}  // namespace conclave::agent
