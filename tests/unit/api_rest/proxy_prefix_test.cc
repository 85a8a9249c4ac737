#include "api/rest/proxy_prefix.h"

#include <gtest/gtest.h>

namespace conclave::api {
namespace {

TEST(ProxyPrefix, is_a_plain_path_or_nothing) {
  const std::pair<const char*, const char*> cases[] = {
      {"/a/b", "/a/b"}, {"/a/", "/a"}, {"/", ""},      {"//host", ""},
      {"/\\host", ""},  {"a", ""},     {"/a?b=c", ""}, {"https://host", ""},
  };
  for (const auto& [given, prefix] : cases) {
    Request request;
    request.headers = {{"x-forwarded-prefix", given}};
    EXPECT_EQ(proxy_prefix(request), prefix) << given;
  }
}

}  // namespace
}  // namespace conclave::api
