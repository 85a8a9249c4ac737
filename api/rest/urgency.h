#pragma once

/// Classifies requests by priority, for load shedding. Pure.

#include <cstdint>

#include "api/admission/call.h"
#include "api/http/message.h"

namespace conclave::api {

Urgency urgency_of(const Request& request);

}  // namespace conclave::api
