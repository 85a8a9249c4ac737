#include "api/cloud/object_store/s3_client.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <algorithm>
#include <optional>
#include <ranges>
#include <thread>

#include "api/cloud/aws/credentials.h"
#include "api/cloud/object_store/s3_response.h"
#include "api/http/target.h"
#include "base/core/assert.h"
#include "base/core/hash.h"
#include "base/core/openssl_ptr.h"
#include "base/core/text.h"
#include "base/run/clock.h"
#include "base/run/random.h"
#include "base/run/sleep.h"

namespace conclave::api {
namespace {

constexpr Nanos cancellation_interval = std::chrono::milliseconds(50);
constexpr std::size_t upload_piece_bytes = std::size_t{256} << 10;
constexpr std::size_t fault_bytes_max = std::size_t{64} << 10;
/// Only a backstop: the limits of S3Timing end a request sooner.
constexpr Nanos request_duration_max = std::chrono::hours(2);

using Watch = std::function<Result<void>()>;

template <class T>
Task<void> finish_task(Loop* loop, Task<Result<T>> task, std::optional<Result<T>>* result) {
  Result<T> value = co_await std::move(task);
  *result = std::move(value);
  loop->stop();
}

template <class T>
Task<void> watch_task(Loop* loop, const Watch* watch, std::optional<Result<T>>* result) {
  Result<void> verdict;
  while (verdict) {
    co_await sleep_for(*loop, cancellation_interval);
    verdict = (*watch)();
  }
  *result = std::unexpected(verdict.error());
  loop->stop();
}

/// Runs the task that `start` returns on a loop of its own, until it ends or `watch` fails.
template <class T, class Start>
Result<T> run_watched(Start start, const Watch& watch) {
  std::optional<Result<T>> result;
  Loop loop("s3");
  loop.spawn("s3 call", finish_task<T>(&loop, start(&loop), &result));
  loop.spawn("s3 watch", watch_task<T>(&loop, &watch, &result));
  loop.run();
  CONCLAVE_ASSERT(result.has_value());
  return std::move(*result);
}

/// The service verifies both digests. Buckets with Object Lock demand the MD5, which is left out
/// only if OpenSSL has none (FIPS).
Result<std::vector<Header>> digest_headers(const S3Request& request,
                                           const Cancellation& cancellation) {
  Sha256 sha;
  const DigestPtr md5(EVP_MD_CTX_new());
  bool has_md5 = request.method == "PUT" && EVP_DigestInit_ex(md5.get(), EVP_md5(), nullptr) == 1;
  for (std::size_t at = 0; at < request.body.size(); at += upload_piece_bytes) {
    CONCLAVE_TRY(cancellation.check());
    const std::string_view piece = request.body.substr(at, upload_piece_bytes);
    sha.add(piece);
    has_md5 = has_md5 && EVP_DigestUpdate(md5.get(), piece.data(), piece.size()) == 1;
  }
  std::vector<Header> headers = {{"X-Amz-Content-Sha256", encode_hex(sha.finish())}};
  std::string digest(16, '\0');
  if (has_md5 && EVP_DigestFinal_ex(md5.get(), reinterpret_cast<unsigned char*>(digest.data()),
                                    nullptr) == 1) {
    headers.push_back({"Content-MD5", encode_base64(digest)});
  }
  ERR_clear_error();
  return headers;
}

std::string escape_key(std::string_view key) {
  std::string path;
  for (const auto part : std::views::split(key, '/')) {
    path += "/" + percent_encode(std::string_view(part));
  }
  return path;
}

/// A missing credentials file or CA file must not read as an absent object.
std::unexpected<Error> other_than_absent(const Error& error) {
  return fail(error.code == ErrorCode::not_found ? ErrorCode::failed : error.code, error.message);
}

}  // namespace

S3Client::S3Client(S3Destination destination, aws::Credentials credentials,
                   Cancellation cancellation, S3Timing timing)
    : destination_(std::move(destination)),
      cancellation_(std::move(cancellation)),
      timing_(timing),
      are_credentials_given_(!credentials.access_key_id.empty()),
      tls_(std::make_shared<TlsContext>(TlsOptions{.ca_file = destination_.ca_file})),
      region_(destination_.region),
      credentials_(std::move(credentials)) {}

Result<std::string> S3Client::call(const S3Request& request) {
  CONCLAVE_TRY_ASSIGN(const auto digests, digest_headers(request, cancellation_));
  Nanos backoff = timing_.backoff;
  for (int count = 1;; ++count) {
    CONCLAVE_TRY(cancellation_.check());
    CONCLAVE_TRY(find_access());
    Attempt made = attempt(request, digests);
    if (made.body) return std::move(made.body);
    CONCLAVE_TRY(cancellation_.check());
    if (!made.may_repeat) return std::move(made.body);
    if (count >= timing_.attempts_max) {
      return fail(fmt::format("{} attempts failed", count), made.body.error());
    }
    CONCLAVE_TRY(pause(backoff + backoff * static_cast<int>(random_u64() % 50) / 100));
    backoff *= 2;
  }
}

Result<void> S3Client::find_access() {
  const Watch watch = [this] { return cancellation_.check(); };
  if (region_.empty()) {
    const auto region = run_watched<std::string>(aws::find_region, watch);
    CONCLAVE_TRY(cancellation_.check());
    if (!region) {
      return other_than_absent(
          fail("add ?region=REGION to the destination", region.error()).error());
    }
    CONCLAVE_TRY(check_region(*region));
    region_ = *region;
  }
  if (are_credentials_given_ || system_clock().boot_now() < look_up_at_) return {};
  auto found = run_watched<aws::Credentials>(
      [this](Loop* loop) { return aws::find_credentials(loop, region_); }, watch);
  CONCLAVE_TRY(cancellation_.check());
  // While their source is unavailable, the old credentials may well be valid.
  if (!found && credentials_.access_key_id.empty()) return other_than_absent(found.error());
  if (found) credentials_ = std::move(*found);
  look_up_at_ = system_clock().boot_now() + timing_.credentials_age_max;
  return {};
}

S3Client::Attempt S3Client::attempt(const S3Request& request, const std::vector<Header>& digests) {
  ClientRequest http;
  http.method = request.method;
  http.url = bucket_url(destination_, region_) + escape_key(request.key);
  if (!request.query.empty()) http.url += "?" + request.query;
  http.headers = digests;
  const auto done = aws::sign(http, credentials_, {"s3", region_}, system_clock().wall_now());
  if (!done) return {std::unexpected(done.error())};
  http.headers.push_back(user_agent());  // Not signed, because proxies change it.

  Result<ClientResponse> response = transfer(request, std::move(http));
  if (!response) {
    return {other_than_absent(response.error()), response.error().code == ErrorCode::io};
  }
  if (response->status / 100 == 2) {
    const Result<void> accepted = request.accept ? request.accept(*response) : Result<void>();
    if (accepted) return {std::move(response->body)};
    // S3 can report an error after it has sent the status 200.
    const S3Fault fault = parse_s3_fault(*response, credentials_, region_);
    return {std::unexpected(fault.code.empty() ? accepted.error() : fault.error), true};
  }
  const S3Fault fault = parse_s3_fault(*response, credentials_, region_);
  const bool may_be_outdated =
      fault.error.code == ErrorCode::denied || fault.code.contains("Token");
  if (are_credentials_given_ || !may_be_outdated) {
    return {std::unexpected(fault.error), fault.is_transient};
  }
  const aws::Credentials refused = credentials_;
  look_up_at_ = {};
  if (const Result<void> found = find_access(); !found) return {std::unexpected(found.error())};
  return {std::unexpected(fault.error), credentials_ != refused};
}

Result<ClientResponse> S3Client::transfer(const S3Request& request, ClientRequest http) const {
  const Nanos began = system_clock().boot_now();
  Nanos progressed = began;
  std::size_t sent = 0;
  std::string received;
  bool is_too_large = false;
  http.proxies = proxies_of_environment();
  http.tls = tls_;
  http.reach = Reach::no_metadata;  // The endpoint may come from a client of the API.
  http.timeout = request_duration_max;
  http.body_bytes_max = fault_bytes_max;
  if (!request.body.empty()) {
    http.body_source_bytes = request.body.size();
    http.body_source = [&]() -> Result<std::string> {
      CONCLAVE_TRY(cancellation_.check());
      std::string piece(request.body.substr(sent, upload_piece_bytes));
      sent += piece.size();
      progressed = system_clock().boot_now();
      return piece;
    };
  }
  http.body_sink = [&](std::string_view piece) -> Result<void> {
    is_too_large = received.size() + piece.size() > request.response_bytes_max;
    if (is_too_large) return fail(ErrorCode::too_large, "too large");
    received += piece;
    progressed = system_clock().boot_now();
    return cancellation_.check();
  };
  const Watch watch = [&]() -> Result<void> {
    const Nanos now = system_clock().boot_now();
    const std::chrono::seconds earned((sent + received.size()) / timing_.bytes_per_second_min);
    if (now - began <= timing_.timeout + earned && now - progressed <= timing_.stall_max) {
      return cancellation_.check();
    }
    return fail(ErrorCode::io,
                fmt::format("{} timed out after {} s", bucket_url(destination_, region_),
                            std::chrono::round<std::chrono::seconds>(now - began).count()));
  };
  auto response = run_watched<ClientResponse>(
      [&http](Loop* loop) { return http_call(*loop, std::move(http)); }, watch);
  if (is_too_large) {
    return fail(ErrorCode::too_large, fmt::format("the response is larger than {} MiB",
                                                  request.response_bytes_max >> 20));
  }
  if (response && response->status == 200) response->body = std::move(received);
  return response;
}

Result<void> S3Client::pause(Nanos duration) const {
  for (; duration > Nanos{}; duration -= cancellation_interval) {
    std::this_thread::sleep_for(std::min(duration, cancellation_interval));
    CONCLAVE_TRY(cancellation_.check());
  }
  return {};
}

}  // namespace conclave::api
