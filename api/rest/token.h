#pragma once

#include <string_view>

#include "api/http/message.h"

namespace conclave::api {

/// The request's token secret: `?token=`, else X-Consul-Token, else `Authorization: Bearer`;
/// "" = none. Any text after a Bearer token is ignored, as in Consul.
std::string_view token_of(const Request& request);

}  // namespace conclave::api
