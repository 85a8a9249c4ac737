#include "agent/xds/logins.h"

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "api/codec/reader.h"
#include "api/codec/writer.h"
#include "api/http/body_stream.h"
#include "api/http/target.h"

namespace conclave::xds {
namespace {

using api::field;

struct MetaEntry {
  std::string key;
  std::string value;

  static constexpr auto fields() {
    return api::FieldTable{field(1, "key", &MetaEntry::key), field(2, "value", &MetaEntry::value)};
  }
};

struct LoginRequest {
  std::string auth_method;
  std::string bearer_token;
  std::vector<MetaEntry> meta;
  std::string datacenter;

  static constexpr auto fields() {
    using L = LoginRequest;
    return api::FieldTable{field(1, "auth_method", &L::auth_method),
                           field(2, "bearer_token", &L::bearer_token), field(3, "meta", &L::meta),
                           field(6, "datacenter", &L::datacenter)};
  }
};

/// The body of POST /v1/acl/login.
struct HttpLogin {
  std::string auth_method;
  std::string bearer_token;
  std::map<std::string, std::string> meta = {};

  static constexpr auto fields() {
    return api::FieldTable{field(0, "AuthMethod", &HttpLogin::auth_method),
                           field(0, "BearerToken", &HttpLogin::bearer_token),
                           field(0, "Meta", &HttpLogin::meta)};
  }
};

/// It has the names of the HTTP response and the numbers of the gRPC response.
struct LoginToken {
  std::string accessor;
  std::string secret;

  static constexpr auto fields() {
    return api::FieldTable{field(1, "AccessorID", &LoginToken::accessor),
                           field(2, "SecretID", &LoginToken::secret)};
  }
};

struct LogoutRequest {
  std::string token;
  std::string datacenter;

  static constexpr auto fields() {
    return api::FieldTable{field(1, "token", &LogoutRequest::token),
                           field(2, "datacenter", &LogoutRequest::datacenter)};
  }
};

template <class T>
api::GrpcResult<T> take_request(api::GrpcCall& call) {
  auto taken = call.take<T>();
  if (!taken) return std::unexpected(taken.error());
  return std::move(*taken).value_or(T{});
}

api::Request post_for(const api::GrpcCall& call, std::string_view path,
                      const std::string& datacenter) {
  const api::Request& head = call.exchange().request;
  api::Request request = api::make_request(api::Method::post, path);
  if (!datacenter.empty()) api::set_parameter(request, "dc", datacenter);
  attribute_to(request, head);
  request.connection = head.connection;
  request.cancellation = head.cancellation;
  request.cancellation.expire_after(api::grpc_timeout(head.header("grpc-timeout")));
  return request;
}

}  // namespace

Task<api::GrpcStatus> log_in(HttpApi* http, api::GrpcCall* call) {
  const auto login = take_request<LoginRequest>(*call);
  if (!login) co_return login.error();
  HttpLogin body{.auth_method = login->auth_method, .bearer_token = login->bearer_token};
  for (const MetaEntry& entry : login->meta) body.meta[entry.key] = entry.value;
  api::Request request = post_for(*call, "/v1/acl/login", login->datacenter);
  request.body = api::to_json(body);
  const api::Response response =
      co_await api::whole_response(co_await http->handle(std::move(request)));
  if (response.status != 200) co_return status_of(response);
  const auto token = api::decode_body<LoginToken>(body_of(response));
  if (!token) co_return api::GrpcStatus{api::GrpcCode::internal, token.error().message};
  std::string message;
  api::protobuf::append_field(message, 1, *token);
  call->send_encoded(message);
  co_return api::GrpcStatus{};
}

Task<api::GrpcStatus> log_out(HttpApi* http, api::GrpcCall* call) {
  const auto logout = take_request<LogoutRequest>(*call);
  if (!logout) co_return logout.error();
  // Without a token, the request would get this agent's default token, and delete that.
  if (logout->token.empty())
    co_return api::GrpcStatus{api::GrpcCode::invalid_argument, "token is required"};
  api::Request request = post_for(*call, "/v1/acl/logout", logout->datacenter);
  request.set_header("x-consul-token", logout->token);
  const api::Response response =
      co_await api::whole_response(co_await http->handle(std::move(request)));
  // A client may repeat the call, so a token that is already gone is no error.
  if (response.status != 200 && failure_reason(response) != Reason::token_not_found)
    co_return status_of(response);
  call->send_encoded("");
  co_return api::GrpcStatus{};
}

}  // namespace conclave::xds
