#pragma once

/// Tells the client and the log about the fields of a registration that have no effect.

#include <string_view>

#include "api/http/message.h"

namespace conclave::agent {

/// `response`: to a successful /v1/agent/service/register with that body.
api::Response warn_of_ignored_fields(api::Response response, std::string_view body);

}  // namespace conclave::agent
