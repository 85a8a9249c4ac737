#include "api/cloud/object_store/envelope.h"

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <boost/algorithm/string/replace.hpp>
#include <cstdlib>
#include <filesystem>

#include "base/core/hash.h"
#include "base/core/text.h"
#include "base/run/file.h"

namespace conclave::api {
namespace {

/// Keys come from the openssl command, as those of users do.
class EnvelopeTest : public testing::Test {
 protected:
  EnvelopeTest() {
    std::string name = testing::TempDir() + "conclave-envelope-XXXXXX";
    directory_ = ::mkdtemp(name.data());
  }
  ~EnvelopeTest() override { std::filesystem::remove_all(directory_); }

  /// Returns the file `out` that the command writes.
  std::string openssl(const std::string& arguments, const std::string& out = "out") const {
    const std::string command =
        fmt::format("cd '{}' && openssl {} -out {} 2>errors", directory_, arguments, out);
    // NOLINTNEXTLINE(cert-env33-c,concurrency-mt-unsafe)
    EXPECT_EQ(std::system(command.c_str()), 0) << read_file(directory_ + "/errors").value_or("");
    return read_file(directory_ + "/" + out).value_or("");
  }

  void create_key(const std::string& algorithm = "EC -pkeyopt ec_paramgen_curve:P-256") {
    private_ = openssl("genpkey -algorithm " + algorithm, "key.pem");
    public_ = openssl("pkey -in key.pem -pubout");
  }

  static std::string refusal(const Result<std::string>& result) {
    return result ? "accepted" : result.error().message;
  }

  std::string directory_;
  std::string private_;
  std::string public_;
};

TEST_F(EnvelopeTest, openssl_and_we_decrypt_for_each_kind_of_key) {
  const std::string plain("line\r\nline\n\0\xff", 13);
  for (const std::string algorithm :
       {"RSA -pkeyopt rsa_keygen_bits:2048", "EC -pkeyopt ec_paramgen_curve:P-256",
        "EC -pkeyopt ec_paramgen_curve:P-521"}) {
    create_key(algorithm);
    const std::string fingerprint =
        encode_hex(sha256(openssl("pkey -in key.pem -pubout -outform DER")));
    EXPECT_EQ(recipient_fingerprint(public_), fingerprint);
    EXPECT_EQ(private_key_fingerprint(private_), fingerprint);
    const auto sealed = encrypt_for(public_, plain);
    ASSERT_TRUE(sealed) << sealed.error().message;
    EXPECT_EQ(decrypt_with(private_, *sealed), plain);
    EXPECT_EQ(decrypt_with(private_, encrypt_for(public_, {}).value()), "");
    ASSERT_TRUE(write_file_atomically(directory_ + "/sealed", *sealed));
    EXPECT_EQ(openssl("cms -decrypt -inform DER -binary -inkey key.pem -in sealed"), plain);
    const std::string described = openssl("cms -cmsout -print -inform DER -in sealed");
    EXPECT_TRUE(described.contains("aes-256-gcm"));
    EXPECT_TRUE(described.contains(algorithm.starts_with("RSA") ? "rsaesOaep" : "sha256kdf"));
  }
}

TEST_F(EnvelopeTest, other_key_and_damage_are_told_apart) {
  for (const char* algorithm :
       {"RSA -pkeyopt rsa_keygen_bits:2048", "EC -pkeyopt ec_paramgen_curve:P-256"}) {
    create_key(algorithm);
    const std::string sealed = encrypt_for(public_, std::string(100, 'x')).value();
    for (const std::size_t from_end : {1u, 50u}) {
      std::string damaged = sealed;
      damaged[damaged.size() - from_end] ^= 1;
      EXPECT_EQ(decrypt_with(private_, damaged).error().code, ErrorCode::corrupt);
    }
    for (const std::string& damaged : {sealed.substr(0, sealed.size() - 1), sealed + "x", {}}) {
      EXPECT_EQ(decrypt_with(private_, damaged).error().code, ErrorCode::corrupt);
    }
    create_key();
    EXPECT_EQ(decrypt_with(private_, sealed).error().code, ErrorCode::denied);
  }
}

TEST_F(EnvelopeTest, all_forms_of_a_key_are_the_same_recipient) {
  create_key();
  const std::string fingerprint = private_key_fingerprint(private_).value();
  for (const std::string& form : {openssl("req -new -x509 -key key.pem -subj /CN=backups"),
                                  openssl("ec -in key.pem -pubout -conv_form compressed"),
                                  openssl("ec -in key.pem -pubout -param_enc explicit"),
                                  "\xef\xbb\xbf" + boost::replace_all_copy(public_, "\n", "\r\n"),
                                  "\n  " + boost::replace_all_copy(public_, "\n", "\n  "),
                                  std::string(trim_spaces(public_))}) {
    EXPECT_EQ(recipient_fingerprint(form), fingerprint) << form;
    EXPECT_EQ(decrypt_with(private_, encrypt_for(form, "x").value()), "x") << form;
  }
  EXPECT_EQ(
      private_key_fingerprint(openssl("ecparam -name prime256v1") + openssl("ec -in key.pem")),
      fingerprint);
}

TEST_F(EnvelopeTest, envelope_of_openssl_is_accepted_only_if_authenticated) {
  create_key();
  openssl("req -new -x509 -key key.pem -subj /CN=backups", "cert.pem");
  const std::string encrypt = "cms -encrypt -binary -outform DER -in key.pem -recip cert.pem ";
  EXPECT_EQ(decrypt_with(private_, openssl(encrypt + "-aes-256-gcm")), private_);
  EXPECT_FALSE(decrypt_with(private_, openssl(encrypt + "-aes-256-cbc")));
}

TEST_F(EnvelopeTest, refusals_say_what_to_do) {
  create_key();
  const auto says = [](const Result<std::string>& result, std::string_view what) {
    EXPECT_TRUE(refusal(result).contains(what)) << refusal(result);
  };
  says(recipient_fingerprint(private_), "-pubout");
  says(recipient_fingerprint(public_ + private_), "-pubout");
  says(recipient_fingerprint(public_ + public_), "several");
  says(recipient_fingerprint(public_.substr(0, 100)), "cut off");
  says(recipient_fingerprint(""), "is empty");
  says(recipient_fingerprint("ssh-ed25519 AAAA"), "SSH");
  says(recipient_fingerprint(openssl("pkey -in key.pem -pubout -outform DER")), "DER");
  says(private_key_fingerprint(public_), "not a private key");
  says(private_key_fingerprint(openssl("pkey -in key.pem -aes256 -passout pass:abcd")),
       "passphrase");
  says(private_key_fingerprint(openssl("ec -in key.pem -aes256 -passout pass:abcd")), "passphrase");
  create_key("RSA -pkeyopt rsa_keygen_bits:1024");
  says(encrypt_for(public_, "x"), "at least 2048");
  create_key("ED25519");
  says(recipient_fingerprint(public_), "ED25519");
}

}  // namespace
}  // namespace conclave::api
