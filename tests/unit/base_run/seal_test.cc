#include "base/run/seal.h"

#include <gtest/gtest.h>
#include <sys/stat.h>

#include <filesystem>

#include "base/run/file.h"

namespace conclave {
namespace {

constexpr const char* secret = "11111111-2222-4333-8444-555555555555";

TEST(Seal, reading_a_secret_requires_the_key) {
  const auto seal = Seal::open("").value();
  const std::string sealed = seal->close(secret).value();
  EXPECT_EQ(sealed.find(secret), std::string::npos);
  EXPECT_EQ(seal->reveal(sealed), secret);
  const auto other = Seal::open("").value();
  ASSERT_TRUE(other->ensure_key());
  EXPECT_FALSE(other->reveal(sealed));
  ASSERT_TRUE(other->adopt(seal->keys()));
  EXPECT_EQ(other->reveal(sealed), secret);
}

TEST(Seal, text_is_either_sealed_or_plaintext) {
  const auto seal = Seal::open("").value();
  const std::string sealed = seal->close_text(secret).value();
  EXPECT_EQ(sealed.find(secret), std::string::npos);
  EXPECT_EQ(seal->reveal_text(sealed), secret);
  EXPECT_EQ(seal->reveal_text(secret), secret);
  EXPECT_EQ(seal->reveal_text(""), "");
  EXPECT_FALSE(Seal::open("").value()->reveal_text(sealed));
  EXPECT_FALSE(seal->reveal_text("sealed:nonsense"));
}

TEST(Seal, tampered_secret_is_rejected) {
  const auto seal = Seal::open("").value();
  const std::string sealed = seal->close(secret).value();
  for (std::size_t at = 0; at < sealed.size(); ++at) {
    std::string changed = sealed;
    changed[at] = static_cast<char>(changed[at] ^ 1);
    EXPECT_FALSE(seal->reveal(changed)) << at;
    EXPECT_FALSE(seal->reveal(sealed.substr(0, at))) << at;
  }
}

TEST(Seal, different_secrets_share_no_nonce) {
  const auto seal = Seal::open("").value();
  EXPECT_EQ(seal->close("a").value(), seal->close("a").value());
  EXPECT_NE(seal->close("a").value().substr(0, 12), seal->close("b").value().substr(0, 12));
}

TEST(Seal, key_files_are_owner_only) {
  std::string directory = (std::filesystem::temp_directory_path() / "seal-XXXXXX").string();
  ASSERT_NE(::mkdtemp(directory.data()), nullptr);
  const std::string path = directory + "/seal.key";
  const auto seal = Seal::open(path).value();
  EXPECT_FALSE(path_exists(path)) << "a server without access control needs none";
  const std::string sealed = seal->close(secret).value();
  EXPECT_EQ(Seal::open(path).value()->reveal(sealed), secret);
  EXPECT_EQ(std::filesystem::status(path).permissions(),
            std::filesystem::perms::owner_read | std::filesystem::perms::owner_write);
  ASSERT_TRUE(write_file_atomically(path, "mistyped\n"));
  const auto damaged = Seal::open(path);
  ASSERT_FALSE(damaged);
  EXPECT_EQ(damaged.error().message.find("mistyped"), std::string::npos);
  std::filesystem::remove_all(directory);
}

}  // namespace
}  // namespace conclave
