#include "api/cloud/object_store/destination.h"

#include <gtest/gtest.h>

namespace conclave::api {
namespace {

S3Destination s3_of(std::string_view text) {
  return std::get<S3Destination>(parse_destination(text).value());
}

TEST(Destination, directories) {
  for (const char* text : {"/var/a b", "/var/a b//", "file:///var/a%20b/", "FILE:///var/a b"}) {
    EXPECT_EQ(std::get<DirectoryDestination>(parse_destination(text).value()).path, "/var/a b");
  }
}

TEST(Destination, prefix_is_literal_and_parameters_are_decoded) {
  const S3Destination s3 = s3_of(
      "s3://b/a b+%20/ü/?endpoint=http%3A%2F%2F127.0.0.1:9000/&region=r-1&ca_file=/a+b%26&"
      "path_style=false");
  EXPECT_EQ(s3.bucket, "b");
  EXPECT_EQ(s3.prefix, "a b+%20/ü/");
  EXPECT_EQ(s3.endpoint, "http://127.0.0.1:9000");
  EXPECT_EQ(s3.region, "r-1");
  EXPECT_EQ(s3.ca_file, "/a+b&");
  EXPECT_EQ(s3.path_style, false);
  EXPECT_EQ(s3_of("s3://b/").prefix, "");
}

TEST(Destination, url_of_the_bucket) {
  const std::pair<const char*, const char*> cases[] = {
      {"s3://b/p", "https://b.s3.eu-west-1.amazonaws.com"},
      {"s3://b.c", "https://s3.eu-west-1.amazonaws.com/b.c"},
      {"s3://b?path_style=true", "https://s3.eu-west-1.amazonaws.com/b"},
      {"s3://b?endpoint=https://s3.example:9000/gate/", "https://s3.example:9000/gate/b"},
      {"s3://b?endpoint=https://s3.example&path_style=false", "https://b.s3.example"},
  };
  for (const auto& [text, url] : cases) EXPECT_EQ(bucket_url(s3_of(text), "eu-west-1"), url);
  EXPECT_EQ(bucket_url(s3_of("s3://b"), "cn-north-1"), "https://b.s3.cn-north-1.amazonaws.com.cn");
}

TEST(Destination, refusals_name_the_cause_and_no_secret) {
  const std::pair<const char*, const char*> cases[] = {
      {"", "absolute path"},
      {"backups", "absolute path"},
      {"~/backups", "absolute path"},
      {"/", "root directory"},
      {"/backups\n", "line break"},
      {"/backups ", "space"},
      {"file://backups", "three slashes"},
      {"https://id:HUSH@host/b", "?endpoint=URL"},
      {"s3://", "no bucket"},
      {"s3://host:9000/b", "not a host"},
      {"s3://id:HUSH@b", "credentials"},
      {"s3://id:HUSH/HUSH@b", "credentials"},
      {"s3://b?endpoint=http://id:HUSH@host", "credentials"},
      {"s3://b?secret_access_key=HUSH", "credentials"},
      {"s3://b?HUSH", "NAME=VALUE"},
      {"s3://b?regoin=HUSH", "unknown parameter \"regoin\""},
      {"s3://b?region=a&region=b", "twice"},
      {"s3://b?region=a/b", "a region consists"},
      {"s3://b?endpoint=host:9000", "https://"},
      {"s3://b?endpoint=http://host?region=r", "'&' separates"},
      {"s3://b/p&endpoint=http:host", "after '?'"},
      {"s3://b/a/../c", "\"..\""},
      {"s3://b?path_style=maybe", "true or false"},
      {"s3://b?ca_file=ca.pem", "absolute"},
  };
  for (const auto& [text, cause] : cases) {
    const auto parsed = parse_destination(text);
    ASSERT_FALSE(parsed) << text;
    EXPECT_TRUE(parsed.error().message.contains(cause)) << text << ": " << parsed.error().message;
    EXPECT_FALSE(parsed.error().message.contains("HUSH")) << parsed.error().message;
  }
}

TEST(Destination, names_of_objects) {
  for (const char* name : {"a", "a/b.c", "..a/ü +", ".hidden"}) EXPECT_TRUE(is_object_name(name));
  for (const char* name :
       {"", "/a", "a/", "a//b", "..", "a/../b", "./a", "a\nb", ".conclave-tmp-1"}) {
    EXPECT_FALSE(is_object_name(name)) << name;
  }
}

}  // namespace
}  // namespace conclave::api
