#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>

#include "api/formats/archive/archive_reader.h"
#include "base/run/file.h"
#include "cli/commands/command.h"
#include "cli/commands/progress.h"

namespace conclave::cli {
namespace {

/// Writes the archive to a temporary file and verifies it while it arrives.
Result<api::ArchiveMeta> fetch(const AgentClient& client, const std::string& format,
                               const std::string& path, std::ostream& err) {
  CONCLAVE_TRY_ASSIGN(const Descriptor file, open_file(path, O_WRONLY | O_CREAT | O_TRUNC));
  Progress progress(err, "Saving");
  api::ArchiveReader reader({}, [&](std::string_view bytes) -> Result<void> {
    progress.add(bytes.size());
    return {};
  });
  const auto sink = [&](std::string_view bytes) -> Result<void> {
    CONCLAVE_TRY(write_all(file.get(), bytes, path));
    CONCLAVE_TRY(reader.feed(bytes));
    progress.set_total(reader.expected_state_bytes());
    return {};
  };
  std::vector<AgentClient::Query> query;
  if (!format.empty()) query.push_back({"format", format});
  CONCLAVE_TRY_ASSIGN(
      const api::ClientResponse response,
      client.transfer("GET", "/v1/snapshot", {.query = std::move(query), .sink = sink}));
  if (response.status != 200) return std::unexpected(unexpected_response(response));
  CONCLAVE_TRY_ASSIGN(api::ArchiveMeta meta, reader.finish());
  if (::fsync(file.get()) != 0) return fail_errno("sync", path, errno);
  return meta;
}

Result<int> run_snapshot_save(const Invocation& call) {
  const std::string& file = call.arguments.front();
  const std::string unverified = file + ".unverified";
  const auto meta = fetch(call.client(), call.flags.text("format"), unverified, call.err);
  if (!meta) {
    ::unlink(unverified.c_str());
    return std::unexpected(meta.error());
  }
  if (std::rename(unverified.c_str(), file.c_str()) != 0) {
    return fail_errno("rename " + unverified + " to", file, errno);
  }
  call.out << "Saved and verified snapshot to index " << meta->index << "\n";
  return exit_ok;
}

const DeclaredCommand snapshot_save_command({
    .name = "snapshot save",
    .summary = "Save the cluster's state to a file",
    .synopsis = "[flags] FILE",
    .help = R"(
  Saves a consistent snapshot of the cluster's state to a file and verifies it. With -format=consul
  the file can be restored by Consul; locks then lose their fencing tokens.

      $ conclave snapshot save backup.snap
      $ conclave snapshot save -format=consul for-consul.snap)",
    .flags = {{"format", false,
               "conclave, or consul for a file that Consul can restore [conclave]"}},
    .arguments = {1, 1, "Missing FILE argument", "Too many arguments (expected 1, got {count})"},
    .error_prefix = "Error saving snapshot: ",
    .run = run_snapshot_save,
});

}  // namespace
}  // namespace conclave::cli
