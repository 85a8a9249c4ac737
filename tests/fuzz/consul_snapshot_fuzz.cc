// Fuzzes the state in a Consul snapshot. The first byte sets the chunk size for the rest. Accepted
// input must convert to a native snapshot that can be restored.

#include <string>

#include "base/core/assert.h"
#include "daemon/core/consul_snapshot/import.h"
#include "daemon/core/snapshot/restamped_rows.h"
#include "tests/fuzz/input.h"
#include "tests/fuzz/scratch.h"

namespace conclave::fuzz::consul_snapshot_target {
namespace {

using namespace daemon;  // NOLINT: a target is one file

Result<void> import(ConsulImport& consul, std::string_view state, std::size_t piece) {
  for (std::size_t at = 0; at < state.size(); at += piece) {
    CONCLAVE_TRY(consul.feed(state.substr(at, piece)));
  }
  CONCLAVE_TRY(consul.begin_snapshot());
  for (;;) {
    CONCLAVE_TRY_ASSIGN(const bool whole, consul.step());
    if (whole) return {};
  }
}

}  // namespace

void check(std::string_view bytes) {
  static const Scratch scratch;
  const std::string path = scratch.path() + "/snapshot";
  Input input(bytes);
  const std::size_t piece = 1 + input.byte() * std::size_t{16};
  ConsulImport consul(path);
  if (const Result<void> imported = import(consul, input.rest(), piece); !imported) {
    CONCLAVE_ASSERT(!imported.error().message.empty());
    return;
  }
  const auto checked = check_restorable(path, consul.id());
  CONCLAVE_ASSERT_WHY(checked.has_value(), "what is imported can be restored");
}

const bool is_registered = register_target("consul_snapshot", check);

}  // namespace conclave::fuzz::consul_snapshot_target
