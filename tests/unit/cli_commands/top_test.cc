// Screen rendering of `conclave top`. tests/e2e/cluster runs the command itself.

#include "cli/commands/diagnose/top_screen.h"
#include "tests/unit/cli_commands/agent_shell.h"

namespace conclave::cli {
namespace {

using std::chrono::seconds;

MetricsInterval looks(std::string_view before, std::string_view now) {
  return {.before = MetricReadings(before), .now = MetricReadings(now), .between = seconds(2)};
}

TEST(Top, rates_are_computed_between_two_samples) {
  const MetricsInterval both = looks("a 10\nb 7\n", "a 30\nb 1\nc 5\n");
  EXPECT_EQ(both.rate("a"), 10);
  // The counter was reset by an agent restart.
  EXPECT_EQ(both.rate("b"), std::nullopt);
  EXPECT_EQ(both.rate("c"), std::nullopt);
}

TEST(Top, latencies_cover_the_sample_interval) {
  const MetricsInterval both =
      looks("t_bucket{le=\"1\"} 1000\nt_bucket{le=\"10\"} 1000\nt_bucket{le=\"+Inf\"} 1000\n",
            "t_bucket{le=\"1\"} 1060\nt_bucket{le=\"10\"} 1099\nt_bucket{le=\"+Inf\"} 1100\n");
  EXPECT_EQ(both.quantile("t", 0.5), 1);
  EXPECT_EQ(both.quantile("t", 0.99), 10);
  EXPECT_EQ(both.quantile("u", 0.5), std::nullopt);
  EXPECT_EQ(looks("t_bucket{le=\"1\"} 1\n", "t_bucket{le=\"1\"} 1\n").quantile("t", 0.5),
            std::nullopt);
}

TopFacts some_facts() {
  TopFacts facts{.agent = "server-1",
                 .metrics = looks("consul_raft_apply 10\n",
                                  "consul_raft_apply 30\nconclave_disk_free_bytes 5e10\n"),
                 .servers = api::AutopilotState{}};
  facts.servers->leader = "1";
  facts.servers->servers["1"] = {.name = "server-1",
                                 .node_status = "alive",
                                 .last_index = 90,
                                 .healthy = true,
                                 .status = "leader"};
  facts.servers->servers["2"] = {
      .name = "server-2\x1b[2J", .node_status = "failed", .last_index = 60, .status = "voter"};
  for (int n = 0; n < 3; ++n) {
    facts.changes.push_back({.kind = "kv", .name = n == 0 ? "once" : "often", .by = "10.0.0.7"});
  }
  facts.changes.push_back({.kind = "check", .name = "web"});
  facts.critical = {{.node = "host-7", .name = "port", .output = "refused\nmore"}};
  return facts;
}

TEST(Top, screen_shows_the_key_figures) {
  const std::vector<std::string> lines = top_lines(some_facts());
  std::string text;
  for (const std::string& line : lines) text += line + "\n";
  for (const char* part :
       {"leader server-1, 0 of 2 servers may fail", "10 writes",
        "server-2\\x1b[2J  voter   unreachable", "50 GB free on disk", "1.0 often, 0.5 once\n",
        "1.5 10.0.0.7\n", "0.5 web\n", "host-7  host-7  port  refused\n"}) {
    EXPECT_TRUE(text.contains(part)) << part << "\n" << text;
  }
  EXPECT_FALSE(text.contains('\x1b'));
}

TEST(Top, clients_are_shown_if_they_lead_by_any_figure) {
  TopFacts facts = some_facts();
  api::ClientReport report{.unanswered = {{"server-2", "refused"}}};
  for (int n = 0; n < 7; ++n) {
    report.clients.push_back(
        {.name = "busy-" + std::to_string(n), .per_second = {.cpu_seconds = 0.1}});
  }
  report.clients.push_back({.name = "holder", .description = "a\nb", .memory_bytes = 5000});
  facts.clients = report;
  std::string text;
  for (const std::string& line : top_lines(facts)) text += line + "\n";
  for (const char* part : {"all servers but server-2:", "busy-4  10%", "holder", "a\\nb"}) {
    EXPECT_TRUE(text.contains(part)) << part << "\n" << text;
  }
  EXPECT_FALSE(text.contains("busy-5")) << text;
}

TEST(Top, etcd_has_a_line_only_while_it_is_in_use) {
  TopFacts facts = some_facts();
  facts.etcd = api::etcd::StatusReport{.revision = 9, .keys = 5, .leases = 2};
  const auto line = [&] {
    for (const std::string& one : top_lines(facts)) {
      if (one.contains("etcd")) return one;
    }
    return std::string();
  };
  EXPECT_EQ(line(), "");
  facts.etcd->is_in_use = true;
  EXPECT_EQ(line(), "  etcd: 5 keys, 2 leases, revision 9");
  facts.metrics = looks("conclave_etcd_calls_started 10\n",
                        "conclave_etcd_calls_started 70\nconclave_etcd_watchers 3\n");
  EXPECT_EQ(line(), "  etcd: 30 calls per second, 3 watchers, 5 keys, 2 leases, revision 9");
}

TEST(Top, zookeeper_has_a_line_only_while_it_is_in_use) {
  TopFacts facts = some_facts();
  facts.zookeeper = api::zookeeper::TreeReport{.nodes = 9, .sessions = 2};
  const auto line = [&] {
    for (const std::string& one : top_lines(facts)) {
      if (one.contains("ZooKeeper")) return one;
    }
    return std::string();
  };
  EXPECT_EQ(line(), "");
  facts.zookeeper->is_in_use = true;
  EXPECT_EQ(line(), "  ZooKeeper: 2 sessions, 9 nodes");
  facts.metrics = looks("conclave_zookeeper_requests{kind=\"read\"} 10\n",
                        "conclave_zookeeper_requests{kind=\"read\"} 50\n"
                        "conclave_zookeeper_requests{kind=\"write\"} 20\n"
                        "conclave_zookeeper_connections 3\nconclave_zookeeper_watches 4\n");
  EXPECT_EQ(line(),
            "  ZooKeeper: 30 requests per second, 3 connections, 4 watches, 2 sessions, 9 nodes");
}

TEST(Top, drawing_fits_the_terminal_and_changes_no_modes) {
  const std::vector<std::string> lines = {"abcdef", "äöü", "c", "d"};
  EXPECT_EQ(draw_over(lines, 2, 4), "\x1b[Hab\x1b[K\r\näö\x1b[K\r\nc\x1b[K\r\n\x1b[J");
  EXPECT_EQ(draw_over(lines, 80, 0), "\x1b[H\x1b[J");
}

TEST_F(AgentShell, top_refuses_invalid_arguments) {
  EXPECT_EQ(run({"top", "now"}), 1);
  EXPECT_EQ(run({"top", "-interval=5"}), 1);
  EXPECT_EQ(run({"top", "-interval=0s"}), 1);
  EXPECT_TRUE(err().contains("at least 100ms")) << err();
}

}  // namespace
}  // namespace conclave::cli
