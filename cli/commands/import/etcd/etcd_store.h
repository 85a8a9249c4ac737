#pragma once

/// One end of an import between etcd keyspaces: a real etcd, or Conclave's etcd port.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "api/etcd/kv.h"
#include "api/etcd/lease.h"
#include "api/grpc/client.h"
#include "base/core/result.h"
#include "base/net/options.h"

namespace conclave::cli {

/// True for etcd://HOST:PORT, and for etcds://HOST:PORT, which uses TLS.
bool is_etcd_address(std::string_view address);

struct EtcdCredentials {
  std::string user;   ///< "name:password"; "" = none.
  std::string token;  ///< A Conclave token; "" = none.
  TlsOptions tls;
};

class EtcdStore {
 public:
  /// Connects, and logs in if there is a user.
  static Result<EtcdStore> open(const std::string& address, EtcdCredentials credentials);

  const std::string& address() const { return address_; }
  api::GrpcClient& client() { return *client_; }

  /// Logs in again if the token has expired. Errors name the address. Those that may pass are
  /// ErrorCode::unavailable, and a method that the server lacks is ErrorCode::not_found.
  template <class Response, class Request>
  Result<Response> call(std::string_view path, const Request& request) {
    auto response = client_->call<Response>(path, request);
    if (!response && response.error().code == api::GrpcCode::unauthenticated &&
        !credentials_.user.empty()) {
      CONCLAVE_TRY(log_in());
      response = client_->call<Response>(path, request);
    }
    if (!response) return std::unexpected(error_of(response.error()));
    return std::move(*response);
  }
  Error error_of(const api::GrpcStatus& status) const;

  /// The header of a linearizable read.
  Result<api::etcd::ResponseHeader> header();
  Result<std::int64_t> count_keys();
  /// nullopt if the lease has ended.
  Result<std::optional<api::etcd::LeaseTimeToLiveResponse>> find_lease(std::int64_t id);

 private:
  EtcdStore(std::string address, EtcdCredentials credentials,
            std::unique_ptr<api::GrpcClient> client);
  Result<void> log_in();

  std::string address_;
  EtcdCredentials credentials_;
  std::unique_ptr<api::GrpcClient> client_;
};

/// Reads all keys of a store at one revision, in pages of about 2 MiB.
class EtcdKeyReader {
 public:
  EtcdKeyReader(EtcdStore& store, std::int64_t revision);

  /// The next key, which stays the next until pop(); nullptr at the end.
  Result<api::etcd::KeyValue*> peek();
  void pop() { ++next_; }

 private:
  EtcdStore& store_;
  api::etcd::RangeRequest range_;
  api::etcd::RangeResponse page_{.more = true};
  std::size_t next_ = 0;
};

inline std::size_t bytes_of(const api::etcd::KeyValue& kv) {
  constexpr std::size_t overhead = 64;
  return kv.key.size() + kv.value.size() + overhead;
}

}  // namespace conclave::cli
