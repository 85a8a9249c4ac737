#pragma once

/// Counts requests that wait for a server.

#include <cstddef>
#include <memory>
#include <utility>

#include "base/run/metrics.h"

namespace conclave::agent {

/// Counts one request under way for as long as it exists.
class UnderWay {
 public:
  UnderWay(std::shared_ptr<std::size_t> count, Gauge& gauge)
      : count_(std::move(count)), gauge_(gauge) {
    gauge_.set(static_cast<double>(++*count_));
  }
  ~UnderWay() { gauge_.set(static_cast<double>(--*count_)); }
  UnderWay(const UnderWay&) = delete;
  UnderWay& operator=(const UnderWay&) = delete;

 private:
  const std::shared_ptr<std::size_t> count_;
  Gauge& gauge_;
};

}  // namespace conclave::agent
