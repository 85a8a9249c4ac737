#include "cli/commands/cluster/snapshot_restore.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>

#include "api/model/restore_plan.h"
#include "base/core/printable.h"
#include "base/run/file.h"
#include "cli/commands/command.h"
#include "cli/commands/progress.h"

namespace conclave::cli {
namespace {

constexpr std::size_t piece_bytes = 256 << 10;

/// "" at the end of the file.
Result<std::string> read_piece(const Descriptor& file, const std::string& path) {
  std::string piece(piece_bytes, '\0');
  const ssize_t got = ::read(file.get(), piece.data(), piece.size());
  if (got < 0) return fail_errno("read", path, errno);
  piece.resize(static_cast<std::size_t>(got));
  return piece;
}

/// A request names its length first, so a pipe is copied to a temporary file.
Result<SizedFile> open_snapshot(const std::string& path) {
  CONCLAVE_TRY_ASSIGN(Descriptor file, path == "-"
                                           ? Result<Descriptor>(Descriptor(::dup(STDIN_FILENO)))
                                           : open_file(path, O_RDONLY));
  struct stat status{};
  if (::fstat(file.get(), &status) != 0) return fail_errno("find the size of", path, errno);
  if (S_ISREG(status.st_mode))
    return SizedFile{std::move(file), static_cast<std::uint64_t>(status.st_size)};
  std::error_code unknown;
  const std::string folder = std::filesystem::temp_directory_path(unknown).string();
  SizedFile copy;
  CONCLAVE_TRY_ASSIGN(copy.file, open_file(folder, O_RDWR | O_TMPFILE));
  for (;;) {
    CONCLAVE_TRY_ASSIGN(const std::string piece, read_piece(file, path));
    if (piece.empty()) break;
    CONCLAVE_TRY(write_all(copy.file.get(), piece, folder));
    copy.size += piece.size();
  }
  if (::lseek(copy.file.get(), 0, SEEK_SET) != 0)
    return fail_errno("read a file in", folder, errno);
  return copy;
}

/// A dry run has a route of its own: an earlier release would ignore a parameter, and restore.
Result<api::ClientResponse> upload_snapshot(const AgentClient& client, const SizedFile& snapshot,
                                            bool is_dry_run, std::ostream& err) {
  Progress progress(err, is_dry_run ? "Checking" : "Restoring");
  progress.set_total(snapshot.size);
  AgentClient::Transfer upload{.source_bytes = snapshot.size};
  upload.source = [&] {
    auto piece = read_piece(snapshot.file, "the snapshot");
    if (piece) progress.add(piece->size());
    return piece;
  };
  if (!is_dry_run) upload.query = {{.name = "plan", .value = {}, .bare = true}};
  auto response = is_dry_run ? client.transfer("POST", "/v1/operator/restore-plan", upload)
                             : client.transfer("PUT", "/v1/snapshot", upload);
  if (response && is_dry_run && response->status == 404) {
    return refuse("-dry-run needs servers and agents of release 0.3.0 or later");
  }
  if (response && response->status != 200) return std::unexpected(unexpected_response(*response));
  return response;
}

void print_plan(std::ostream& out, const api::ClientResponse& response) {
  const auto plan = decode_answer<api::RestorePlan>(response.body);
  if (!plan) return;  // An earlier release has answered.
  out << fmt::format("Keys: {}, nodes: {}, service instances: {}, sessions: {}, tasks: {}\n",
                     plan->keys, plan->nodes, plan->services, plan->sessions, plan->tasks);
  for (const std::string& note : plan->notes) out << printable(note) << "\n";
}

Result<int> run_snapshot_restore(const Invocation& call) {
  const auto archive = open_snapshot(call.arguments.front());
  if (!archive) return fail("Error restoring snapshot", archive.error());
  return restore_archive(call.terminal, call.client(), *archive, call.flags.is_on("dry-run"));
}

const DeclaredCommand snapshot_restore_command({
    .name = "snapshot restore",
    .summary = "Restore the cluster's state from a snapshot",
    .synopsis = "[flags] FILE",
    .help = R"(
  Replaces the content of the cluster with a snapshot that was saved by `snapshot save` here or
  by Consul. FILE may be - for standard input. The cluster keeps its members, its CA and the
  tokens of its nodes. The command reports which tokens are valid afterwards, and what it could
  not restore.

      $ conclave snapshot restore -dry-run backup.snap
      $ conclave snapshot restore backup.snap)",
    .flags = {{"dry-run", true, "only show what a restore would do"}},
    .arguments = {1, 1, "Missing FILE argument", "Too many arguments (expected 1, got {count})"},
    .run = run_snapshot_restore,
});

}  // namespace

Result<int> restore_archive(Terminal& terminal, const AgentClient& client, const SizedFile& archive,
                            bool is_dry_run) {
  const auto response = upload_snapshot(client, archive, is_dry_run, terminal.err);
  if (!response) return fail("Error restoring snapshot", response.error());
  terminal.out << (is_dry_run ? "Nothing was changed. A restore would do this:\n"
                              : "Restored snapshot\n");
  if (const std::string_view unused = response->header("x-conclave-unused"); !unused.empty()) {
    terminal.out << "Stored without effect, for a later version or for a migration back to Consul: "
                 << unused << "\n";
  }
  // Scripts compare the output of a restore with Consul's.
  print_plan(is_dry_run ? terminal.out : terminal.err, *response);
  return exit_ok;
}

}  // namespace conclave::cli
