#pragma once

/// The request target: path and query, percent-decoded as Go's net/url does it.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/http/message.h"

namespace conclave::api {

/// Escapes what may not stand in a query value; the inverse of percent_decode(…, true).
std::string percent_encode(std::string_view text);

/// Escapes what Go's net/url escapes in a path; '/' stays.
std::string percent_encode_path(std::string_view path);

/// Fills target, path, query and query_valid of `request` from the target as sent, in origin or
/// absolute form. False: there is no path, or it cannot be decoded (answered 400). A query that
/// cannot be decoded only clears query_valid; like Go since 1.17, we reject one with a ';'.
bool parse_target(std::string_view target, Request& request);

/// Replaces all parameters of that name with one, in `query` and in `target`.
void set_parameter(Request& request, std::string_view name, std::string_view value);

/// A request for `path`, which is not escaped.
Request make_request(Method method, std::string_view path);

}  // namespace conclave::api
