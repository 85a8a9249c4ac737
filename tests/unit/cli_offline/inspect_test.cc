/// `snapshot inspect` on a state that Conclave saved.

#include <fcntl.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <sstream>
#include <string>
#include <vector>

#include "api/formats/archive/archive_writer.h"
#include "cli/commands/command.h"
#include "daemon/core/snapshot/snapshot_output.h"
#include "daemon/core/state/state_machine.h"
#include "daemon/core/store/memory_rows.h"

namespace conclave::cli {
namespace {

class SnapshotInspect : public testing::Test {
 protected:
  SnapshotInspect() {
    std::string pattern = testing::TempDir() + "/conclave-inspect-test-XXXXXX";
    directory_ = mkdtemp(pattern.data());
  }
  ~SnapshotInspect() override { std::filesystem::remove_all(directory_); }

  /// The counts that inspect prints for the state after these commands.
  std::string inspect(const std::vector<daemon::Command>& commands) {
    daemon::MemoryRows rows;
    daemon::initialise_state(rows);
    for (const daemon::Command& command : commands) {
      daemon::ChangeSet changes;
      EXPECT_EQ(daemon::apply(command, {}, rows, changes).error, "");
    }
    save(rows);
    std::istringstream in;
    std::ostringstream out;
    std::ostringstream err;
    Terminal terminal{in, out, err, {}, {}};
    EXPECT_EQ(dispatch(declared_commands(), "conclave", terminal,
                       {"snapshot", "inspect", "-format=json", archive()}),
              exit_ok)
        << err.str();
    return out.str();
  }

 private:
  std::string archive() const { return directory_ + "/saved.snap"; }

  void save(const daemon::MemoryRows& rows) {
    const std::string path = directory_ + "/state.bin";
    daemon::SnapshotHeader header;
    header.rows = rows.size();
    header.state_hash = rows.state_hash();
    auto state = daemon::SnapshotOutput::begin(path, header);
    ASSERT_TRUE(state) << state.error().message;
    rows.scan({}, [&](std::string_view key, std::string_view row) {
      (void)(*state)->add(key, row);
      return true;
    });
    ASSERT_TRUE((*state)->finish());

    api::ArchiveMeta meta;
    meta.id = (*state)->id();
    meta.size = (*state)->size();
    auto bytes = open_file(path, O_RDONLY);
    const auto saved = open_file(archive(), O_WRONLY | O_CREAT);
    ASSERT_TRUE(bytes && saved);
    api::ArchiveWriter writer(meta, std::move(*bytes), 1'700'000'000);
    for (;;) {
      const Result<std::string> piece = writer.next();
      ASSERT_TRUE(piece);
      if (piece->empty()) return;
      ASSERT_TRUE(write_all(saved->get(), *piece, archive()));
    }
  }

  std::string directory_;
};

daemon::Command set_key(std::string key) {
  return {daemon::KvOp{.key = std::move(key), .value = {"value"}}, {}};
}

bool counts(const std::string& shown, std::string_view type) {
  return shown.contains("\"Name\": \"" + std::string(type) + "\"");
}

TEST_F(SnapshotInspect, counts_rows_under_the_names_of_their_tables) {
  const std::string shown = inspect({set_key("a"), {daemon::SetAutopilot{}, {}}});
  EXPECT_TRUE(counts(shown, "Meta")) << shown;
  EXPECT_TRUE(counts(shown, "KVS")) << shown;
  EXPECT_TRUE(counts(shown, "Autopilot")) << shown;
  EXPECT_TRUE(counts(shown, "Change")) << shown;
  EXPECT_FALSE(counts(shown, "Index")) << shown;
}

}  // namespace
}  // namespace conclave::cli
