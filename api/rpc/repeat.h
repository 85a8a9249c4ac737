#pragma once

/// Whether a request may be sent a second time, and with what wait.

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "api/http/message.h"
#include "api/query/options.h"
#include "base/core/duration.h"

namespace conclave::api {

/// True for reads, and for writes with a request id or a ticket.
bool may_be_repeated(const Request& request);

/// For a PUT that takes a lock or a task: it may wait for it, and ends with its connection.
bool waits_in_line(const Request& request);

/// How long a blocking query waits, or somebody for a lock or a task; nullopt: the request does not
/// block.
std::optional<Nanos> wait_of(const Request& request, const WaitLimits& limits);

/// The target with another wait, in whole milliseconds.
std::string with_wait(std::string_view target, Nanos wait);

}  // namespace conclave::api
