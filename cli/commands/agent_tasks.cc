#include "cli/commands/agent_tasks.h"

#include <algorithm>
#include <utility>

#include "base/core/text.h"

namespace conclave::cli {
namespace {

constexpr std::string_view fence_header = "x-conclave-fence";

}  // namespace

std::string wait_text(Nanos wait) {
  const auto rounded = std::chrono::ceil<std::chrono::milliseconds>(std::max(wait, Nanos{1}));
  return std::to_string(rounded.count()) + "ms";
}

bool is_transient(const Error& error) {
  return error.code == ErrorCode::io || error.code == ErrorCode::unavailable;
}

Task<Result<api::ClientResponse>> AgentTasks::call(std::string method, std::string path,
                                                   Query query, std::string body, Nanos limit) {
  const bool blocks = std::ranges::count(query, "wait", &AgentClient::Query::name) > 0;
  api::ClientRequest request = client_.request(method, path, std::move(query), std::move(body));
  request.timeout = limit;
  if (!blocks) request.kept = kept_;
  auto response = co_await send(std::move(request));
  if (!response || response->status != 409) co_return response;
  co_return std::unexpected(unexpected_response(*response, Retries::yes));
}

Task<Result<api::ClientResponse>> AgentTasks::send(api::ClientRequest request) {
  auto response = co_await terminal_.http_task(loop_, request);
  while (client_.renew_token(request, response))
    response = co_await terminal_.http_task(loop_, request);
  if (!response) co_return std::unexpected(no_response(client_.address(), response.error()));
  if (response->truncated) co_return fail(ErrorCode::too_large, "the response is too large");
  const int status = response->status;
  if (status == 200 || status == 404 || status == 409) co_return response;
  co_return std::unexpected(unexpected_response(*response, Retries::yes));
}

Task<Result<api::ClientResponse>> AgentTasks::put(const std::string& path, Query query,
                                                  std::string body, Nanos limit, std::string id) {
  api::ClientRequest request = client_.request("PUT", path, std::move(query), std::move(body));
  request.timeout = limit;
  request.kept = kept_;
  if (!id.empty()) request.headers.push_back({"X-Conclave-Request-Id", std::move(id)});
  return send(std::move(request));
}

Task<Result<Found>> AgentTasks::get(std::string path, Query query, Nanos limit) {
  CONCLAVE_CO_TRY_ASSIGN(
      auto response, co_await call("GET", std::move(path), std::move(query), std::string(), limit));
  Found found;
  found.exists = response.status == 200;
  found.index = parse_u64(response.header("x-consul-index")).value_or(0);
  found.fence = response.header(fence_header);
  found.content_hash = response.header("x-consul-contenthash");
  found.body = std::move(response.body);
  co_return found;
}

Task<Result<Found>> AgentTasks::get_newer(std::string path, Query query, std::uint64_t index,
                                          Nanos wait) {
  if (index == 0) return get(std::move(path), std::move(query));
  query.push_back({"index", std::to_string(index)});
  return get_after_wait(std::move(path), std::move(query), wait);
}

Task<Result<Found>> AgentTasks::get_other(std::string path, Query query, std::string hash,
                                          Nanos wait) {
  if (hash.empty()) return get(std::move(path), std::move(query));
  query.push_back({"hash", std::move(hash)});
  return get_after_wait(std::move(path), std::move(query), wait);
}

Task<Result<Found>> AgentTasks::get_after_wait(std::string path, Query query, Nanos wait) {
  query.push_back({"wait", wait_text(wait)});
  // The server adds up to a sixteenth, so that its clients do not all return at once.
  return get(std::move(path), std::move(query), wait + wait / 16 + request_limit);
}

Task<Result<std::string>> AgentTasks::change(std::string method, std::string path, Query query,
                                             std::string body, Nanos limit) {
  CONCLAVE_CO_TRY_ASSIGN(auto response, co_await call(std::move(method), std::move(path),
                                                      std::move(query), std::move(body), limit));
  if (response.status == 404) co_return std::unexpected(unexpected_response(response));
  co_return std::move(response.body);
}

Task<Result<Acquired>> AgentTasks::acquire(std::string path, Query query) {
  CONCLAVE_CO_TRY_ASSIGN(auto response, co_await call("PUT", std::move(path), std::move(query),
                                                      std::string(), request_limit));
  if (response.status == 404) co_return std::unexpected(unexpected_response(response));
  co_return Acquired{.done = response.body.contains("true"),
                     .fence = std::string(response.header(fence_header))};
}

}  // namespace conclave::cli
