#pragma once

/// Interpolates the names in binding rules, such as "role-${value.team}", with values from a login.

#include <map>
#include <string>
#include <string_view>

#include "base/core/result.h"

namespace conclave::api {

/// Values by variable name, such as "value.team".
using BindVariables = std::map<std::string, std::string, std::less<>>;

/// Substitutes the variables, converting their values to lower case. Errors (ErrorCode::failed)
/// give the position: `1:3: unknown variable accessed: value.x`.
Result<std::string> fill_bind_name(std::string_view text, const BindVariables& variables);

/// True if `name` is a valid name for `type`: "role", "policy", "service" or "node".
bool is_bindable(std::string_view type, std::string_view name);

}  // namespace conclave::api
