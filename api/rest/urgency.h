#pragma once

/// Classifies requests by priority, for load shedding. Pure.

#include <cstdint>

#include "api/admission/call.h"
#include "api/http/message.h"

namespace conclave::api {

Urgency urgency_of(const Request& request);

/// True for the small requests on which liveness depends: renewals, an agent's reports on its own
/// node, and the question for the leader. They wait for no client's work.
bool keeps_alive(const Request& request);

}  // namespace conclave::api
