#pragma once

/// Recovers the Reason of an error that arrived as text alone, from a release before 0.4.0 or from
/// Consul. This is the only place that matches on the wording of an error.

#include <string_view>

#include "base/core/result.h"

namespace conclave {

Reason reason_of_text(std::string_view text);

}  // namespace conclave
