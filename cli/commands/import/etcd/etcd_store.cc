#include "cli/commands/import/etcd/etcd_store.h"

#include <algorithm>

#include "api/etcd/auth.h"
#include "api/etcd/errors.h"
#include "api/etcd/interval.h"
#include "base/core/host_port.h"
#include "base/core/reason_text.h"

namespace conclave::cli {
namespace {

constexpr std::string_view range_path = "/etcdserverpb.KV/Range";
constexpr std::int64_t etcd_port = 2379;
constexpr std::size_t page_bytes = 2 << 20;
constexpr std::int64_t page_keys_first = 16;
constexpr std::int64_t page_keys_max = 10'000;

}  // namespace

bool is_etcd_address(std::string_view address) {
  return address.starts_with("etcd://") || address.starts_with("etcds://");
}

EtcdStore::EtcdStore(std::string address, EtcdCredentials credentials,
                     std::unique_ptr<api::GrpcClient> client)
    : address_(std::move(address)),
      credentials_(std::move(credentials)),
      client_(std::move(client)) {}

Result<EtcdStore> EtcdStore::open(const std::string& address, EtcdCredentials credentials) {
  std::string_view rest =
      std::string_view(address).substr(is_etcd_address(address) ? address.find("//") + 2 : 0);
  if (rest.ends_with('/')) rest.remove_suffix(1);
  if (rest.contains('@'))
    return refuse("an address must not contain a user: give it with -from-user or -user");
  const auto host_and_port = join_address(rest, etcd_port);
  if (!is_etcd_address(address) || !host_and_port)
    return refuse(address + " is not an address like etcd://HOST:2379 or etcds://HOST:2379");
  const bool uses_tls = address.starts_with("etcds");
  credentials.tls.protocols = {"h2"};
  auto client = std::make_unique<api::GrpcClient>(
      *split_host_port(*host_and_port),
      uses_tls ? std::make_shared<TlsContext>(credentials.tls) : nullptr);
  if (!credentials.token.empty()) client->set_metadata({{"token", credentials.token}});
  EtcdStore store(address, std::move(credentials), std::move(client));
  if (!store.credentials_.user.empty()) CONCLAVE_TRY(store.log_in());
  return store;
}

Result<void> EtcdStore::log_in() {
  const std::string& user = credentials_.user;
  const std::size_t colon = user.find(':');
  if (colon == user.npos) return refuse("a user is given as NAME:PASSWORD");
  client_->set_metadata({});
  const auto login = client_->call<api::etcd::AuthenticateResponse>(
      "/etcdserverpb.Auth/Authenticate",
      api::etcd::PasswordRequest{user.substr(0, colon), user.substr(colon + 1)});
  if (login) client_->set_metadata({{"token", login->token}});
  if (login || login.error() == status_of(api::etcd::EtcdError::auth_not_enabled)) return {};
  return std::unexpected(error_of(login.error()));
}

Error EtcdStore::error_of(const api::GrpcStatus& status) const {
  using api::etcd::EtcdError;
  const bool may_pass = status.code == api::GrpcCode::unavailable ||
                        status == status_of(EtcdError::too_many_requests) ||
                        status == status_of(EtcdError::compacted);
  const ErrorCode code = may_pass                                      ? ErrorCode::unavailable
                         : status.code == api::GrpcCode::unimplemented ? ErrorCode::not_found
                                                                       : ErrorCode::failed;
  const bool needs_credentials = status == status_of(EtcdError::user_empty) ||
                                 status == status_of(EtcdError::permission_denied);
  const char* const hint = needs_credentials ? "; see -from-user, -from-token, -user and -token"
                           : reason_of_text(status.message) == Reason::value_too_large
                               ? "; the destination needs a higher etcd.max_request_bytes"
                               : "";
  return {code, address_ + ": " + status.message + hint};
}

Result<api::etcd::ResponseHeader> EtcdStore::header() {
  const api::etcd::RangeRequest request{.key = std::string(api::etcd::zero_byte),
                                        .count_only = true};
  CONCLAVE_TRY_ASSIGN(const auto response, call<api::etcd::RangeResponse>(range_path, request));
  return response.header;
}

Result<std::int64_t> EtcdStore::count_keys() {
  const std::string zero(api::etcd::zero_byte);
  const api::etcd::RangeRequest request{.key = zero, .range_end = zero, .count_only = true};
  CONCLAVE_TRY_ASSIGN(const auto response, call<api::etcd::RangeResponse>(range_path, request));
  return response.count;
}

Result<std::optional<api::etcd::LeaseTimeToLiveResponse>> EtcdStore::find_lease(std::int64_t id) {
  CONCLAVE_TRY_ASSIGN(
      auto lease, call<api::etcd::LeaseTimeToLiveResponse>("/etcdserverpb.Lease/LeaseTimeToLive",
                                                           api::etcd::LeaseId{id}));
  if (lease.ttl < 0 || lease.granted_ttl <= 0) return std::nullopt;
  return lease;
}

EtcdKeyReader::EtcdKeyReader(EtcdStore& store, std::int64_t revision)
    : store_(store),
      range_{.key = std::string(api::etcd::zero_byte),
             .range_end = std::string(api::etcd::zero_byte),
             .limit = page_keys_first,
             .revision = revision} {}

Result<api::etcd::KeyValue*> EtcdKeyReader::peek() {
  if (next_ == page_.kvs.size() && page_.more) {
    CONCLAVE_TRY_ASSIGN(page_, store_.call<api::etcd::RangeResponse>(range_path, range_));
    next_ = 0;
    std::size_t bytes = 1;
    for (const auto& kv : page_.kvs) bytes += bytes_of(kv);
    if (!page_.kvs.empty()) range_.key = api::etcd::key_after(page_.kvs.back().key);
    const auto fitting = static_cast<std::int64_t>(page_.kvs.size() * page_bytes / bytes);
    range_.limit = std::clamp<std::int64_t>(fitting, 1, std::min(4 * range_.limit, page_keys_max));
  }
  return next_ < page_.kvs.size() ? &page_.kvs[next_] : nullptr;
}

}  // namespace conclave::cli
