#include "api/cloud/aws/retry.h"

#include "base/run/sleep.h"

namespace conclave::api::aws {
namespace {

constexpr int call_attempts_max = 4;
constexpr Nanos first_retry_delay = std::chrono::milliseconds(200);

bool is_passing_fault(const ClientResponse& response) {
  // STS throttles with the status 400.
  if (response.status == 400) return response.body.contains("<Code>Throttling");
  return response.status == 429 || (response.status >= 500 && response.status != 501);
}

}  // namespace

Task<Result<ClientResponse>> call_with_retries(Loop* loop, ClientRequest request) {
  Nanos delay = first_retry_delay;
  for (int attempt = 1;; ++attempt) {
    Result<ClientResponse> response = co_await http_call(*loop, request);
    if (!response || !is_passing_fault(*response) || attempt == call_attempts_max)
      co_return response;
    co_await sleep_for(*loop, delay);
    delay *= 2;
  }
}

}  // namespace conclave::api::aws
