#include <gtest/gtest.h>
#include <sstream>

#include "base/run/metrics.h"

namespace conclave {
namespace {

TEST(Statsd, labels_become_names_or_tags_and_counters_cover_one_interval) {
  Metrics metrics;
  Counter& calls = metrics.counter("a.calls", "", {{"path", "x|y z"}});
  metrics.gauge("a.level", "").set(-2);
  calls.add(5);
  metrics.end_interval();
  calls.add(3);
  metrics.end_interval();
  EXPECT_TRUE(metrics.statsd_text({.host = "h"})
                  .starts_with("a.calls.x_y_z:3|c\na.h.level:0.000000|g\na.h.level:-2.000000|g\n"));
  EXPECT_TRUE(metrics.statsd_text({.has_tags = true, .tags = {"e:f"}})
                  .starts_with("a.calls:3|c|#e:f,path:x_y_z\n"));
}

TEST(Statsd, a_sampled_timer_gives_the_true_count_and_mean) {
  Metrics metrics;
  Histogram& time = metrics.histogram("a", "");
  for (int n = 0; n < 1000; ++n) time.observe(std::chrono::milliseconds(n < 900 ? 3 : 103));
  metrics.end_interval();
  std::istringstream lines(metrics.statsd_text({}));
  std::vector<double> samples;
  double sum = 0;
  for (std::string line; std::getline(lines, line) && line.starts_with("a:");) {
    EXPECT_TRUE(line.ends_with("|ms|@0.100000000")) << line;
    sum += samples.emplace_back(std::stod(line.substr(2)));
  }
  ASSERT_EQ(samples.size(), 100);
  EXPECT_NEAR(sum / 100, 13, 0.001);
  EXPECT_LT(samples[89], 5);
  EXPECT_GT(samples[90], 50);
}

}  // namespace
}  // namespace conclave
