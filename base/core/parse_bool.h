#pragma once

#include <optional>
#include <string_view>

namespace conclave {

/// Parses a boolean like Go's strconv.ParseBool, which Consul uses. Accepts 1 t T TRUE true True
/// and 0 f F FALSE false False; returns nullopt for anything else.
std::optional<bool> parse_bool(std::string_view text);

}  // namespace conclave
