#include "daemon/core/tables/zookeeper/clients.h"

#include "daemon/core/tables/key.h"
#include "daemon/core/tables/row.h"

namespace conclave::daemon::zookeeper {

std::string session_key(std::uint64_t id) { return number_key(Table::zookeeper_sessions, id); }

std::string ephemeral_key(std::uint64_t session, std::string_view locator) {
  return number_key(Table::znode_owners, session).append(locator);
}

std::string identity_key(std::string_view name) {
  std::string key = table_key(Table::zookeeper_ids);
  append_tail(key, name, tail_bytes_max);
  return key;
}

std::string port_key(std::string_view node_id) { return name_key(Table::zookeeper_ports, node_id); }

std::optional<SessionRow> find_session(const ReadRows& rows, std::uint64_t id) {
  return read_row<SessionRow>(rows, session_key(id));
}

void visit_sessions(const ReadRows& rows, std::uint64_t first,
                    FunctionRef<bool(const SessionRow&)> visit) {
  rows.scan_prefix_from(
      table_key(Table::zookeeper_sessions), session_key(first),
      [&](std::string_view, std::string_view row) { return visit(decode_row<SessionRow>(row)); });
}

void visit_ephemerals(const ReadRows& rows, std::uint64_t session,
                      FunctionRef<bool(const EphemeralRow&)> visit) {
  visit_rows<EphemeralRow>(rows, ephemeral_key(session, {}), visit);
}

void visit_identities(const ReadRows& rows, std::string_view prefix,
                      FunctionRef<bool(const IdentityRow&)> visit) {
  visit_rows<IdentityRow>(rows, identity_key(prefix), visit);
}

}  // namespace conclave::daemon::zookeeper
