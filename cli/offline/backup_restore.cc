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
#include "base/core/printable.h"
#include "base/core/units.h"
#include "base/core/utc.h"
#include "base/run/clock.h"
#include "cli/commands/backup/backup_client.h"
#include "cli/commands/cluster/snapshot_restore.h"
#include "cli/commands/command.h"
#include "cli/commands/progress.h"
#include "cli/offline/backup_source.h"
#include "daemon/backup/replay.h"
#include "daemon/backup/state_file.h"

namespace conclave::cli {
namespace {

namespace backup = daemon::backup;

const FlagSpec private_key_flag{"private-key", false, "PEM file that decrypts; may be repeated"};

std::string work_directory(const Terminal& terminal) {
  const std::string named = terminal.environment("TMPDIR").value_or("");
  return named.empty() ? "/tmp" : named;
}

Result<std::optional<Nanos>> restore_target(const ParsedFlags& flags) {
  const auto text = flags.value("to");
  if (!text) return std::nullopt;
  if (const auto time = parse_time(*text, system_clock().wall_now())) return *time;
  return refuse(
      "-to must be a time with a zone, such as 2026-12-27T03:14:00Z, or one before now, "
      "such as -10m");
}

/// Runs `work` with a progress line, and then prints the damage that it met.
template <class Work>
auto read_backups(Terminal& terminal, ClusterBackups& backups, bool& has_damage, Work work) {
  backup::Reading reading{backups.repository, backups.inventory, work_directory(terminal)};
  std::optional<Progress> progress;
  reading.expect = [&](std::uint64_t bytes) {
    progress.emplace(terminal.err, "Reading").set_total(bytes);
  };
  reading.fetched = [&](std::uint64_t bytes) {
    if (progress) progress->add(bytes);
  };
  auto result = work(reading);
  progress.reset();
  for (const std::string& damage : reading.damage) {
    if (result || !result.error().message.starts_with(damage))
      terminal.err << "Warning: " << printable(damage) << "\n";
  }
  has_damage |= !reading.damage.empty();
  return result;
}

std::string describe(const ClusterBackups& backups, const backup::BuiltState& state) {
  return fmt::format(
      "the state of {} of cluster {}\nSnapshot: {}, later log entries: {}{}",
      format_utc(state.time), backups.title(), format_utc(state.snapshot_time), state.changes,
      state.changes == 0 ? "" : ", the last at " + format_utc(state.last_change_time));
}

/// Leaves `archive` at its beginning.
Result<void> pack(backup::BuiltState state, SizedFile& archive, const std::string& name,
                  std::ostream& err) {
  Progress progress(err, "Packing");
  progress.set_total(state.meta.size);
  api::ArchiveWriter writer(state.meta, std::move(state.file),
                            state.time / std::chrono::seconds(1));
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
Result<SizedFile> build_archive(const Invocation& call) {
  CONCLAVE_TRY_ASSIGN(const auto target, restore_target(call.flags));
  const auto output = call.flags.value("output");
  if (output && call.flags.is_on("dry-run"))
    return refuse("-output restores nothing, so it takes no -dry-run");
  if (output && path_exists(*output)) return refuse(*output + " exists already");
  // A rebuilt cluster must not take its own, empty backups for those of the lost one.
  CONCLAVE_TRY_ASSIGN(ClusterBackups backups, find_one_cluster(call, Unnamed::any));
  bool has_damage = false;
  const auto build = [&](backup::Reading& reading) { return build_state(reading, target); };
  CONCLAVE_TRY_ASSIGN(auto state, read_backups(call.terminal, backups, has_damage, build));
  call.out << "Built " << describe(backups, state) << std::endl;
  if (!target && !backups.shortfall.empty()) return refuse(backups.shortfall + "; or give -to");

  const std::string directory = work_directory(call.terminal);
  SizedFile archive;
  CONCLAVE_TRY_ASSIGN(archive.file, output ? open_file(*output, O_RDWR | O_CREAT | O_EXCL)
                                           : backup::unnamed_file(directory));
  auto packed =
      pack(std::move(state), archive, output.value_or("a file in " + directory), call.err);
  if (output && packed && ::fsync(archive.file.get()) != 0)
    packed = fail_errno("sync", *output, errno);
  if (output && !packed) ::unlink(output->c_str());
  CONCLAVE_TRY(packed);
  return archive;
}

Result<void> verify_backups(const Invocation& call) {
  CONCLAVE_TRY_ASSIGN(ClusterBackups backups, find_one_cluster(call, Unnamed::own));
  const backup::Inventory& inventory = backups.inventory;
  const backup::StoredSnapshot& newest = inventory.snapshots.back();
  std::span snapshots(inventory.snapshots);
  std::span pieces(inventory.incrementals);
  const bool checks_all = call.flags.is_on("all");
  if (!checks_all) {
    snapshots = snapshots.last(1);
    pieces = {
        std::ranges::upper_bound(pieces, newest.position, {}, &backup::StoredIncremental::through),
        pieces.end()};
  }
  const auto is_encrypted = [](const auto& one) { return one.is_encrypted; };
  const bool can_build =
      backups.repository.decrypts() ||
      (std::ranges::none_of(snapshots, is_encrypted) && std::ranges::none_of(pieces, is_encrypted));
  bool has_damage = false;
  if (checks_all || !can_build) {
    const auto check = [&](backup::Reading& reading) {
      return check_objects(reading, snapshots, pieces);
    };
    CONCLAVE_TRY(read_backups(call.terminal, backups, has_damage, check));
    call.out << fmt::format("Read snapshots: {}, pieces of changes: {}{}\n", snapshots.size(),
                            pieces.size(),
                            can_build ? "" : " (only checksums, without -private-key)");
  }
  if (can_build) {
    const auto build = [](backup::Reading& reading) { return build_state(reading, std::nullopt); };
    CONCLAVE_TRY_ASSIGN(const auto state, read_backups(call.terminal, backups, has_damage, build));
    call.out << "Built " << describe(backups, state) << "\n";
  } else {
    const backup::Reach reach = reach_of(newest, inventory.incrementals);
    CONCLAVE_TRY(check_reach(reach, std::nullopt, inventory));
    call.out << "They reach until " << format_utc(reach.until) << "\n";
  }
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

Result<int> run_backup_restore(const Invocation& call) {
  CONCLAVE_TRY_ASSIGN(const auto archive, build_archive(call));
  if (const auto output = call.flags.value("output")) {
    call.out << "Saved it in " << *output << "\n";
    return exit_ok;
  }
  const auto restored =
      restore_archive(call.terminal, call.client(), archive, call.flags.is_on("dry-run"));
  return restored ? exit_ok : complain(call.terminal, restored.error().message);
}

const DeclaredCommand backup_restore_command({
    .name = "backup restore",
    .summary = "Restore the latest state, or that of a point in time",
    .help = R"(
  Builds the latest state, or that of a point in time, from scheduled backups. Then it replaces the
  whole content of the cluster with it, as `snapshot restore` does.

      $ conclave backup restore -dry-run -to 2026-12-27T03:14:00Z
      $ conclave backup restore -from s3://acme-backups/conclave -private-key backup.key
      $ conclave backup restore -to=-10m -output then.snap)",
    .flags = with_source_flags({{"to", false,
                                 "a time in RFC 3339, or one before now such as -10m [the latest]"},
                                private_key_flag,
                                {"dry-run", true, "only show what a restore would do"},
                                {"output", false, "write a snapshot file instead of restoring"}}),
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
