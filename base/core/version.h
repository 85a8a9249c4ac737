#pragma once

/// Two versions: our own, and the version of Consul that we report to clients, because they enable
/// features by it. Both are defined only here.

#include <string_view>

namespace conclave {

inline constexpr std::string_view conclave_version = "0.6.0";
inline constexpr std::string_view compatible_version = "1.20.0";

}  // namespace conclave
