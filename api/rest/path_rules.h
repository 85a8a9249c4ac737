#pragma once

/// Rules about paths that apply before any route is looked up.

#include <optional>
#include <string>
#include <string_view>

namespace conclave::api {

/// Consul answers 400 to paths with characters that Go's unicode.IsPrint rejects: control
/// characters, line separators, invisible and private ones.
bool is_printable(std::string_view path);

/// The path without "//", "." and ".." segments, to which Go's mux redirects with a 301; nullopt
/// when it is clean already. Paths below /v1/kv/ are exempt, because some clients do not follow
/// redirects and others turn the PUT into a GET; their handler calls cleaned_key(). So are the
/// names of locks, queues and jobs (names.h).
std::optional<std::string> cleaned_path(std::string_view path);

/// The key that such a redirect would lead to: "app/color" for "/app//color" after /v1/kv/. nullopt
/// when it is clean already.
std::optional<std::string> cleaned_key(std::string_view key);

}  // namespace conclave::api
