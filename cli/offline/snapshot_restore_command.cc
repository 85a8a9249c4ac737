// `snapshot restore`.

#include "cli/commands/cluster/snapshot_restore.h"

#include "cli/offline/part/restore_part.h"
#include "cli/offline/saved_state.h"

namespace conclave::cli {
namespace {

Result<int> restore_part_of_file(const Invocation& call, const daemon::StatePart& part) {
  const std::string& path = call.arguments.front();
  CONCLAVE_TRY_ASSIGN(SavedState saved, unpack_snapshot(path == "-" ? "/dev/stdin" : path));
  return restore_part(call, part, std::move(saved.file));
}

Result<int> run_snapshot_restore(const Invocation& call) {
  constexpr std::string_view context = "Error restoring snapshot";
  CONCLAVE_TRY_ASSIGN(const auto part, in_context(context, chosen_part(call.flags)));
  if (part) return in_context(context, restore_part_of_file(call, *part));
  CONCLAVE_TRY_ASSIGN(const auto archive,
                      in_context(context, open_snapshot(call.arguments.front())));
  return restore_archive(call, archive);
}

const DeclaredCommand snapshot_restore_command({
    .name = "snapshot restore",
    .summary = "Restore the cluster's state, or a part of it, from a snapshot",
    .synopsis = "[flags] FILE",
    .help = R"(
  Replaces the content of the cluster with a snapshot that was saved by `snapshot save` here or
  by Consul. FILE may be - for standard input. The cluster keeps its members, its CA and the
  tokens of its nodes. The command reports which tokens are valid afterwards, and what it could
  not restore.

  With -keyspace it restores only a part, as ordinary writes, and leaves everything else alone.

      $ conclave snapshot restore -dry-run backup.snap
      $ conclave snapshot restore backup.snap
      $ conclave snapshot restore -keyspace zookeeper -prefix /solr backup.snap)",
    .flags = with_restore_flags({}),
    .arguments = {1, 1, "Missing FILE argument", "Too many arguments (expected 1, got {count})"},
    .run = run_snapshot_restore,
});

}  // namespace
}  // namespace conclave::cli
