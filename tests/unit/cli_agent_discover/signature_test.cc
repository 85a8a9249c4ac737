#include "api/cloud/aws/signature.h"

#include <gtest/gtest.h>

namespace conclave::api::aws {
namespace {

/// The case post-x-www-form-urlencoded of AWS's test suite for Signature Version 4.
TEST(AwsSignature, equals_the_published_one) {
  ClientRequest request;
  request.method = "POST";
  request.url = "https://example.amazonaws.com";
  request.headers = {{"Content-Type", "application/x-www-form-urlencoded"}};
  request.body = "Param1=value1";
  ASSERT_TRUE(sign(request, {"AKIDEXAMPLE", "wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY", ""},
                   {"service", "us-east-1"}, std::chrono::seconds(1'440'938'160)));
  EXPECT_EQ(request.headers.back().value,
            "AWS4-HMAC-SHA256 Credential=AKIDEXAMPLE/20150830/us-east-1/service/aws4_request, "
            "SignedHeaders=content-type;host;x-amz-date, "
            "Signature=ff11897932ad3f4e8b18135d722051e5ac45fc38421b1da7b9d196a0fe09473a");
}

}  // namespace
}  // namespace conclave::api::aws
