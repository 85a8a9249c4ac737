// `conclave doctor`: how it presents the servers' report, and what it finds on its own host.

#include <fmt/format.h>

#include "base/core/humanize.h"
#include "base/core/utc.h"
#include "base/run/clock.h"
#include "cli/commands/diagnose/metric_readings.h"
#include "tests/unit/cli_commands/agent_shell.h"

namespace conclave::cli {
namespace {

using std::chrono::hours;

TEST(PlainWords, lists_sizes_and_times) {
  EXPECT_EQ(in_words({"a"}), "a");
  EXPECT_EQ(in_words({"a", "b"}), "a and b");
  EXPECT_EQ(in_words({"a", "b", "c", "d", "e", "f"}), "a, b, c, d and 2 more");
  EXPECT_EQ(bytes_in_words(512), "512 B");
  EXPECT_EQ(bytes_in_words(1440), "1.4 kB");
  EXPECT_EQ(bytes_in_words(120e9), "120 GB");
  EXPECT_EQ(time_in_words(std::chrono::seconds(1)), "1 second");
  EXPECT_EQ(time_in_words(std::chrono::seconds(119)), "119 seconds");
  EXPECT_EQ(time_in_words(hours(47)), "47 hours");
  EXPECT_EQ(time_in_words(hours(49)), "2 days");
}

TEST(MetricReadings, parses_prometheus_text) {
  const MetricReadings readings(
      "# HELP a_b Words {x=\"y\"} 7\n# TYPE a_b gauge\na_b 1.5\nc{d=\"e \\\"}\\\\\",f=\"\"} 2\n"
      "c{d=\"g\"} 3\nunknown NaN\nbroken{\nempty\n");
  EXPECT_EQ(readings.sum("a_b"), 1.5);
  EXPECT_EQ(readings.sum("c"), 5);
  EXPECT_EQ(readings.sum("c", "d", "e \"}\\"), 2);
  EXPECT_EQ(readings.sum("c", "d", "other"), std::nullopt);
  for (const char* none : {"unknown", "broken", "empty", "a"}) {
    EXPECT_EQ(readings.sum(none), std::nullopt) << none;
  }
}

class DoctorShell : public AgentShell {
 protected:
  void reports(const std::string& members) {
    answers("/v1/operator/problems", "{" + members + "}");
  }
  static std::string service_down(const std::string& name) {
    return fmt::format(R"({{"Name":"service_down","Severity":"critical","Kind":"service",
        "Object":"{0}","Evidence":"{0} is down.","Remedy":"Fix it.","Command":"why {0}"}})",
                       name);
  }
  const Arguments here_ = {"doctor", "-config=/nowhere", "-data-dir=/nowhere"};
};

TEST_F(DoctorShell, one_line_says_that_nothing_is_wrong_and_notes_follow) {
  reports(R"("Servers":1,"Services":1,"Notes":["Backups: off."])");
  EXPECT_EQ(run(here_), 0);
  EXPECT_EQ(out(),
            "No problems found: 1 server (0 may fail), 0 agents, 1 service.\nBackups: off.\n");
  EXPECT_EQ(err(), "");
}

TEST_F(DoctorShell, a_problem_is_a_sentence_and_a_command) {
  reports(R"("Problems":[)" + service_down("web") + "]");
  EXPECT_EQ(run(here_), 2);
  EXPECT_EQ(out(), "! web is down. Fix it.\n    why web\n");
  Arguments json = here_;
  json.insert(json.end(), {"-format=json", "-servers"});
  EXPECT_EQ(run(json), 2);
  for (const char* member : {R"("Urgent": true)", R"("Problem": "web is down. Fix it.")",
                             R"("Command": "why web")", R"("Name": "service_down")"}) {
    EXPECT_TRUE(out().contains(member)) << out();
  }
}

TEST_F(DoctorShell, many_objects_of_one_rule_are_counted) {
  std::string all = service_down("s0");
  for (int n = 1; n < 8; ++n) all += "," + service_down("s" + std::to_string(n));
  reports(R"("Problems":[)" + all + "]");
  EXPECT_EQ(run(here_), 2);
  EXPECT_TRUE(out().ends_with(
      "why s4\n! And 3 more like that (service_down).\n    conclave doctor -format=json\n"))
      << out();
}

TEST_F(DoctorShell, a_cluster_that_sends_no_report_is_not_called_fine) {
  for (const int status : {403, 404, 429, 500, 200}) {
    answers("/v1/operator/problems", "no", status);
    EXPECT_EQ(run(here_), 2) << status;
    EXPECT_TRUE(out().starts_with("- The cluster could not be checked: ")) << out();
  }
}

TEST_F(DoctorShell, compares_the_clock_of_its_host) {
  const std::string later = format_utc(system_clock().wall_now() + std::chrono::minutes(210));
  reports(R"("Node":"n1","CheckedAt":")" + later + "\"");
  EXPECT_EQ(run(here_), 2);
  EXPECT_TRUE(out().starts_with("- The clock on n1 is 3 hours ahead of this host's")) << out();
}

TEST_F(DoctorShell, checks_local_files_when_the_agent_is_unreachable) {
  silence_ = "connection refused";
  configuration_ = fail(ErrorCode::bad_request, "a.hcl:1:2: unexpected }");
  EXPECT_EQ(run({"doctor", "-config", testing::TempDir(), "-data-dir=/nowhere"}), 2);
  EXPECT_TRUE(out().contains("is not responding: connection refused")) << out();
  EXPECT_TRUE(out().contains("a.hcl:1:2: unexpected }\n    conclave validate ")) << out();
  EXPECT_TRUE(out().starts_with("! The configuration on this host is invalid")) << out();
  // A file that this user may not read is not a fault.
  configuration_ = fail(ErrorCode::io, "permission denied");
  EXPECT_EQ(run({"doctor", "-config", testing::TempDir(), "-data-dir=/nowhere"}), 2);
  EXPECT_FALSE(out().contains("conclave validate")) << out();
}

TEST_F(DoctorShell, refuses_invalid_arguments) {
  EXPECT_EQ(run({"doctor", "now"}), 1);
  EXPECT_EQ(run({"doctor", "-format=xml"}), 1);
  EXPECT_TRUE(asked_.empty());
}

}  // namespace
}  // namespace conclave::cli
