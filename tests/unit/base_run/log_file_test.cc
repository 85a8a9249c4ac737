#include "base/run/log_file.h"

#include <gtest/gtest.h>
#include <filesystem>

namespace conclave {
namespace {

class LogFiles : public testing::Test, public Clock {
 protected:
  LogFiles() { directory = ::mkdtemp(directory.data()); }
  ~LogFiles() override { std::filesystem::remove_all(directory); }

  Nanos boot_now() const override { return now; }
  Nanos wall_now() const override { return now; }

  /// "name=content " of each file.
  std::string contents() const {
    std::string all;
    for (const std::string& name : list_directory(directory).value_or(std::vector<std::string>{})) {
      all += name + "=" + *read_file(directory + "/" + name) + " ";
    }
    return all;
  }

  void append(LogFile& file, std::string_view lines) {
    for (const char line : lines) {
      ++now;
      ASSERT_TRUE(file.append({&line, 1}));
    }
  }

  std::string directory = testing::TempDir() + "conclave-log-XXXXXX";
  Nanos now{10};
};

TEST_F(LogFiles, a_full_file_is_rotated_and_the_oldest_are_removed) {
  LogFile file({.path = directory + "/a.log", .rotate_bytes = 2, .rotate_max_files = 2}, *this);
  append(file, "1234567");
  EXPECT_EQ(contents(), "a-15.log=34 a-17.log=56 a.log=7 ");
}

TEST_F(LogFiles, an_old_file_is_rotated) {
  LogFile file({.path = directory, .rotate_duration = Nanos(3)}, *this);
  append(file, "1234");
  EXPECT_EQ(contents(), "consul-14.log=123 consul.log=4 ");
}

TEST_F(LogFiles, a_file_that_logrotate_has_moved_is_left_alone) {
  LogFile file({.path = directory + "/a"}, *this);
  append(file, "1");
  std::filesystem::rename(directory + "/a", directory + "/a.1");
  append(file, "2");
  EXPECT_EQ(contents(), "a=2 a.1=1 ");
}

TEST_F(LogFiles, a_link_is_never_rotated) {
  std::filesystem::create_symlink("target", directory + "/a");
  LogFile file({.path = directory + "/a", .rotate_bytes = 1}, *this);
  append(file, "12");
  EXPECT_EQ(contents(), "a=12 target=12 ");
}

}  // namespace
}  // namespace conclave
