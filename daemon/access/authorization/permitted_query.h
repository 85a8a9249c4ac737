#pragma once

/// A query in the name of a requester, for those who evaluate it again after each change: it always
/// finds what he may see by then. If his token is gone that is an Evaluation::error; if it grants
/// something else than before, that is news to him like a change of the data.

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "base/run/clock.h"
#include "daemon/access/authorization/permitted_rows.h"
#include "daemon/access/authorization/token_cache.h"
#include "daemon/access/context.h"
#include "daemon/access/evaluation.h"
#include "daemon/access/requester.h"

namespace conclave::daemon {

struct Question;

/// What `ask` finds in the rows that a token's holder may see. `has_token`: he is told if something
/// was left out; others do not learn that there is more.
Evaluation evaluate_permitted(const PermittedRows& rows, bool has_token,
                              FunctionRef<Evaluation(const PermittedRows&)> ask);

/// Decides again and again what one token grants. Belongs to one evaluation at a time.
class TokenHolder {
 public:
  TokenHolder(AccessContext& context, const Requester& requester);

  Evaluation evaluate(const ReadRows& rows, FunctionRef<Evaluation(const PermittedRows&)> ask);
  const std::string& secret() const { return secret_; }
  /// Unix time.
  Nanos expires_at() const { return kept_.grant ? kept_.grant->expires_at : Nanos{}; }

 private:
  std::string secret_;
  std::shared_ptr<const ServerSettings> settings_;
  const Clock* clock_;
  CachedGrant kept_;
};

class PermittedQuery {
 public:
  /// `query` is called like an Evaluate, with PermittedRows.
  template <class Query>
  PermittedQuery(AccessContext& context, const Requester& requester, Query query) {
    if (!context.settings->acl.enabled) {
      evaluate_ = [query = std::move(query)](const ReadRows& rows, ListOutput& output) {
        return query(PermittedRows(rows), output);
      };
      return;
    }
    TokenHolder holder(context, requester);
    is_judged_ = true;
    token_ = holder.secret();
    expires_at_ = holder.expires_at();
    evaluate_ = [query = std::move(query), holder = std::move(holder)](const ReadRows& rows,
                                                                       ListOutput& output) mutable {
      return holder.evaluate(
          rows, [&](const PermittedRows& permitted) { return query(permitted, output); });
    };
  }

 private:
  friend void subscribe(AccessContext& context, Subscriber& subscriber, Question question,
                        Known known, bool is_large);

  Evaluate evaluate_;
  // With access control:
  bool is_judged_ = false;
  std::string token_;
  Nanos expires_at_{};  ///< Unix time.
};

}  // namespace conclave::daemon
