#include "daemon/state/command_cost.h"

#include <algorithm>
#include <variant>

namespace conclave::daemon {
namespace {

constexpr std::uint64_t small_command_rows = 8;

}  // namespace

std::uint64_t expected_rows(const Command& command, const ReadRows& /*rows*/) {
  if (body_as<ContinueJob>(command.body) != nullptr) return command_rows_max;
  const auto* etcd = body_as<EtcdCommand>(command.body);
  const auto* txn = etcd != nullptr ? std::get_if<EtcdTxn>(&etcd->change) : nullptr;
  const auto has_range = [](const auto& compare) { return !compare.range_end.empty(); };
  if (txn != nullptr && std::ranges::any_of(txn->request.compare, has_range))
    return command_rows_max;
  return small_command_rows;
}

}  // namespace conclave::daemon
