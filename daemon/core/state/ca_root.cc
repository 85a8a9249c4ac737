#include "daemon/core/state/commands.h"
#include "daemon/core/state/step.h"
#include "daemon/core/tables/single_rows.h"

namespace conclave::daemon {

Outcome apply(const SetCaRoot& command, const ApplyTime& time, Rows& rows, ChangeSet& changes) {
  Step step(rows, time);
  if (read_ca_root(step.rows())) return step.finish(Outcome{.done = false}, changes);
  api::CaRoot root = command.root;
  root.create_index = root.modify_index = step.revision();
  step.put_record(ca_root_key(), root);
  return step.finish(Outcome{.done = true}, changes);
}

}  // namespace conclave::daemon
