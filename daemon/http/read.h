#pragma once

/// The one way in which every read is answered: its turn to read, one snapshot, one evaluation;
/// then either a response or, when the client waits for something newer, a subscription that
/// answers later. From opening the snapshot to subscribing nothing suspends, so no change is
/// missed.
///
/// An endpoint describes its read as a small value type, a Query:
///
///   struct GetThing {
///     static constexpr ReadStyle style{.effective_consistency = true};
///     Evaluation operator()(const ReadRows& rows, ListOutput& output) const;   // or PermittedRows
///     Interest interest() const;                            // what a waiter waits for
///   };
///   ... return serve_read(context, std::move(requester), std::move(request), GetThing{...});
///
/// The rows are those that the requester may see. What is refused as a whole asks them besides
/// (PermittedRows::check()) and returns the error.
///
/// It depends on its members and the rows only. It may be called with rows that end too early
/// (daemon/access/metered_rows.h): what it makes of them is dropped, and it is called again on the
/// thread of LargeReads.
///
/// Further members that a Query may have:
///
///   static constexpr bool is_kept = true;     The answer is kept while nothing changes it
///                                             (daemon/access/response_cache.h). For what is about
///                                             nodes, services and checks. It may not ask whose
///                                             rows they are, only which of them there are.
///   bool may_be_kept() const;                 False: not this answer.
///   std::vector<Topic> unwatched() const;     What changes a kept answer, but wakes nobody.
///   api::Filter<T> expression;                It understands ?filter=, and drops from its answer
///                                             what that does not accept.
///
/// Index, topics and whether something was found are those of the answer without a filter, so that
/// a blocking query wakes as often as its unfiltered twin; but /v1/catalog/services, whose
/// expression may ask about nodes that its answer does not show, moves with nodes as well.

#include <concepts>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/codec/writer.h"
#include "api/http/message.h"
#include "api/query/filter.h"
#include "api/rest/respond.h"
#include "base/core/result.h"
#include "daemon/access/read.h"
#include "daemon/http/context.h"
#include "daemon/http/historical_query.h"
#include "daemon/http/parameters.h"

namespace conclave::daemon {

/// Fencing token of the last acquisition; JSON stays exactly Consul's.
inline constexpr const char* fence_header = "X-Conclave-Fence";
/// "true": the holder of the token that was sent may not see all of it.
inline constexpr const char* filtered_header = "X-Consul-Results-Filtered-By-ACLs";

/// Which headers the reads of an endpoint carry besides the index headers.
struct ReadStyle {
  bool effective_consistency = false;  ///< Catalog, health and queries; they know ?cached too.
  bool query_backend = false;          ///< /v1/health/service.
};

template <class T>
concept ReadQuery = requires(const T& query, const PermittedRows& rows, ListOutput& output) {
  { query(rows, output) } -> std::same_as<Evaluation>;
  { query.interest() } -> std::same_as<Interest>;
  { T::style } -> std::convertible_to<ReadStyle>;
};

/// await_barrier(), or await_cached_barrier() as the request's Cache-Control says.
Task<Result<ReadBarrier>> await_barrier_of(ServerContext* context, const Requester* requester,
                                           const api::Request* request, api::ReadOptions options);

/// The response to what was found, with the headers of a read. Without `body` it is that of
/// `found`, which is not copied.
api::Response make_response(const Evaluation& found, std::string body, const ReadBarrier& barrier,
                            ReadStyle style);
api::Response make_response(const Evaluation& found, const ReadBarrier& barrier, ReadStyle style);
void add_read_headers(api::Response& response, std::uint64_t index, const ReadBarrier& barrier,
                      ReadStyle style);
/// The members that Consul adds to some bodies: what is known of the read itself (its QueryMeta).
void add_query_meta(api::JsonObject& object, const Evaluation& found, const ReadBarrier& barrier);

/// What tells queries apart: path and parameters, without those that only say how to wait.
std::string query_identity(const api::Request& request);

/// Answers later. `seen` = nullptr: it was too large to be evaluated here.
api::Response park(ServerContext& context, const ReadBarrier& barrier, ReadStyle style,
                   Question question, const Evaluation* seen);

template <class T>
concept CacheableQuery = ReadQuery<T> && requires { requires T::is_kept; };

/// Reads ?filter= into the queries that understand it.
template <class Query>
Result<void> take_filter(const api::Request& request, Query& query) {
  if constexpr (requires { query.expression; }) {
    const auto text = request.parameter("filter").value_or(std::string_view{});
    CONCLAVE_TRY_ASSIGN(query.expression, decltype(query.expression)::parse(text));
  }
  return {};
}

/// Whether that answers a request that knows the index `known`, 0 = nothing.
inline bool is_answer(const Evaluation& found, std::uint64_t known) {
  return known == 0 || found.is_newer_than(known);
}

/// Evaluates now and answers or parks. Does not suspend.
template <ReadQuery Query>
api::Response answer_read(ServerContext& context, const Requester& requester,
                          const api::Request& request, const ReadBarrier& barrier, Query query) {
  if (auto taken = take_filter(request, query); !taken) return api::error_response(taken.error());
  ListOutput output;
  const std::optional<Evaluation> found = evaluate_now(context, requester, query, output);
  if (found && found->error) return api::error_response(*found->error);
  if (found && is_answer(*found, barrier.options.index)) {
    return make_response(*found, std::move(output.text()), barrier, Query::style);
  }
  return park(context, barrier, Query::style,
              {.identity = query_identity(request),
               .interest = query.interest(),
               .query = PermittedQuery(context, requester, query)},
              found ? &*found : nullptr);
}

/// The same for a query that is kept: evaluates only if the answer is not at hand.
template <CacheableQuery Query>
api::Response answer_read(ServerContext& context, const Requester& requester,
                          const api::Request& request, const ReadBarrier& barrier, Query query) {
  std::string identity = query_identity(request);
  bool may_be_kept = true;
  if constexpr (requires { query.may_be_kept(); }) may_be_kept = query.may_be_kept();
  CacheLookup question =
      may_be_kept ? look_up_response(context, requester, identity) : CacheLookup();
  if (question.answer && is_answer(*question.answer, barrier.options.index)) {
    return make_response(*question.answer, barrier, Query::style);
  }
  if (auto taken = take_filter(request, query); !taken) return api::error_response(taken.error());
  std::vector<Topic> unwatched;
  if constexpr (requires { query.unwatched(); }) unwatched = query.unwatched();
  if (question.answer == nullptr) {
    ListOutput output;
    std::optional<Evaluation> found = evaluate_now(context, requester, query, output);
    if (found && found->error) return api::error_response(*found->error);
    if (found) {
      found->body.text = std::make_shared<const std::string>(std::move(output.text()));
      question.answer = std::make_shared<const Evaluation>(std::move(*found));
      Interest interest = query.interest();
      interest.topics.insert(interest.topics.end(), unwatched.begin(), unwatched.end());
      cache_response(context, question, std::move(interest), question.answer);
      if (is_answer(*question.answer, barrier.options.index)) {
        return make_response(*question.answer, barrier, Query::style);
      }
    }
  }
  return park(context, barrier, Query::style,
              {.identity = std::move(identity),
               .interest = query.interest(),
               .query = PermittedQuery(context, requester, query),
               .cache_key = unwatched.empty() ? std::move(question.key) : ResponseKey()},
              question.answer.get());
}

template <ReadQuery Query>
Task<api::Response> serve_read(ServerContext* context, Requester requester, api::Request request,
                               Query query);

/// Queries that can be asked of the past: what is kept looks at nodes, services and checks alone.
template <class T>
concept HasHistory =
    (CacheableQuery<T> || requires { requires T::has_history; }) && !requires { &T::at; };

/// serve_read() with `?at=`.
template <HasHistory Query>
Task<api::Response> serve_historical(ServerContext* context, Requester requester,
                                     api::Request request, Query query) {
  const auto at =
      parse_point_in_time(request.parameter("at").value_or(""), context->clock.wall_now());
  if (!at.has_value()) co_return api::error_response(at.error());
  if (request.has_parameter("index")) {
    co_return api::error_response(
        {ErrorCode::bad_request, "?at and ?index exclude each other: the past does not change"});
  }
  if (auto taken = take_filter(request, query); !taken)
    co_return api::error_response(taken.error());
  co_return co_await serve_read(context, std::move(requester), std::move(request),
                                historical_query(std::move(query), *at));
}

/// The whole of a read endpoint, once its own parameters are in `query`.
template <ReadQuery Query>
Task<api::Response> serve_read(ServerContext* context, Requester requester, api::Request request,
                               Query query) {
  if constexpr (HasHistory<Query>) {
    if (request.has_parameter("at")) {
      co_return co_await serve_historical(context, std::move(requester), std::move(request),
                                          std::move(query));
    }
  }
  auto options = read_options(request, *context->settings);
  if (!options.has_value()) co_return api::error_response(options.error());
  ReadBarrier barrier{.options = std::move(*options), .permit = {}};
  // Only these are among what Consul's agents keep; the others ignore the parameter.
  barrier.options.cached = barrier.options.cached && Query::style.effective_consistency;
  if (barrier.options.cached || !try_barrier(*context, requester, barrier)) {
    auto waited =
        co_await await_barrier_of(context, &requester, &request, std::move(barrier.options));
    if (!waited.has_value()) co_return api::error_response(waited.error());
    barrier = std::move(*waited);
  }
  co_return answer_read(*context, requester, request, barrier, std::move(query));
}

/// A response that needs no waiting, as the task that a handler returns.
Task<api::Response> answered(api::Response response);
Task<api::Response> refused(ErrorCode code, std::string message);

}  // namespace conclave::daemon
