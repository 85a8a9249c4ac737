// Response rate limiting over UDP for remote networks.

#include "agent/dns/response_rates.h"

#include <gtest/gtest.h>

namespace conclave::dns {
namespace {

using namespace std::chrono_literals;

int admitted(ResponseRates& rates, std::string_view ip, int questions, Nanos now) {
  int count = 0;
  for (int n = 0; n < questions; ++n) count += rates.admit(ip, now) ? 1 : 0;
  return count;
}

constexpr std::string_view here = "\xC0\x00\x02\x01";       // 192.0.2.1
constexpr std::string_view beside = "\xC0\x00\x02\x09";     // 192.0.2.9
constexpr std::string_view elsewhere = "\xC6\x33\x64\x01";  // 198.51.100.1

TEST(ResponseRates, allow_a_one_second_burst_and_then_the_rate) {
  ResponseRates rates(1);
  rates.set_limit(100);
  EXPECT_EQ(admitted(rates, here, 500, 10s), 100);
  EXPECT_EQ(admitted(rates, here, 500, 10s + 500ms), 50);
  EXPECT_EQ(admitted(rates, here, 500, 20s), 100);
}

TEST(ResponseRates, apply_per_network) {
  ResponseRates rates(1);
  rates.set_limit(100);
  EXPECT_EQ(admitted(rates, here, 500, 10s), 100);
  EXPECT_EQ(admitted(rates, beside, 500, 10s), 0);
  EXPECT_EQ(admitted(rates, elsewhere, 500, 10s), 100);
}

TEST(ResponseRates, zero_means_unlimited) {
  ResponseRates rates(1);
  EXPECT_EQ(admitted(rates, here, 5000, 10s), 5000);
}

}  // namespace
}  // namespace conclave::dns
