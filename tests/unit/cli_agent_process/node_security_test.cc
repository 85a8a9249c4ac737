#include "cli/offline/node_security.h"

#include <gtest/gtest.h>
#include <sys/stat.h>

#include <filesystem>
#include <fstream>

namespace conclave::cli {
namespace {

namespace fs = std::filesystem;

class NodeSecurityFiles : public testing::Test {
 protected:
  NodeSecurityFiles() : scratch_(fs::path(testing::TempDir()) / "conclave-node-security-test") {
    fs::remove_all(scratch_);
    fs::create_directories(scratch_);
  }
  ~NodeSecurityFiles() override { fs::remove_all(scratch_); }

  std::string path() const { return scratch_.string(); }

  const fs::path scratch_;
};

TEST_F(NodeSecurityFiles, are_empty_before_the_first_update) {
  const auto security = load_node_security(path());
  ASSERT_TRUE(security.has_value()) << security.error().message;
  EXPECT_EQ(*security, NodeSecurity{});
  EXPECT_EQ(load_node_credentials(path()).value(), NodeCredentials{});
}

TEST_F(NodeSecurityFiles, store_updates_readable_only_by_the_owner) {
  const NodeSecurity told{.number = 17,
                          .step = api::SecurityStep::enclosed,
                          .revoked = {{.node = "gone", .before = 9}},
                          .token = "secret"};
  const NodeCredentials credentials{.certificate = "c", .key = "k", .ca_bundle = "a"};
  ASSERT_TRUE(store_node_credentials(path(), credentials).has_value());
  ASSERT_TRUE(store_node_security(path(), told).has_value());
  EXPECT_EQ(load_node_security(path()).value(), told);
  EXPECT_EQ(load_node_credentials(path()).value(), credentials);
  const SecurityFiles files(path());
  for (const std::string& file : {files.state, files.certificate, files.key, files.ca_bundle}) {
    struct stat status{};
    ASSERT_EQ(::stat(file.c_str(), &status), 0) << file;
    EXPECT_EQ(status.st_mode & 0777, 0600u) << file;
  }
}

TEST_F(NodeSecurityFiles, damaged_files_give_advice_and_reveal_no_secret) {
  ASSERT_TRUE(store_node_security(path(), {.number = 1}).has_value());
  for (const char* text : {"", "{", R"({"Step":"wide open","Token":"secret"})",
                           R"({"Step":"open"} x)", R"({"Step":"open","Number":"secret"})"}) {
    std::ofstream(SecurityFiles(path()).state) << text;
    const auto security = load_node_security(path());
    ASSERT_FALSE(security.has_value()) << text;
    EXPECT_TRUE(security.error().message.contains("join token")) << security.error().message;
    EXPECT_FALSE(security.error().message.contains("secret"));
  }
}

}  // namespace
}  // namespace conclave::cli
