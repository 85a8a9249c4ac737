#pragma once

/// These scans of the checks are used only by tests.

#include <string_view>

#include "base/core/assert.h"
#include "daemon/core/tables/checks.h"
#include "daemon/core/tables/key.h"
#include "daemon/core/tables/row.h"

namespace conclave::daemon {

/// Visits all checks, by node name, then check id.
inline void visit_checks(const ReadRows& rows, CheckVisitor visit) {
  visit_rows<api::HealthCheck>(rows, table_key(Table::checks), visit);
}

/// Visits the checks in a status through their index, by node name, then check id.
inline void visit_checks_by_status(const ReadRows& rows, std::string_view status,
                                   CheckVisitor visit) {
  visit_rows<CheckRef>(rows, name_key(Table::checks_by_status, status), [&](const CheckRef& ref) {
    const auto check = find_check(rows, ref.node, ref.id);
    CONCLAVE_ASSERT(check.has_value());
    return visit(*check);
  });
}

}  // namespace conclave::daemon
