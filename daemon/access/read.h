#pragma once

/// How a read begins, whatever the protocol: wait for the turn to read, then evaluate at once.
///
///   auto turn = co_await await_barrier(context, &requester, options);
///   ListOutput output;
///   const auto found = evaluate_now(*context, requester, query, output);
///
/// Whoever wants to be told of changes calls subscribe() next, without suspending in between. All
/// of them find what the requester may see, and nothing else.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "api/query/options.h"
#include "base/core/duration.h"
#include "base/core/result.h"
#include "base/run/loop.h"
#include "daemon/access/authorization/permissions.h"
#include "daemon/access/authorization/permitted_query.h"
#include "daemon/access/authorization/permitted_rows.h"
#include "daemon/access/context.h"
#include "daemon/access/evaluation.h"
#include "daemon/access/metered_rows.h"
#include "daemon/access/requester.h"
#include "daemon/access/response_cache.h"
#include "daemon/access/watch/interest.h"
#include "daemon/access/watch/subscriber.h"
#include "daemon/command/command.h"

namespace conclave::daemon {

/// Permission to read now, and how it was come by.
struct ReadBarrier {
  /// As asked, but a stale answer that would have been older than max_stale became a standard one.
  api::ReadOptions options;
  ReadPermit permit;
  /// Set: answered from what this server has, which is so old (cached_read.h).
  std::optional<Nanos> hit_age = std::nullopt;
};

/// The turn if it is at hand, which it nearly always is.
bool try_barrier(AccessContext& context, const Requester& requester, ReadBarrier& barrier);
Task<Result<ReadBarrier>> await_barrier(AccessContext* context, const Requester* requester,
                                        api::ReadOptions options);
/// The same for a read that may be answered from what was kept. `identity`: what is asked.
Task<Result<ReadBarrier>> await_cached_barrier(AccessContext* context, const Requester* requester,
                                               std::string identity, CacheControl control,
                                               api::ReadOptions options);

/// What `ask` finds in those of the rows that the requester may see.
Evaluation evaluate_as(AccessContext& context, const Requester& requester, const ReadRows& rows,
                       FunctionRef<Evaluation(const PermittedRows&)> ask);

/// The same in the current state, however many rows it reads: for small look-ups.
Evaluation evaluate_as(AccessContext& context, const Requester& requester,
                       FunctionRef<Evaluation(const PermittedRows&)> ask);

/// What a query, called like an Evaluate with PermittedRows, finds now; its body is in `output`.
/// nullopt: it looked at more than it may on a loop that serves others.
template <class Query>
std::optional<Evaluation> evaluate_now(AccessContext& context, const Requester& requester,
                                       const Query& query, ListOutput& output) {
  context.reads.add();
  const ReadSnapshot snapshot = whole_state(context);
  const MeteredRows rows(snapshot.rows(), output);
  std::optional<Evaluation> found;
  if (context.settings->acl.enabled) {
    found = evaluate_as(context, requester, rows,
                        [&](const PermittedRows& permitted) { return query(permitted, output); });
  } else {
    found = query(PermittedRows(rows), output);
  }
  if (rows.are_spent()) found.reset();
  return found;
}

/// A question about the registry whose answer may be kept.
struct CacheLookup {
  ResponseKey key;
  std::uint64_t revision = 0;                ///< Of the state as it is now.
  std::shared_ptr<const Evaluation> answer;  ///< nullptr: it has to be made.
};
/// The answer that evaluate_now() would find, if it was found before. `identity`: what is asked;
/// the query must look at rows only, and among them at those of nodes, services and checks.
CacheLookup look_up_response(AccessContext& context, const Requester& requester,
                             std::string identity);
/// Keeps the answer, which evaluate_now() has found without suspending since the question was
/// asked. `interest`: all that can change it.
void cache_response(AccessContext& context, const CacheLookup& question, Interest interest,
                    std::shared_ptr<const Evaluation> answer);

/// What a subscriber waits for.
struct Question {
  std::string identity;  ///< Equal ones of the same token share an evaluation.
  Interest interest;
  PermittedQuery query;
  /// Set: its answers are kept, and nothing but `interest` can change them.
  ResponseKey cache_key = {};
};

/// Tells the subscriber what is news to him. `is_large`: evaluate_now() found nothing.
void subscribe(AccessContext& context, Subscriber& subscriber, Question question, Known known,
               bool is_large);

/// What a query finds, for a handler that goes on with it: here, or on the thread of LargeReads if
/// it is too much for this loop. Its body is a text, unless the query calls ListOutput::settle().
/// `identity`: what is asked.
using AnyQuery = std::function<Evaluation(const PermittedRows& rows, ListOutput& output)>;
Task<std::shared_ptr<const Evaluation>> evaluate_anywhere(AccessContext* context,
                                                          const Requester* requester,
                                                          std::string identity, AnyQuery query);

/// What a transaction that only reads finds.
struct TxnRead {
  Outcome outcome;
  bool is_refused = false;   ///< It was not carried out: `outcome` says why.
  bool is_filtered = false;  ///< As in Evaluation.
};
Result<TxnRead> read_txn_now(AccessContext& context, const Requester& requester, const Txn& txn);

}  // namespace conclave::daemon
