#include "api/cloud/aws/retry.h"

#include "base/core/backoff.h"
#include "base/run/sleep.h"

namespace conclave::api::aws {
namespace {

constexpr std::uint64_t call_attempts_max = 4;
constexpr Backoff call_backoff{std::chrono::milliseconds(200), std::chrono::milliseconds(800)};

bool is_passing_fault(const ClientResponse& response) {
  // STS throttles with the status 400.
  if (response.status == 400) return response.body.contains("<Code>Throttling");
  return response.status == 429 || (response.status >= 500 && response.status != 501);
}

}  // namespace

Task<Result<ClientResponse>> call_with_retries(Loop* loop, ClientRequest request) {
  for (std::uint64_t attempt = 1;; ++attempt) {
    Result<ClientResponse> response = co_await http_call(*loop, request);
    if (!response || !is_passing_fault(*response) || attempt == call_attempts_max)
      co_return response;
    co_await sleep_for(*loop, call_backoff.delay(attempt));
  }
}

}  // namespace conclave::api::aws
