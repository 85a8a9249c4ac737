#pragma once

/// Whether a request may be sent a second time, and with what wait.

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "api/http/message.h"
#include "api/query/options.h"
#include "base/core/duration.h"
#include "base/run/metrics.h"

namespace conclave::agent {

/// True for reads, and for writes with a request id or a ticket.
bool may_be_repeated(const api::Request& request);

/// For a PUT that takes a lock or a task: it may wait for it, and ends with its connection.
bool waits_in_line(const api::Request& request);

/// How long a blocking query waits, or somebody for a lock or a task; nullopt: the request does not
/// block.
std::optional<Nanos> wait_of(const api::Request& request, const api::WaitLimits& limits);

/// The target with another wait, in whole milliseconds.
std::string with_wait(std::string_view target, Nanos wait);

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
