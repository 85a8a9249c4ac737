#include "daemon/http/operator/defrag.h"

#include <string>

#include "api/codec/writer.h"
#include "api/rest/respond.h"
#include "daemon/space/file_shrinker.h"

namespace conclave::daemon {
namespace {

Task<api::Response> defrag_response(ServerContext* context, bool begins_round) {
  if (context->shrinker == nullptr) co_return api::text_response(501, "this server has no files");
  const auto report = co_await context->shrinker->report(begins_round);
  if (!report) co_return api::error_response(report.error());
  co_return api::json_response(api::to_json(*report));
}

}  // namespace

Task<api::Response> defrag::report(ServerContext* context, Requester, api::Request, std::string) {
  return defrag_response(context, false);
}

Task<api::Response> defrag::begin(ServerContext* context, Requester, api::Request, std::string) {
  return defrag_response(context, true);
}

}  // namespace conclave::daemon
