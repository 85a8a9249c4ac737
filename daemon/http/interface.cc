// Endpoints that exist only for the web UI.

#include <string>
#include <utility>

#include "daemon/http/handlers.h"
#include "daemon/http/json_list.h"
#include "daemon/http/read.h"
#include "daemon/read/service_summary.h"

namespace conclave::daemon {
namespace {

struct SummarizeServices {
  static constexpr ReadStyle style{};
  static constexpr bool is_cacheable = true;
  api::Filter<api::ServiceEntry> expression;

  Interest interest() const {
    return wait_for_tables({TopicKind::services, TopicKind::checks, TopicKind::nodes});
  }
  Evaluation operator()(const ReadRows& rows, ListOutput& output) const {
    JsonList json(output);
    Evaluation result;
    result.index =
        summarize_services(rows, expression, [&](const ServiceSummary& one) { json.add(one); });
    json.end();
    return result;
  }
};

}  // namespace

Task<api::Response> interface::services(ServerContext* context, Requester requester,
                                        api::Request request, std::string) {
  return serve_read(context, std::move(requester), std::move(request), SummarizeServices{});
}

}  // namespace conclave::daemon
