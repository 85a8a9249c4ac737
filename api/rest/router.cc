#include "api/rest/router.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/this_coro.hpp>
#include <memory>
#include <utility>

#include "api/audit/entry.h"
#include "api/codec/gzip.h"
#include "api/codec/indent.h"
#include "api/http/body_stream.h"
#include "api/http/response_head.h"
#include "api/http/target.h"
#include "api/rest/audited.h"
#include "api/rest/encodings.h"
#include "api/rest/open_requests.h"
#include "api/rest/parameters.h"
#include "api/rest/path_rules.h"
#include "api/rest/proxy_prefix.h"
#include "api/rest/respond.h"
#include "api/rest/routes.h"
#include "api/rest/token.h"
#include "base/core/assert.h"
#include "base/core/text.h"
#include "base/run/clock.h"
#include "base/run/run_on.h"
#include "base/run/sharing/client_connection.h"

namespace conclave::api {

namespace {

constexpr std::uint64_t default_body_bytes_max = 512 * 1024;
constexpr std::string_view limits_page =
    "https://developer.hashicorp.com/docs/agent/config/config-files#";

std::string_view method_name(Method method) {
  switch (method) {
    case Method::get:
      return "GET";
    case Method::put:
      return "PUT";
    case Method::post:
      return "POST";
    case Method::del:
      return "DELETE";
    case Method::head:
      return "HEAD";
    case Method::options:
      return "OPTIONS";
    case Method::other:
      break;
  }
  return "";
}

bool same_pattern(const Route& a, const Route& b) {
  return a.prefix == b.prefix && a.suffix == b.suffix;
}

bool allows(const Route& route, Method method) {
  return std::find(route.methods.begin(), route.methods.end(), method) != route.methods.end();
}

std::string_view body_bytes(const Response& response) {
  if (const auto* own = std::get_if<std::string>(&response.body)) return *own;
  if (const auto* shared = std::get_if<SharedBody>(&response.body)) {
    return *shared ? std::string_view(**shared) : std::string_view();
  }
  return {};
}

bool has_header(const Response& response, std::string_view name) {
  return std::any_of(response.headers.begin(), response.headers.end(),
                     [&](const Header& header) { return equal_ignoring_case(header.name, name); });
}

/// Another path with the query as it was asked.
Response moved_to(std::string_view path, const Request& request) {
  // `curl -f` takes a redirect for success.
  if (is_write(request.method) && route_of(request.method, path).has(Trait::extension)) {
    return text_response(400,
                         "Invalid path: a name is missing, or a segment is empty, \".\" or \"..\"; "
                         "nothing was changed");
  }
  Response moved = text_response(301, "");
  const std::size_t query = std::min(request.target.find('?'), request.target.size());
  moved.set_header(
      "Location", proxy_prefix(request) + percent_encode_path(path) + request.target.substr(query));
  return moved;
}

/// Only a body that has an end, and is not compressed in itself, comes in several forms: JSON.
void form_stream(Response& response, std::unique_ptr<BodyStream>& stream, Router::Form form) {
  if (response.content_type != "application/json" || !stream->length()) return;
  if (form.pretty) stream = indent_stream(std::move(stream));
  if (!form.gzip) return;
  stream = gzip_stream(std::move(stream));
  response.set_header("Content-Encoding", "gzip");
}

void keep_with_body(Response& response, std::shared_ptr<void> reservation) {
  if (auto* stream = std::get_if<std::unique_ptr<BodyStream>>(&response.body))
    (*stream)->reservations.push_back(std::move(reservation));
}

/// Gives a parked query's response its form when it comes.
class FinishedParked final : public Parked {
 public:
  FinishedParked(const Router& router, std::unique_ptr<Parked> inner, Router::Form form,
                 std::shared_ptr<void> reservation)
      : router_(router),
        inner_(std::move(inner)),
        form_(form),
        reservation_(std::move(reservation)) {}

  void start(std::function<void(Response)> complete) override {
    complete_ = std::move(complete);
    inner_->start([this](Response response) {
      router_.finish(response, form_);
      keep_with_body(response, std::move(reservation_));
      complete_(std::move(response));
    });
  }

 private:
  const Router& router_;
  std::unique_ptr<Parked> inner_;
  std::function<void(Response)> complete_;
  Router::Form form_;
  std::shared_ptr<void> reservation_;
};

Task<Result<Response>> with_warning(Task<Result<Response>> work, std::string warning) {
  Response response = to_response(co_await std::move(work));
  if (!has_header(response, "X-Conclave-Warning")) {
    response.set_header("X-Conclave-Warning", std::move(warning));
  }
  co_return response;
}

}  // namespace

Route route_for(const RouteRow& row, HandlerFunction handler) {
  return {.prefix = std::string(row.prefix()),
          .methods = {row.method},
          .handler = std::move(handler),
          .suffix = std::string(row.suffix())};
}

void limit_body(Route& route, BodyKind kind, const BodyLimits& limits) {
  switch (kind) {
    case BodyKind::standard:
      return;
    case BodyKind::kv_value:
      route.body_bytes_max = limits.kv_value;
      route.body_limit_setting = "kv_max_value_size";
      return;
    case BodyKind::transaction:
      route.body_bytes_max = limits.transaction;
      route.body_limit_setting = "txn_max_req_len";
      return;
    case BodyKind::import:
      route.body_bytes_max = limits.import;
      return;
    case BodyKind::archive:
      route.body_bytes_max = limits.archive;
      return;
  }
}

Router::Router(RouterOptions options) { reconfigure(std::move(options)); }

void Router::reconfigure(RouterOptions options) {
  options_ = std::move(options);
  std::string lines;
  append_header(lines, "Vary", "Accept-Encoding");
  append_header(lines, "X-Consul-Default-ACL-Policy", options_.default_acl_policy);
  if (options_.translate_addresses) append_header(lines, "X-Consul-Translate-Addresses", "true");
  cross_origin_allowed_ = false;
  for (const Header& header : options_.response_headers) {
    append_header(lines, header.name, header.value);
    if (equal_ignoring_case(header.name, "Access-Control-Allow-Origin")) {
      cross_origin_allowed_ = true;
    }
  }
  headers_ = std::make_shared<const std::string>(lines);
  headers_nosniff_ =
      std::make_shared<const std::string>(lines + "X-Content-Type-Options: nosniff\r\n");
  writers_.clear();
  for (const std::string& text : options_.allow_write_http_from) {
    const auto range = parse_address_range(text);
    CONCLAVE_ASSERT_WHY(range.has_value(), "allow_write_http_from was already validated");
    writers_.push_back(*range);
  }
}

void Router::add(Route route) {
  CONCLAVE_ASSERT(route.handler != nullptr);
  CONCLAVE_ASSERT(route.suffix.empty() || route.prefix.ends_with('/'));
  index_.add(route.prefix, route.suffix, route.methods);
  routes_.push_back(std::move(route));
}

Router::Match::Match(const Route& found, std::string_view path)
    : route(&found), rest(path.substr(found.prefix.size())) {
  rest.remove_suffix(found.suffix.size());
}

Router::Match Router::find(std::string_view path, Method method) const {
  const auto found = index_.find(method, path);
  return found ? Match(routes_[*found], path) : Match();
}

Router::Match Router::find(const Request& request) const {
  if (request.route != nullptr) return {*request.route, request.path};
  const Match match = find(request.path, request.method);
  request.route = match.route;
  return match;
}

Task<Response> Router::handle(Request&& request) {
  const RouteRow& row = route_of(request);
  if (identify_ && request.flow.account == nullptr)
    request.flow = identify_(request, token_of(request));
  if (!begin_ && admission_.admits_all()) return dispatch(std::move(request), row);
  std::string endpoint;
  const auto describe = [&] {
    endpoint = audited_path(request.path);
    return call_of(request, endpoint);
  };
  auto [refusal, audit] = begin_ ? begin_(request, row, describe) : admission_.admit(describe());
  if (audit.entry() != nullptr) request.audit = audit.entry();
  Task<Response> work =
      refusal ? answer(refusal_response(*refusal), {}) : dispatch(std::move(request), row);
  if (audit.entry() == nullptr) return work;
  return audited(std::move(audit), std::move(work));
}

Task<Response> Router::dispatch_when_placed(Request request, const RouteRow* row) {
  const ClientConnection& connection = *request.connection;
  if (connection.placer != nullptr && connection.has_descriptor_slot())
    co_await connection.placer->wait_for_slot();
  co_return co_await dispatch(std::move(request), *row, false);
}

Task<Response> Router::dispatch(Request&& request, const RouteRow& row, bool may_wait) {
  if (may_wait && lacks_slot(request, row)) return dispatch_when_placed(std::move(request), &row);
  Form form;
  form.pretty = options_.pretty_always || request.has_parameter("pretty");
  form.gzip = accepts_gzip(request.header("accept-encoding"));
  const Match match = find(request);
  request.route = nullptr;  // The handler may pass the request to another router.
  if (auto early = answer_early(request, match, row)) return answer(std::move(*early), form);
  if (auto read = read_switches(request, row); !read)
    return answer(error_response(read.error()), form);
  auto reservation = reserve_room(request, row);
  if (!reservation) return answer(error_response(reservation.error()), form);
  std::string rest(match.rest);
  std::string warning = parameter_warning(request, row);
  Task<Result<Response>> work = match.route->handler(std::move(request), std::move(rest));
  return run(warning.empty() ? std::move(work) : with_warning(std::move(work), std::move(warning)),
             match.route->loop, form, std::move(*reservation));
}

Task<Response> Router::answer(Response response, Form form) {
  if (!begin_) admission_.note_request(co_await boost::asio::this_coro::executor);
  finish(response, form);
  co_return response;
}

Task<Response> Router::run(Task<Result<Response>> work, Loop* loop, Form form,
                           std::shared_ptr<void> reservation) {
  const Executor here = co_await boost::asio::this_coro::executor;
  if (!begin_) admission_.note_request(here);
  const bool is_here = loop == nullptr || loop->executor() == here;
  Task<Result<Response>> placed = is_here ? std::move(work) : run_on(*loop, std::move(work));
  Result<Response> result = co_await std::move(placed);
  if (!result) result = error_response(result.error());
  Response& response = *result;
  if (response.parked) {
    CONCLAVE_ASSERT_WHY(is_here, "a blocking query must wait on its connection's event loop");
    response.parked = std::make_unique<FinishedParked>(*this, std::move(response.parked), form,
                                                       std::move(reservation));
  } else {
    finish(response, form);
    if (reservation) keep_with_body(response, std::move(reservation));
  }
  co_return std::move(response);
}

void Router::finish(Response& response, Form form) const {
  const bool sniff_set = has_header(response, "X-Content-Type-Options");
  response.shared_headers = sniff_set ? headers_ : headers_nosniff_;
  // Indenting a larger body in one step would block the loop for milliseconds.
  constexpr std::size_t indented_bytes_max = 1 << 20;
  if (form.pretty && text_size(response) > indented_bytes_max)
    response.body = std::make_unique<TextStream>(response, nullptr);
  if (auto* stream = std::get_if<std::unique_ptr<BodyStream>>(&response.body)) {
    form_stream(response, *stream, form);
    return;
  }
  const auto* shared = std::get_if<SharedBody>(&response.body);
  if (form.pretty && response.content_type == "application/json" && !body_bytes(response).empty()) {
    if (shared != nullptr) {
      response.body = encodings_.indented(*shared);
    } else {
      response.body = indent_json(body_bytes(response));
    }
  }
  const std::string_view body = body_bytes(response);
  if (form.gzip && body.size() >= gzip_bytes_min && body.size() <= gzip_bytes_max &&
      !has_header(response, "Content-Encoding")) {
    shared = std::get_if<SharedBody>(&response.body);
    if (shared != nullptr) {
      response.body = encodings_.compressed(*shared);
    } else {
      response.body = gzip(body);
    }
    response.set_header("Content-Encoding", "gzip");
  }
}

std::optional<Response> Router::answer_early(const Request& request, const Match& match,
                                             const RouteRow& row) const {
  if (options_.filter_unprintable && !is_printable(request.path)) return text_response(400, "");
  if (!cross_origin_allowed_ && is_dns_rebinding(request, options_.host_names)) {
    return text_response(
        403,
        "Browser requests to this host name are not allowed; add it to http_config.host_names");
  }
  if (auto clean = cleaned_path(request.path)) {
    return moved_to(*clean, request);
  }
  if (match.route == nullptr) return answer_unrouted(request);
  if (!request.query_valid) {
    if (row.has(Trait::extension)) {
      return text_response(400, "The query cannot be parsed: write % as %25, and ; as %3B");
    }
    Response unparsable;
    unparsable.status = 500;
    return unparsable;
  }
  if (is_blocked(request.path)) {
    return text_response(403, "Endpoint is blocked by agent configuration");
  }
  if (!allows(*match.route, request.method)) {
    std::string text = "method " + request.method_text + " not allowed";
    const std::string& end = match.route->suffix;
    if (!end.empty() && row.has(Trait::extension)) text += ", and no name may end in " + end;
    Response response =
        request.method == Method::options ? empty_response() : text_response(405, text);
    response.set_header("Allow", allowed_methods(*match.route));
    return response;
  }
  if (is_write(request.method) && !may_write(request)) {
    return text_response(403, "Access is restricted");
  }
  if (!cross_origin_allowed_ && is_cross_site_write(request, options_.own_sites)) {
    return text_response(403,
                         "Cross-site writes are refused. Behind a proxy, add its domain to "
                         "http_config.host_names; to allow every site, set the response header "
                         "Access-Control-Allow-Origin in http_config.response_headers");
  }
  if (const auto named = check_parameter_names(request, row); !named)
    return error_response(named.error());
  // An agent forwards a request for a route that it does not know, and the server decides.
  if (is_write(request.method) && row.method == request.method && row.has(Trait::unfenced) &&
      request.has_parameter("fence")) {
    return text_response(400, "this endpoint does not support ?fence; nothing was changed");
  }
  return std::nullopt;
}

Response Router::answer_unrouted(const Request& request) const {
  const std::string_view path = request.path;
  if (path == "/") {
    if (options_.ui_path.empty()) {
      return text_response(200,
                           "Consul Agent: UI disabled. To enable, set ui_config.enabled=true in "
                           "the agent configuration and restart.");
    }
    Response moved = text_response(301, "");
    moved.set_header("Location", proxy_prefix(request) + options_.ui_path);
    return moved;
  }
  // "/v1/kv" is moved to "/v1/kv/", as Go's mux does for subtrees.
  const Match subtree = find(std::string(path) + "/", request.method);
  if (subtree.route != nullptr && subtree.rest.empty() && subtree.route->suffix.empty()) {
    return moved_to(std::string(path) + "/", request);
  }
  if (path.find("/v1/") != std::string_view::npos) {
    return text_response(404, "Invalid URL path: not a recognized HTTP API endpoint\n");
  }
  return text_response(404,
                       "Invalid URL path: if attempting to use the HTTP API, ensure the path "
                       "starts with '/v1/'\n");
}

std::string Router::allowed_methods(const Route& route) const {
  std::string allowed = "OPTIONS";
  for (const Route& other : routes_) {
    if (!same_pattern(other, route)) continue;
    for (const Method method : other.methods) allowed.append(",").append(method_name(method));
  }
  return allowed;
}

bool Router::is_blocked(std::string_view path) const {
  return std::any_of(options_.block_endpoints.begin(), options_.block_endpoints.end(),
                     [&](const std::string& prefix) { return path.starts_with(prefix); });
}

bool Router::may_write(const Request& request) const {
  // No address: a UNIX socket, whose file permissions have decided already.
  return writers_.empty() || request.client_address.empty() ||
         std::any_of(writers_.begin(), writers_.end(), [&](const AddressRange& range) {
           return range.contains(request.client_address);
         });
}

std::uint64_t Router::body_limit(const Request& head) const {
  const Match match = find(head);
  return match.route != nullptr ? match.route->body_bytes_max : default_body_bytes_max;
}

/// None for what is answered without a handler: it is not worth a file.
std::shared_ptr<BodySink> Router::body_sink(const Request& head) const {
  const Match match = find(head);
  if (match.route == nullptr || !match.route->make_sink ||
      answer_early(head, match, route_of(head))) {
    return nullptr;
  }
  return match.route->make_sink(head);
}

Response Router::body_too_large(const Request& head, std::uint64_t declared_bytes) const {
  const Match match = find(head);
  std::string text = fmt::format("Request body({} bytes) too large, max size: {} bytes.",
                                 declared_bytes, body_limit(head));
  if (match.route != nullptr && !match.route->body_limit_setting.empty()) {
    text += " See " + std::string(limits_page) + match.route->body_limit_setting + ".";
  }
  Response response = text_response(413, std::move(text));
  finish(response, {});
  return response;
}

}  // namespace conclave::api
