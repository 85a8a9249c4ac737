#pragma once

/// The sum of all cells of one series, and statistics estimated from histogram buckets.

#include <array>
#include <cstdint>

#include "base/run/metrics.h"

namespace conclave {

struct Totals {
  std::uint64_t count = 0;
  double sum = 0;  ///< Nanoseconds, for histograms.
  std::array<std::uint64_t, Histogram::buckets + 1> buckets{};

  friend Totals operator-(Totals now, const Totals& before) {
    now.count -= before.count;
    now.sum -= before.sum;
    for (std::size_t i = 0; i < now.buckets.size(); ++i) now.buckets[i] -= before.buckets[i];
    return now;
  }
  friend Totals operator+(Totals one, const Totals& other) {
    one.count += other.count;
    one.sum += other.sum;
    for (std::size_t i = 0; i < one.buckets.size(); ++i) one.buckets[i] += other.buckets[i];
    return one;
  }
};

/// Histogram statistics in nanoseconds. The mean is exact; the rest is estimated from buckets.
struct Spread {
  double min = 0;
  double max = 0;
  double mean = 0;
  double deviation = 0;
};
/// Treats each sample as its bucket's upper bound; the +Inf bucket uses the last finite bound.
Spread spread_of(const Totals& totals);
/// Estimates a quantile in nanoseconds, interpolating linearly within a bucket. Returns NaN if
/// there are no observations, as in Consul.
double quantile_of(const Totals& totals, double quantile);

constexpr double in_ms(double nanos) { return nanos / 1e6; }

}  // namespace conclave
