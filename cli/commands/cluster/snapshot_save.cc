#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <ostream>

#include "api/formats/archive/archive_reader.h"
#include "base/run/file.h"
#include "cli/commands/client_flags.h"
#include "cli/commands/commands.h"
#include "cli/commands/progress.h"

namespace conclave::cli {
namespace {

constexpr std::string_view snapshot_save_usage = R"(Usage: conclave snapshot save [flags] FILE

  Saves a consistent snapshot of the cluster's state to a file and verifies it. With -format=consul
  the file can be restored by Consul; locks then lose their fencing tokens.

      $ conclave snapshot save backup.snap
      $ conclave snapshot save -format=consul for-consul.snap)";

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

}  // namespace

int run_snapshot_save(Terminal& terminal, const Arguments& arguments) {
  auto command = begin_client_command(
      terminal, snapshot_save_usage,
      {{"format", false, "conclave, or consul for a file that Consul can restore [conclave]"}},
      arguments);
  if (command.exit_code) return *command.exit_code;
  const auto& words = command.flags->positionals();
  if (words.size() != 1) {
    terminal.err << (words.empty()
                         ? "Missing FILE argument\n"
                         : fmt::format("Too many arguments (expected 1, got {})\n", words.size()));
    return exit_failed;
  }
  const std::string& file = words.front();
  const std::string unverified = file + ".unverified";
  const auto meta =
      fetch(*command.client, command.flags->value("format").value_or(""), unverified, terminal.err);
  if (!meta) {
    ::unlink(unverified.c_str());
    terminal.err << "Error saving snapshot: " << meta.error().message << "\n";
    return exit_failed;
  }
  if (std::rename(unverified.c_str(), file.c_str()) != 0) {
    terminal.err << "Error saving snapshot: "
                 << fail_errno("rename " + unverified + " to", file, errno).error().message << "\n";
    return exit_failed;
  }
  terminal.out << "Saved and verified snapshot to index " << meta->index << "\n";
  return exit_ok;
}

}  // namespace conclave::cli
