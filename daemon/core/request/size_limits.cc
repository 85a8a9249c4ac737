#include "daemon/core/request/size_limits.h"

#include <fmt/format.h>

namespace conclave::daemon {

Result<void> check_value_size(const ServerSettings& settings, std::string_view key,
                              std::uint64_t bytes) {
  if (bytes <= settings.kv_value_bytes_max) return {};
  return fail(ErrorCode::too_large, Reason::value_too_large,
              fmt::format("Value for key \"{}\" is too large ({} > {} bytes)", key, bytes,
                          settings.kv_value_bytes_max));
}

Result<void> check_operation_count(const ServerSettings& settings, std::uint64_t count) {
  if (count <= settings.txn_ops_max) return {};
  return fail(ErrorCode::too_large, Reason::too_many_operations,
              fmt::format("Transaction contains too many operations ({} > {})", count,
                          settings.txn_ops_max));
}

Result<void> check_sizes(const ServerSettings& settings, const CommandBody& body) {
  if (const auto* op = body_as<KvOp>(body)) {
    return check_value_size(settings, op->key, op->value.data.size());
  }
  if (const auto* txn = body_as<Txn>(body)) {
    CONCLAVE_TRY(check_operation_count(settings, txn->ops.size() + txn->catalog_ops.size()));
    for (const KvOp& op : txn->ops) {
      CONCLAVE_TRY(check_value_size(settings, op.key, op.value.data.size()));
    }
  }
  const auto* task = body_as<PutTask>(body);
  if (task == nullptr || task->body.data.size() <= settings.kv_value_bytes_max) return {};
  return fail(ErrorCode::too_large, Reason::value_too_large,
              fmt::format("The task is too large ({} > {} bytes)", task->body.data.size(),
                          settings.kv_value_bytes_max));
}

}  // namespace conclave::daemon
