// Audit sinks: files, and a journal socket created by the test.

#include "api/audit/sink.h"

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstring>
#include <filesystem>

#include "base/run/file.h"
#include "base/run/rotated_files.h"

namespace conclave::api {
namespace {

class AuditSinks : public testing::Test {
 protected:
  AuditSinks() {
    std::string name = testing::TempDir() + "conclave-audit-XXXXXX";
    directory_ = ::mkdtemp(name.data());
    options_.path = directory_ + "/logs/audit.json";
  }
  ~AuditSinks() override { std::filesystem::remove_all(directory_); }

  std::vector<std::string> files() const {
    return list_directory(directory_ + "/logs").value_or(std::vector<std::string>{});
  }
  std::string text_of(const std::string& file) const {
    return read_file(directory_ + "/logs/" + file).value_or("no such file");
  }

  std::string directory_;
  AuditSinkOptions options_;
};

TEST_F(AuditSinks, file_is_named_after_its_start_time) {
  EXPECT_EQ(rotated_name("audit.json", Nanos(12)), "audit-12.json");
  EXPECT_EQ(rotated_name("audit", Nanos(12)), "audit-12");
  EXPECT_EQ(rotated_time("audit.json", "audit-12.json"), Nanos(12));
  for (const char* other : {"audit.json", "audit-.json", "audit-x.json", "audit-12.json.gz",
                            "other-12.json", "audit-12"}) {
    EXPECT_EQ(rotated_time("audit.json", other), Nanos{}) << other;
  }
}

TEST_F(AuditSinks, lines_are_appended_to_a_file_with_the_given_mode) {
  options_.mode = 0640;
  auto sink = open_audit_sink(options_);
  ASSERT_TRUE(sink.has_value()) << sink.error().message;
  ASSERT_TRUE((*sink)->write("one\n").has_value());
  ASSERT_TRUE((*sink)->write("two\nthree\n").has_value());
  ASSERT_EQ(files().size(), 1u);
  EXPECT_EQ(text_of(files()[0]), "one\ntwo\nthree\n");
  struct stat status{};
  ASSERT_EQ(::stat((directory_ + "/logs/" + files()[0]).c_str(), &status), 0);
  EXPECT_EQ(status.st_mode & 0777, 0640u);
}

TEST_F(AuditSinks, full_file_is_rotated_and_old_files_are_deleted) {
  options_.rotate_bytes = 10;
  options_.rotate_max_files = 2;
  auto sink = open_audit_sink(options_);
  ASSERT_TRUE(sink.has_value()) << sink.error().message;
  for (const char* line : {"11111\n", "22222\n", "33333\n", "44444\n"}) {
    ASSERT_TRUE((*sink)->write(line).has_value());
  }
  std::vector<std::string> texts;
  for (const std::string& file : files()) texts.push_back(text_of(file));
  EXPECT_EQ(texts, (std::vector<std::string>{"22222\n", "33333\n", "44444\n"}));
}

TEST_F(AuditSinks, oversized_line_gets_its_own_file) {
  options_.rotate_bytes = 4;
  auto sink = open_audit_sink(options_);
  ASSERT_TRUE(sink.has_value()) << sink.error().message;
  ASSERT_TRUE((*sink)->write("123456\n").has_value());
  ASSERT_EQ(files().size(), 1u);
  EXPECT_EQ(text_of(files()[0]), "123456\n");
}

TEST_F(AuditSinks, error_names_an_unusable_path) {
  options_.path = "/dev/null/audit.json";
  const auto sink = open_audit_sink(options_);
  ASSERT_FALSE(sink.has_value());
  EXPECT_NE(sink.error().message.find("/dev/null"), std::string::npos) << sink.error().message;
}

TEST_F(AuditSinks, the_journal_gets_an_entry_for_each_line) {
  const std::string path = directory_ + "/journal";
  const Descriptor journal(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  ASSERT_LT(path.size(), sizeof address.sun_path);
  std::memcpy(address.sun_path, path.data(), path.size());
  const auto sink = make_journal_sink(path);
  EXPECT_FALSE(sink->write("{\"a\":0}\n").has_value());  // The socket has no listener yet.
  ASSERT_EQ(::bind(journal.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
  ASSERT_TRUE(sink->write("{\"a\":1}\n{\"a\":2}\n").has_value());
  for (const char* line : {"{\"a\":1}", "{\"a\":2}"}) {
    char entry[256];
    const ssize_t size = ::recv(journal.get(), entry, sizeof entry, MSG_DONTWAIT);
    ASSERT_GT(size, 0);
    EXPECT_EQ(std::string(entry, static_cast<std::size_t>(size)),
              std::string("PRIORITY=5\nSYSLOG_IDENTIFIER=conclave-audit\nMESSAGE=") + line + "\n");
  }
}

}  // namespace
}  // namespace conclave::api
