// `backup restore` and `backup verify`: both build a state from a destination.

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <optional>
#include <span>
#include <utility>

#include "api/formats/archive/archive_writer.h"
#include "api/model/federation_report.h"
#include "base/core/printable.h"
#include "base/core/units.h"
#include "base/core/utc.h"
#include "cli/commands/backup/backup_client.h"
#include "cli/commands/cluster/snapshot_restore.h"
#include "cli/commands/command.h"
#include "cli/commands/progress.h"
#include "cli/offline/backup_state.h"
#include "cli/offline/part/restore_part.h"
#include "daemon/backup/state_file.h"

namespace conclave::cli {
namespace {

namespace backup = daemon::backup;

/// A larger state is sent to a server as it is, since compressing it takes longer than a LAN does.
constexpr std::uint64_t compressed_upload_bytes_max = 256 << 20;

/// Leaves `archive` at its beginning.
Result<void> pack(backup::BuiltState state, SizedFile& archive, const std::string& name,
                  api::Compression compression, std::ostream& err) {
  Progress progress(err, "Packing");
  progress.set_total(state.meta.size);
  api::ArchiveWriter writer(state.meta, std::move(state.file), state.time / std::chrono::seconds(1),
                            compression);
  for (;;) {
    const std::uint64_t before = writer.state_bytes_read();
    CONCLAVE_TRY_ASSIGN(const std::string more, writer.next());
    if (more.empty()) break;
    CONCLAVE_TRY(write_all(archive.file.get(), more, name));
    archive.size += more.size();
    progress.add(writer.state_bytes_read() - before);
  }
  if (::lseek(archive.file.get(), 0, SEEK_SET) != 0) return fail_errno("read", name, errno);
  return {};
}

/// Into -output, or else into a temporary file.
Result<SizedFile> build_archive(const Invocation& call, backup::BuiltState state) {
  const auto output = call.flags.value("output");
  const auto compression = output || state.meta.size <= compressed_upload_bytes_max
                               ? api::Compression::fast
                               : api::Compression::none;
  const std::string directory = work_directory(call.terminal);
  SizedFile archive;
  CONCLAVE_TRY_ASSIGN(archive.file, output ? open_file(*output, O_RDWR | O_CREAT | O_EXCL)
                                           : backup::unnamed_file(directory));
  auto packed = pack(std::move(state), archive, output.value_or("a file in " + directory),
                     compression, call.err);
  if (output && packed && ::fsync(archive.file.get()) != 0)
    packed = fail_errno("sync", *output, errno);
  if (output && !packed) ::unlink(output->c_str());
  CONCLAVE_TRY(packed);
  return archive;
}

Result<void> verify_backups(const Invocation& call) {
  CONCLAVE_TRY_ASSIGN(ClusterBackups backups, find_one_cluster(call, Unnamed::own));
  const backup::Inventory& inventory = backups.inventory;
  const bool checks_all = call.flags.is_on("all");
  backup::Verified latest;
  CONCLAVE_TRY_ASSIGN(
      const bool has_damage,
      read_backups(call.terminal, backups, [&](backup::Reading& reading) -> Result<void> {
        if (checks_all)
          CONCLAVE_TRY(check_objects(reading, inventory.snapshots, inventory.incrementals));
        CONCLAVE_TRY_ASSIGN(latest, verify_latest(reading));
        return {};
      }));
  if (checks_all || !latest.built) {
    call.out << fmt::format("Read snapshots: {}, pieces of changes: {}{}\n",
                            checks_all ? inventory.snapshots.size() : 1,
                            checks_all ? inventory.incrementals.size() : latest.pieces,
                            latest.built ? "" : " (only checksums, without -private-key)");
  }
  call.out << (latest.built ? "Built " + describe(backups, *latest.built)
                            : "They reach until " + format_utc(latest.until))
           << "\n";
  const auto windows = windows_of(inventory);
  for (std::size_t i = 1; checks_all && i < windows.size(); ++i) {
    call.out << fmt::format("Gap from {} to {}\n", format_utc(windows[i - 1].until),
                            format_utc(windows[i].from));
  }
  if (!backups.shortfall.empty()) return refuse(backups.shortfall);
  if (has_damage)
    return refuse("some objects are damaged. Make a new snapshot with `conclave backup now`");
  return {};
}

Result<void> check_output(const ParsedFlags& flags) {
  const auto output = flags.value("output");
  if (!output) return {};
  for (const char* name : {"dry-run", "keyspace", "grace"}) {
    if (flags.value(name))
      return refuse(fmt::format("-output restores nothing, so it takes no -{}", name));
  }
  if (path_exists(*output)) return refuse(*output + " exists already");
  return {};
}

/// A script may mean it, for a staging cluster, so this only warns.
void warn_of_other_datacenter(const Invocation& call, const ClusterBackups& backups) {
  const auto own = call.client().get<api::FederationReport>("/v1/operator/datacenters");
  if (!own || backups.datacenter.empty() || own->datacenter == backups.datacenter) return;
  call.err << printable(fmt::format("Warning: these are backups of {}, and this cluster is {}",
                                    backups.datacenter, own->datacenter))
           << "\n";
}

Result<int> run_backup_restore(const Invocation& call) {
  CONCLAVE_TRY(check_moment(call.flags));
  CONCLAVE_TRY(check_output(call.flags));
  CONCLAVE_TRY_ASSIGN(const auto part, chosen_part(call.flags));
  // A rebuilt cluster must not take its own, empty backups for those of the lost one.
  CONCLAVE_TRY_ASSIGN(ClusterBackups backups, find_one_cluster(call, Unnamed::any));
  CONCLAVE_TRY_ASSIGN(auto state, build_moment(call, backups));
  const auto output = call.flags.value("output");
  if (!output && !backups.is_own) warn_of_other_datacenter(call, backups);
  if (part) return restore_part(call, *part, std::move(state.file));
  CONCLAVE_TRY_ASSIGN(const auto archive, build_archive(call, std::move(state)));
  if (output) {
    call.out << "Saved it in " << *output << "\n";
    return exit_ok;
  }
  const auto restored = restore_archive(call, archive);
  return restored ? *restored : complain(call.terminal, restored.error().message);
}

const DeclaredCommand backup_restore_command({
    .name = "backup restore",
    .summary = "Restore the latest state, or that of a point in time",
    .help = R"(
  Builds the latest state, or that of a point in time, from scheduled backups. Then it replaces the
  whole content of the cluster with it, or with -keyspace a part, as `snapshot restore` does.

      $ conclave backup restore -dry-run -to 2026-12-27T03:14:00Z
      $ conclave backup restore -from s3://acme-backups/conclave -private-key backup.key
      $ conclave backup restore -to=-1m -keyspace etcd -prefix /registry/ -match '/shop(/|$)'
      $ conclave backup restore -to=-10m -output then.snap)",
    .flags = with_source_flags(
        with_restore_flags({moment_flag,
                            private_key_flag,
                            {"output", false, "write a snapshot file instead of restoring"}})),
    .arguments = no_backup_arguments,
    .error_prefix = "Error! ",
    .run = run_backup_restore,
});

Result<int> run_backup_verify(const Invocation& call) {
  CONCLAVE_TRY(verify_backups(call));
  call.out << "The backups are good\n";
  return exit_ok;
}

const DeclaredCommand backup_verify_command({
    .name = "backup verify",
    .summary = "Check that backups can be restored",
    .help = R"(
  Reads the newest snapshot and the changes after it, and builds the latest state without restoring
  it. Of encrypted backups it compares only the checksums, unless it has the private key.

      $ conclave backup verify -all -private-key backup.key)",
    .flags = with_source_flags({private_key_flag, {"all", true, "also read all older objects"}}),
    .arguments = no_backup_arguments,
    .error_prefix = "Error! ",
    .run = run_backup_verify,
});

}  // namespace
}  // namespace conclave::cli
