#include "daemon/ports/http/views/view.h"

#include <charconv>
#include <system_error>
#include <utility>

#include "base/core/text.h"
#include "daemon/ports/http/parameters.h"

namespace conclave::daemon {

Result<std::size_t> page_limit(const api::Request& request) {
  constexpr std::size_t usual = 100;
  constexpr std::size_t most = 1000;
  const auto given = request.parameter("limit");
  const std::uint64_t limit = given ? parse_u64(*given).value_or(0) : usual;
  if (limit == 0 || limit > most)
    return invalid_value("limit", "it must be a number from 1 to 1000");
  return limit;
}

std::optional<std::uint64_t> parse_hexadecimal(std::string_view text) {
  std::uint64_t number = 0;
  const char* const end = text.data() + text.size();
  const auto parsed = std::from_chars(text.data(), end, number, 16);
  return parsed.ec == std::errc() && parsed.ptr == end ? std::optional(number) : std::nullopt;
}

Task<Result<ReadBarrier>> await_view_barrier(ServerContext* context, const Requester* requester,
                                             const api::Request* request) {
  CONCLAVE_CO_TRY_ASSIGN(auto options, read_options(*request, *context->settings));
  options.cached = false;
  co_return co_await await_barrier(context, requester, std::move(options));
}

}  // namespace conclave::daemon
