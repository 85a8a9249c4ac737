#include <string>
#include <utility>

#include "api/codec/reader.h"
#include "api/codec/writer.h"
#include "api/model/security_report.h"
#include "api/rest/respond.h"
#include "daemon/cluster/security/security_operations.h"
#include "daemon/ports/http/handlers.h"
#include "daemon/ports/http/read.h"

namespace conclave::daemon {

namespace {

template <class T>
Result<T> read_security_body(const api::Request& request) {
  return api::decode_body<T>(request.body.empty() ? "{}" : request.body, api::request_rules);
}

api::Response answer_of(const Result<void>& done) {
  return done ? api::json_response("true") : api::error_response(done.error());
}

}  // namespace

Task<api::Response> security::report(ServerContext* context, Requester, api::Request, std::string) {
  const auto report = co_await context->security.security_report();
  if (!report) co_return api::error_response(report.error());
  co_return api::json_response(api::to_json(*report));
}

Task<api::Response> security::change(ServerContext* context, Requester, api::Request request,
                                     std::string) {
  auto body = read_security_body<api::SecurityChange>(request);
  if (!body) co_return api::error_response(body.error());
  co_return answer_of(co_await context->security.change_security(std::move(*body)));
}

Task<api::Response> security::create_join_token(ServerContext* context, Requester,
                                                api::Request request, std::string) {
  auto body = read_security_body<api::JoinTokenRequest>(request);
  if (!body) co_return api::error_response(body.error());
  const auto made = co_await context->security.create_join_token(std::move(*body));
  if (!made) co_return api::error_response(made.error());
  co_return api::json_response(api::to_json(*made));
}

Task<api::Response> security::remove_join_token(ServerContext* context, Requester, api::Request,
                                                std::string id) {
  co_return answer_of(co_await context->security.remove_join_token(std::move(id)));
}

}  // namespace conclave::daemon
