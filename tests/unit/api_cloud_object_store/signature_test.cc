// The examples of "Signature Calculations for the Authorization Header" in S3's API reference.

#include "api/cloud/aws/signature.h"

#include <gtest/gtest.h>

#include "base/core/hash.h"
#include "base/core/text.h"

namespace conclave::api::aws {
namespace {

std::string signature_of(std::string method, const std::string& target,
                         std::vector<Header> headers = {}, std::string_view body = {}) {
  ClientRequest request;
  request.method = std::move(method);
  request.url = "https://examplebucket.s3.amazonaws.com" + target;
  request.headers = std::move(headers);
  request.headers.push_back({"X-Amz-Content-Sha256", encode_hex(sha256(body))});
  EXPECT_TRUE(sign(request,
                   {"AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY", ""},
                   {"s3", "us-east-1"}, std::chrono::seconds(1'369'353'600)));
  const std::string& authorization = request.headers.back().value;
  return authorization.substr(authorization.rfind('=') + 1);
}

TEST(S3Signature, equals_the_published_ones) {
  EXPECT_EQ(signature_of("GET", "/test.txt", {{"Range", "bytes=0-9"}}),
            "f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41");
  EXPECT_EQ(signature_of("PUT", "/test%24file.text",
                         {{"Date", "Fri, 24 May 2013 00:00:00 GMT"},
                          {"x-amz-storage-class", "REDUCED_REDUNDANCY"}},
                         "Welcome to Amazon S3."),
            "98ad721746da40c64f1a55b78f14c238d841ea1380cd77a1b5971af0ece108bd");
  EXPECT_EQ(signature_of("GET", "/?lifecycle"),
            "fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543");
  for (const char* target : {"/?max-keys=2&prefix=J", "?prefix=%4a&max-keys=2"}) {
    EXPECT_EQ(signature_of("GET", target),
              "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7");
  }
}

}  // namespace
}  // namespace conclave::api::aws
