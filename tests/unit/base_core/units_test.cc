#include "base/core/units.h"

#include <gtest/gtest.h>

#include <utility>

namespace conclave {
namespace {

using namespace std::chrono_literals;

TEST(ParseSize, decimal_and_binary_units_are_exact) {
  const std::pair<std::string_view, std::uint64_t> cases[] = {{"0", 0},
                                                              {"4096", 4096},
                                                              {"7B", 7},
                                                              {"2GB", 2'000'000'000},
                                                              {"2 gb", 2'000'000'000},
                                                              {"512MiB", 512U << 20},
                                                              {"512Mi", 512U << 20},
                                                              {"512M", 512U << 20},
                                                              {"1.5KiB", 1536},
                                                              {"4.1MB", 4'100'000},
                                                              {"0.9999kB", 999},
                                                              {"16383P", 16383ULL << 50},
                                                              {"18446744073709551615", UINT64_MAX}};
  for (const auto& [text, bytes] : cases) EXPECT_EQ(parse_size(text), bytes) << text;
}

TEST(ParseSize, other_input_is_rejected) {
  for (const std::string text :
       {"", "GB", "-1", "1.5", "1.000", "1.GB", ".5GB", "1.2.3GB", "1,5GB", "2GBit", "1e3", "7d"}) {
    EXPECT_EQ(parse_size(text),
              refuse('"' + text + "\" is not a size such as 4096, 512MiB or 2GB"));
  }
  for (const std::string text : {"18446744073709551616", "16384P", "18446.8PB"}) {
    EXPECT_EQ(parse_size(text), refuse('"' + text + "\" is too large"));
  }
}

TEST(ParseDuration, a_day_has_24_hours) {
  const std::pair<std::string_view, Nanos> cases[] = {
      {"7d", 168h},   {"1d12h", 36h},   {"1.5d", 36h}, {"-1d12h", -36h},
      {"1d+2h", 26h}, {"-1d+2h", -26h}, {"1d0", 24h}};
  for (const auto& [text, length] : cases) EXPECT_EQ(parse_duration(text), length) << text;
  for (const char* text : {"d", "1d2", "1d-2h", "7days", "106752d", "106751d+24h"}) {
    EXPECT_FALSE(parse_duration(text)) << text;
  }
}

TEST(ParseTime, timestamps_and_times_before_now_are_accepted) {
  for (const char* text : {"1970-01-02T00:00:00Z", "1970-01-02 00:00z", "1970-01-02T01:30+0130",
                           "1970-01-02T01:00:00 01:00", "-7d", "-168h"}) {
    EXPECT_EQ(parse_time(text, 8 * 24h), 24h) << text;
  }
  for (const char* text :
       {"", "7d", "-7", "1970-01-02", "1970-01-02 00:00", "1970-01-02T00:00.5Z"}) {
    EXPECT_FALSE(parse_time(text, 8 * 24h)) << text;
  }
}

TEST(WithoutDays, only_a_duration_with_days_is_rewritten) {
  EXPECT_EQ(without_days("1d"), "24h0m0s");
  for (const char* text : {"", "90s", "odd"}) EXPECT_EQ(without_days(text), text);
}

}  // namespace
}  // namespace conclave
