#pragma once

/// How current the answer to a read must be.

#include <cstdint>

namespace conclave::api {

enum class Consistency : std::uint8_t { standard, consistent, stale };

}  // namespace conclave::api
