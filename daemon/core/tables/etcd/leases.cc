#include "daemon/core/tables/etcd/leases.h"

#include "daemon/core/tables/key.h"
#include "daemon/core/tables/row.h"

namespace conclave::daemon::etcd {
namespace {

std::string keys_of_lease(std::int64_t lease) {
  return number_key(Table::etcd_leased_keys, static_cast<std::uint64_t>(lease));
}

}  // namespace

std::string lease_key(std::int64_t lease) {
  return number_key(Table::etcd_leases, static_cast<std::uint64_t>(lease));
}

std::string leased_key(std::int64_t lease, std::string_view key) {
  std::string row_key = keys_of_lease(lease);
  append_tail(row_key, key, inner_tail_bytes_max);
  return row_key;
}

std::optional<LeaseRow> find_lease(const ReadRows& rows, std::int64_t lease) {
  return read_row<LeaseRow>(rows, lease_key(lease));
}

void visit_leases(const ReadRows& rows, FunctionRef<bool(const LeaseRow&)> visit) {
  visit_rows<LeaseRow>(rows, table_key(Table::etcd_leases), visit);
}

void visit_leased_keys(const ReadRows& rows, std::int64_t lease,
                       FunctionRef<bool(std::string_view key)> visit) {
  visit_rows<LeasedKey>(rows, keys_of_lease(lease),
                        [&](const LeasedKey& row) { return visit(row.key); });
}

}  // namespace conclave::daemon::etcd
