#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "daemon/http/handlers.h"
#include "daemon/http/json_list.h"
#include "daemon/http/read.h"
#include "daemon/read/health_read.h"

namespace conclave::daemon {

namespace {

constexpr ReadStyle health_style{.effective_consistency = true};

std::string_view node_of_check(const api::HealthCheck& check) { return check.node; }

struct ServiceHealth {
  static constexpr ReadStyle style{.effective_consistency = true, .query_backend = true};
  static constexpr bool is_cacheable = true;
  std::string service;
  InstanceFilter filter;
  Viewpoint from;
  bool passing_only = false;
  api::Filter<api::ServiceEntry> expression;
  std::uint64_t instances = 0;  ///< Nothing is found while there are fewer.

  Interest interest() const { return wait_for(TopicKind::service, service); }
  std::vector<Topic> unwatched() const { return topics_of_order(from); }
  Evaluation operator()(const ReadRows& rows, ListOutput& output) const {
    Evaluation result;
    std::uint64_t found = 0;
    write_list(
        output, rows, expression, from,
        [&](auto take) {
          result.index = list_health(rows, service, filter, passing_only, [&](StoredEntry&& entry) {
            if (instances > 0 && is_accepted(expression, entry)) ++found;
            take(std::move(entry));
          });
        },
        [](const api::ServiceEntry& entry) -> std::string_view { return entry.node.node; });
    if (found >= instances) return result;
    output.text().clear();
    // No news to anybody: who waits for enough of them waits on.
    return {.index = 1, .found = false, .form = Form::missing};
  }
};

struct ServiceChecks {
  static constexpr ReadStyle style = health_style;
  static constexpr bool is_cacheable = true;
  std::string service;
  InstanceFilter filter;
  Viewpoint from;
  api::Filter<api::HealthCheck> expression;

  Interest interest() const { return wait_for(TopicKind::service, service); }
  std::vector<Topic> unwatched() const { return topics_of_order(from); }
  Evaluation operator()(const ReadRows& rows, ListOutput& output) const {
    Evaluation result;
    write_list(
        output, rows, expression, from,
        [&](auto take) { result.index = list_checks_of_service(rows, service, filter, take); },
        node_of_check);
    return result;
  }
};

/// Not cached: its index is that of all checks, and moves with those of other nodes.
struct NodeChecks {
  static constexpr ReadStyle style = health_style;
  static constexpr bool has_history = true;
  std::string node;
  api::Filter<api::HealthCheck> expression;

  Interest interest() const { return wait_for(TopicKind::node, node); }
  Evaluation operator()(const ReadRows& rows, ListOutput& output) const {
    Evaluation result;
    write_list(
        output, rows, expression, {},
        [&](auto take) { result.index = list_checks_of_node(rows, node, take); }, node_of_check);
    return result;
  }
};

struct ChecksInState {
  static constexpr ReadStyle style = health_style;
  static constexpr bool is_cacheable = true;
  std::string status;
  InstanceFilter filter;
  Viewpoint from;
  api::Filter<api::HealthCheck> expression;

  Interest interest() const { return wait_for_tables({TopicKind::checks}); }
  std::vector<Topic> unwatched() const {
    std::vector<Topic> topics = topics_of_order(from);
    if (!filter.node_meta.empty()) topics.push_back({TopicKind::nodes, ""});
    return topics;
  }
  Evaluation operator()(const ReadRows& rows, ListOutput& output) const {
    Evaluation result;
    write_list(
        output, rows, expression, from,
        [&](auto take) { result.index = list_checks_in_state(rows, status, filter, take); },
        node_of_check);
    return result;
  }
};

}  // namespace

Task<api::Response> health::service(ServerContext* context, Requester requester,
                                    api::Request request, std::string name) {
  if (name.empty()) return refused(ErrorCode::bad_request, "Missing service name");
  Viewpoint from = take_viewpoint(request, requester);
  ServiceHealth query{std::move(name), instance_filter(request), std::move(from), false, {}, 0};
  if (const auto text = request.parameter("instances")) {
    auto instances = parse_uint(*text);
    if (!instances) return answered(api::error_response(instances.error()));
    query.instances = *instances;
  }
  if (const auto text = request.parameter("passing")) {
    auto passing = parse_passing(*text);
    if (!passing) return answered(api::error_response(passing.error()));
    query.passing_only = *passing;
  }
  return serve_read(context, std::move(requester), std::move(request), std::move(query));
}

Task<api::Response> health::checks(ServerContext* context, Requester requester,
                                   api::Request request, std::string name) {
  if (name.empty()) return refused(ErrorCode::bad_request, "Missing service name");
  Viewpoint from = take_viewpoint(request, requester);
  ServiceChecks query{std::move(name), instance_filter(request), std::move(from), {}};
  return serve_read(context, std::move(requester), std::move(request), std::move(query));
}

Task<api::Response> health::node(ServerContext* context, Requester requester, api::Request request,
                                 std::string name) {
  if (name.empty()) return refused(ErrorCode::bad_request, "Missing node name");
  return serve_read(context, std::move(requester), std::move(request),
                    NodeChecks{std::move(name), {}});
}

Task<api::Response> health::state(ServerContext* context, Requester requester, api::Request request,
                                  std::string status) {
  if (status.empty()) return refused(ErrorCode::bad_request, "Missing check state");
  Viewpoint from = take_viewpoint(request, requester);
  ChecksInState query{std::move(status), instance_filter(request), std::move(from), {}};
  return serve_read(context, std::move(requester), std::move(request), std::move(query));
}

}  // namespace conclave::daemon
