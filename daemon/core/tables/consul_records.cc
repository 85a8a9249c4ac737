#include "daemon/core/tables/consul_records.h"

#include "base/core/bytes.h"
#include "daemon/core/tables/key.h"
#include "daemon/core/tables/row.h"

namespace conclave::daemon {
std::string consul_records_key(std::uint8_t type) {
  std::string key = table_key(Table::consul_records);
  append_u8(key, type);
  return key;
}

std::string consul_record_key(std::uint8_t type, std::uint64_t number) {
  std::string key = consul_records_key(type);
  append_u64_be(key, number);
  return key;
}

void visit_consul_records(const ReadRows& rows, std::uint8_t type,
                          FunctionRef<bool(const ConsulRecordRow&)> visit) {
  visit_rows<ConsulRecordRow>(rows, consul_records_key(type), visit);
}

}  // namespace conclave::daemon
