#include "daemon/server/subsystems.h"

#include "daemon/operations/backup/backups.h"
#include "daemon/operations/clients/directory.h"
#include "daemon/operations/space/file_shrinker.h"
#include "daemon/operations/space/keyspace_meter.h"
#include "daemon/operations/trends/trends.h"
#include "daemon/operations/verification/verifier.h"
#include "daemon/server/rejoin.h"

namespace conclave::daemon {
namespace {

Task<Result<void>> refuse_defragment() {
  co_return fail(ErrorCode::failed, "this server cannot defragment its state");
}

}  // namespace

// The jobs of the subsystems begin in this order, and end in reverse order.
Subsystems::Subsystems(const ServerCore& core, const ServerOptions& options,
                       problems::FactSources facts)
    : defragment(refuse_defragment) {
  add<Verifier>(core, options.verification_interval,
                quarantine_by(options.data_dir, options.give_up));
  add<Backups>(core, options.reloadable.backup);
  add<Trends>(core);
  auto* const shrinker = add<FileShrinker>(core, options.auto_defrag);
  defragment = [shrinker] { return shrinker->shrink_here(); };
  add<KeyspaceMeter>(core);
  add<ClientDirectory>(core);
  add<problems::Examiner>(core, std::move(facts));
}

Subsystems::~Subsystems() {
  while (!list_.empty()) list_.pop_back();
}

}  // namespace conclave::daemon
