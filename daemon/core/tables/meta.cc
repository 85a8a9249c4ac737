#include "daemon/core/tables/meta.h"

#include "daemon/core/tables/key.h"
#include "daemon/core/tables/row.h"

namespace conclave::daemon {

std::string meta_key() { return table_key(Table::meta); }
std::string time_key() { return table_key(Table::time); }

Meta read_meta(const ReadRows& rows) { return read_row<Meta>(rows, meta_key()).value_or(Meta{}); }

bool have_ended(const ReadRows& rows) {
  bool has_row = false;
  rows.scan(meta_key(), [&](std::string_view, std::string_view) {
    has_row = true;
    return false;
  });
  return !has_row;
}

}  // namespace conclave::daemon
