// Tests the features that a protocol inherits from daemon/request.

#include "tests/unit/protocol/line_protocol.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <optional>
#include <vector>

#include "base/run/random.h"
#include "daemon/state/state_machine.h"
#include "daemon/store/memory_rows.h"
#include "daemon/tables/meta.h"
#include "daemon/tables/sessions.h"

namespace conclave::daemon {
namespace {

/// A leader without a log: it applies each command at once to rows in memory.
class InstantServer final : public Replica, public Reader, public SessionRenewals {
 public:
  InstantServer() { initialise_state(rows); }

  Outcome run(const Command& command) {
    ChangeSet changes;
    Outcome outcome = apply(command, {.cluster_time_ms = 1000, .wall_time = {}}, rows, changes);
    hub->publish(changes);
    return outcome;
  }

  Task<Result<Outcome>> propose(Command command) override {
    if (refusal) co_return fail(ErrorCode::failed, *refusal);
    co_return run(command);
  }
  Task<Result<ReadPermit>> read_permit(Consistency) override { co_return ReadPermit{true, 0}; }
  bool read_permit_now(Consistency, ReadPermit& permit) override {
    permit = {true, 0};
    return true;
  }
  LeaderInfo leader() const override { return {true, "id-1", "10.0.0.1:8300", 1}; }
  std::uint64_t cluster_time_ms() const override { return 1000; }
  void on_changes(std::function<void(const std::shared_ptr<const ChangeSet>&)>) override {}
  void on_leadership(std::function<void(bool)>) override {}
  ReadSnapshot open() override { return ReadSnapshot(std::make_unique<Snapshot>(rows)); }
  Task<Result<bool>> renew(std::string id) override {
    renewed.push_back(id);
    co_return find_session(rows, id).has_value();
  }

  MemoryRows rows;
  WatchHub* hub = nullptr;
  std::optional<std::string> refusal;
  std::vector<std::string> renewed;

 private:
  struct Snapshot final : ReadSnapshot::Impl {
    explicit Snapshot(const ReadRows& rows) : all(rows) {}
    const ReadRows& rows() const override { return all; }
    AppliedPosition applied() const override { return {}; }
    const ReadRows& all;
  };
};

std::unique_ptr<api::AuditLog> open_audit_log(const std::string& directory, Metrics& metrics) {
  std::filesystem::create_directories(directory);
  api::AuditOptions options;
  options.sinks.emplace_back().path = directory + "/audit.json";
  return std::move(*api::AuditLog::open(options, metrics));
}

class LineProtocol : public testing::Test {
 protected:
  LineProtocol() {
    server.hub = &hub;
    server.run({.body = SetFeatureLevel{supported_feature_level}});
  }
  ~LineProtocol() override {
    audit.reset();
    std::filesystem::remove_all(directory);
  }

  std::string ask(LineConnection& at, std::string line) {
    std::optional<std::string> reply;
    auto run = [](Task<std::string> work, std::optional<std::string>* out) -> Task<void> {
      *out = co_await std::move(work);
    };
    loop.spawn("request", run(at.answer(std::move(line)), &reply));
    while (!reply) loop.run_ready();
    return *reply;
  }
  std::string ask(std::string line) { return ask(client, std::move(line)); }
  std::string revision() const { return std::to_string(read_meta(server.rows).revision); }
  /// Waits until the feed has delivered something.
  std::string next_events() {
    std::string lines;
    while ((lines = client.events()).empty()) loop.run_ready();
    return lines;
  }
  /// Closes the log, so that all lines are written.
  std::vector<std::string> audit_lines() {
    audit.reset();
    std::vector<std::string> lines;
    for (const auto& file : std::filesystem::directory_iterator(directory)) {
      std::ifstream in(file.path());
      for (std::string line; std::getline(in, line);) lines.push_back(line);
    }
    return lines;
  }

  const std::string directory = testing::TempDir() + "conclave-protocol-" + random_uuid();
  Loop loop{"test"};
  Metrics metrics;
  std::unique_ptr<api::AuditLog> audit = open_audit_log(directory, metrics);
  api::RequestLimits limits{metrics};
  InstantServer server;
  LargeReads large_reads{{.spool = {.directory = testing::TempDir(), .free_bytes_min = 0}},
                         metrics,
                         [this](std::function<void()> step) { loop.post(std::move(step)); }};
  WatchHub hub{loop, server, large_reads, metrics};
  std::shared_ptr<ServerSettings> settings = std::make_shared<ServerSettings>();
  AccessContext context{loop,    server,   server, hub,   system_clock(),
                        metrics, settings, Rng(1), server};
  const Requester anonymous{.node = "n1", .node_id = {}, .address = "10.0.0.9", .token = {}};
  LineConnection client{context, anonymous};
};

TEST_F(LineProtocol, reads_a_range_now_and_at_a_revision) {
  for (const char* line : {"put a 1", "put b 2", "put bb 3", "put c 4", "put d 5"}) ask(line);
  const std::string then = revision();
  const std::string reply = ask("put b 6");
  EXPECT_EQ(reply, "ok " + revision());
  server.run({.body = KvOp{.verb = KvVerb::remove, .key = "c"}});

  EXPECT_EQ(ask("range b d 0"), "ok b=6 bb=3");
  EXPECT_EQ(ask("range b d " + then), "ok b=2 bb=3 c=4");
  EXPECT_EQ(ask("range b c " + then), "ok b=2 bb=3");
  EXPECT_EQ(ask("range ba bc 0"), "ok bb=3");
  EXPECT_EQ(ask("range d b 0"), "ok");
  EXPECT_EQ(ask("range a z 999"), "error future");
}

TEST_F(LineProtocol, reads_a_range_that_is_too_large_for_the_loop) {
  const std::string value(100'000, 'x');
  for (int n = 10; n < 40; ++n) ask(fmt::format("put k{} {}", n, value));
  EXPECT_EQ(ask("range k l 0").size(), 2 + 30 * (5 + value.size()));
}

TEST_F(LineProtocol, watches_a_range_from_a_revision) {
  ask("put b 1");
  const std::uint64_t first = read_meta(server.rows).revision;
  for (const char* line : {"put a 2", "put c 3", "put d 4"}) ask(line);
  EXPECT_EQ(ask(fmt::format("watch b d {}", first)), "ok");
  EXPECT_EQ(next_events(), fmt::format("{} put c=3\n", first + 2));

  ask("put e 5");
  server.run({.body = KvOp{.verb = KvVerb::remove, .key = "b"}});
  EXPECT_EQ(next_events(), revision() + " delete b=1\n");
}

TEST_F(LineProtocol, reports_a_compacted_revision) {
  ask("put a 1");
  const std::string old = revision();
  SetHistory small;
  small.config.bytes = 1 << 20;
  server.run({.body = small});
  for (int n = 0; n < 40; ++n) ask(fmt::format("put a {:x>100000}", n));
  EXPECT_EQ(ask("range a b " + old), "error compacted");
  ask("watch a b " + old);
  EXPECT_EQ(next_events(), "error compacted\n");
}

TEST_F(LineProtocol, renews_a_session) {
  const std::string id = random_uuid();
  Register node;
  node.node = {.node = "n1", .address = "10.0.0.1", .datacenter = "dc1"};
  server.run({.body = node});
  server.run(
      {.body = SessionCreate{{.id = id, .node = "n1", .behavior = "release", .ttl = "15s"}}});
  EXPECT_EQ(ask("renew " + id), "ok 15s");
  EXPECT_EQ(server.renewed, std::vector{id});
  EXPECT_EQ(ask("renew " + random_uuid()), "error no-session");
}

TEST_F(LineProtocol, is_rate_limited_except_for_heartbeats) {
  limits.configure({.mode = api::LimitMode::enforcing, .address = {.reads = 0.1, .writes = 0.1}});
  EXPECT_TRUE(ask("put a 1").starts_with("ok"));
  std::string reply;
  for (int n = 0; n < 100 && reply != "error slow-down"; ++n) reply = ask("put a 2");
  EXPECT_EQ(reply, "error slow-down");
  for (int n = 0; n < 5; ++n) EXPECT_EQ(ask("renew " + random_uuid()), "error no-session");
}

TEST_F(LineProtocol, enforces_value_size_quota_and_datacenter) {
  const std::string before = revision();
  settings->kv_value_bytes_max = 3;
  EXPECT_EQ(ask("put a 1234"), "error too-large");

  Requester elsewhere = anonymous;
  elsewhere.datacenter = "dc2";
  LineConnection remote(context, elsewhere);
  EXPECT_EQ(ask(remote, "put a 1"), "error no-datacenter");

  server.refusal = "write refused: the disk is full";
  EXPECT_EQ(ask("put a 1"), "error full");
  server.refusal = "write refused: not every server is known to run a version";
  EXPECT_NE(ask("put a 1"), "error full");
  EXPECT_EQ(revision(), before);
}

TEST_F(LineProtocol, is_under_access_control_and_audited) {
  ask("put a 1");
  const std::string written = revision();
  ask("range a b 0");
  settings->acl = {.enabled = true, .otherwise = api::Level::deny};
  EXPECT_EQ(ask("put a 2"), "error denied");
  EXPECT_EQ(ask("range a b 0"), "ok");

  const std::vector<std::string> lines = audit_lines();
  ASSERT_EQ(lines.size(), 2U);
  for (const std::string& part : std::vector<std::string>{
           R"("type":"LineEvent")", R"("operation":"put")", R"("remote_addr":"10.0.0.9")",
           R"("allowed":true)", R"("action":"kv.set","name":"a")", R"("revision":)" + written}) {
    EXPECT_TRUE(lines[0].contains(part)) << part << " in " << lines[0];
  }
  EXPECT_TRUE(lines[1].contains(R"("allowed":false)")) << lines[1];
  EXPECT_TRUE(lines[1].contains("Permission denied")) << lines[1];
}

TEST(KeyRange, has_the_longest_prefix_of_its_keys) {
  EXPECT_EQ((KeyRange{"app/", "app0"}).prefix(), "app/");
  EXPECT_EQ((KeyRange{"app/a", "app/c"}).prefix(), "app/");
  EXPECT_EQ((KeyRange{"app/a", "app/b1"}).prefix(), "app/");
  EXPECT_EQ((KeyRange{"a", "ab"}).prefix(), "a");
  EXPECT_EQ((KeyRange{"a", ""}).prefix(), "");
}

}  // namespace
}  // namespace conclave::daemon
