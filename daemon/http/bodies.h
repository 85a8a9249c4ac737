#pragma once

/// The bodies of writes as commands and rows of ours. What is wrong with them as far as that can be
/// said without the state is an Error here; the rest is for apply to say.

#include <string>
#include <string_view>
#include <vector>

#include "api/model/kv.h"
#include "api/model/prepared_query.h"
#include "base/core/result.h"
#include "daemon/access/context.h"
#include "daemon/command/command.h"

namespace conclave::daemon {

/// /v1/catalog/register and /v1/catalog/deregister.
Result<Register> parse_register(std::string_view body, const ServerSettings& settings);
Result<Deregister> parse_deregister(std::string_view body, const ServerSettings& settings);

/// The session that a create request asks for, without its id: defaults, the interplay of Checks
/// and NodeChecks, the rule of LockDelay, TTL bounds. On `node` if the request names none.
Result<api::Session> parse_session(std::string_view body, const ServerSettings& settings,
                                   const std::string& node);

/// The query that a create or update request asks for, without id and indexes. What is wrong with
/// it: a 400 for its JSON, else `Invalid prepared query: ...` and what check_query_template() says.
Result<api::PreparedQuery> parse_prepared_query(std::string_view body);

struct ParsedTxn {
  Txn txn;
  std::vector<TxnError> errors;  ///< What cannot even be said as a command.
};
/// /v1/txn. Errors are the request's: a body or value too large, too many operations, no JSON.
Result<ParsedTxn> parse_txn(std::string_view text, const ServerSettings& settings);

}  // namespace conclave::daemon
