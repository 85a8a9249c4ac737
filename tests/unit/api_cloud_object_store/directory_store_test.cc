#include <gtest/gtest.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <csignal>
#include <filesystem>
#include <fstream>

#include "api/cloud/object_store/object_store.h"
#include "base/run/file.h"

namespace conclave::api {
namespace {

namespace fs = std::filesystem;
using Objects = std::vector<StoredObject>;
using Names = std::vector<std::string>;

class DirectoryStoreTest : public testing::Test {
 protected:
  DirectoryStoreTest() {
    std::string name = testing::TempDir() + "conclave-store-XXXXXX";
    scratch_ = ::mkdtemp(name.data());
    root_ = scratch_ + "/new/backups";
    store_ = open_object_store({.destination = root_, .cancelled = cancelled_}).value();
  }
  ~DirectoryStoreTest() override { fs::remove_all(scratch_); }

  std::string scratch_;
  std::string root_;
  std::shared_ptr<std::atomic<bool>> cancelled_ = std::make_shared<std::atomic<bool>>(false);
  std::unique_ptr<ObjectStore> store_;
};

TEST_F(DirectoryStoreTest, missing_directory_is_empty_and_only_put_creates_it) {
  EXPECT_EQ(store_->list("", ""), Objects{});
  EXPECT_EQ(store_->folders(""), Names{});
  EXPECT_EQ(store_->get("a/b").error().code, ErrorCode::not_found);
  EXPECT_TRUE(store_->remove("a/b"));
  EXPECT_FALSE(fs::exists(root_));
  ASSERT_TRUE(store_->put("a/b", "bytes"));
  EXPECT_EQ(fs::status(root_).permissions(), fs::perms(0700));
  EXPECT_EQ(fs::status(root_ + "/a").permissions(), fs::perms(0700));
  EXPECT_EQ(fs::status(root_ + "/a/b").permissions(), fs::perms(0600));
}

TEST_F(DirectoryStoreTest, put_replaces) {
  for (const std::string& bytes : {std::string((1 << 20) + 1, 'x') + "y", std::string()}) {
    ASSERT_TRUE(store_->put("a", bytes));
    EXPECT_TRUE(store_->get("a") == bytes);
  }
}

TEST_F(DirectoryStoreTest, lists_in_the_order_of_whole_names) {
  const Objects all = {{"a-b", 1}, {"a/b/c", 1}, {"a/b0", 1}, {"a0/ü", 1}, {"b", 1}};
  for (const StoredObject& object : all) ASSERT_TRUE(store_->put(object.name, "x"));
  EXPECT_EQ(store_->list("", ""), all);
  for (auto after = all.begin(); after != all.end(); ++after) {
    EXPECT_EQ(store_->list("", after->name), Objects(after + 1, all.end())) << after->name;
  }
  EXPECT_EQ(store_->list("a/", "a/b"), (Objects{all[1], all[2]}));
  EXPECT_EQ(store_->folders(""), (Names{"a", "a0"}));
  EXPECT_EQ(store_->folders("a/"), Names{"b"});
}

TEST_F(DirectoryStoreTest, removes_empty_folders_but_not_the_destination) {
  ASSERT_TRUE(store_->put("a/b/c", "x") && store_->put("a/d", "x") && store_->remove("a/b/c"));
  EXPECT_EQ(list_directory(root_ + "/a"), Names{"d"});
  ASSERT_TRUE(store_->remove("a/d"));
  EXPECT_EQ(list_directory(root_), Names{});
}

TEST_F(DirectoryStoreTest, temporary_files_are_hidden_and_stale_ones_removed) {
  fs::create_directories(root_);
  std::ofstream(root_ + "/.conclave-tmp-new") << "x";
  std::ofstream(root_ + "/.conclave-tmp-old") << "x";
  fs::last_write_time(root_ + "/.conclave-tmp-old",
                      fs::file_time_type::clock::now() - std::chrono::hours(2));
  EXPECT_EQ(store_->list("", ""), Objects{});
  ASSERT_TRUE(store_->put("a", "x"));
  EXPECT_EQ(list_directory(root_), (Names{".conclave-tmp-new", "a"}));
}

TEST_F(DirectoryStoreTest, failed_write_keeps_the_old_object_and_leaves_nothing) {
  ASSERT_TRUE(store_->put("a", "old"));
  rlimit before{};
  ASSERT_EQ(::getrlimit(RLIMIT_FSIZE, &before), 0);
  const rlimit small{.rlim_cur = 10, .rlim_max = before.rlim_max};
  const auto handler = std::signal(SIGXFSZ, SIG_IGN);
  ::setrlimit(RLIMIT_FSIZE, &small);
  const auto replaced = store_->put("a", std::string(100, 'x'));
  const auto created = store_->put("b/c", std::string(100, 'x'));
  ::setrlimit(RLIMIT_FSIZE, &before);
  std::ignore = std::signal(SIGXFSZ, handler);
  EXPECT_FALSE(replaced || created);
  EXPECT_EQ(store_->get("a"), "old");
  EXPECT_EQ(list_directory(root_), Names{"a"});
}

TEST_F(DirectoryStoreTest, names_stay_inside) {
  EXPECT_EQ(store_->put("../a", "x").error().code, ErrorCode::bad_request);
  EXPECT_EQ(store_->get("/a").error().code, ErrorCode::bad_request);
  EXPECT_EQ(store_->remove("a/../../b").error().code, ErrorCode::bad_request);
  EXPECT_EQ(store_->list("../", "").error().code, ErrorCode::bad_request);
  EXPECT_EQ(store_->folders("a").error().code, ErrorCode::bad_request);
}

TEST_F(DirectoryStoreTest, odd_files_neither_block_nor_exhaust_memory) {
  ASSERT_TRUE(store_->put("large", ""));
  fs::resize_file(root_ + "/large", object_bytes_max + 1);
  ASSERT_EQ(::mkfifo((root_ + "/fifo").c_str(), 0600), 0);
  EXPECT_EQ(store_->get("large").error().code, ErrorCode::too_large);
  EXPECT_EQ(store_->get("fifo").error().code, ErrorCode::not_found);
  EXPECT_EQ(store_->list("", ""), (Objects{{"large", object_bytes_max + 1}}));
  fs::create_directory_symlink(".", root_ + "/loop");
  EXPECT_TRUE(store_->list("", "").error().message.contains("loop of links"));
}

TEST_F(DirectoryStoreTest, file_in_place_of_the_directory_is_not_an_empty_store) {
  std::ofstream(scratch_ + "/new") << "x";
  EXPECT_EQ(store_->list("", "").error().code, ErrorCode::io);
  EXPECT_EQ(store_->get("a").error().code, ErrorCode::io);
  EXPECT_FALSE(store_->put("a", "x"));
}

TEST_F(DirectoryStoreTest, cancelled_store_does_nothing) {
  ASSERT_TRUE(store_->put("a", "x"));
  *cancelled_ = true;
  EXPECT_FALSE(store_->put("b", "x") || store_->remove("a") || store_->get("a") ||
               store_->list("", "") || store_->folders(""));
  EXPECT_EQ(list_directory(root_), Names{"a"});
}

}  // namespace
}  // namespace conclave::api
