#include "api/http/proxy.h"

#include <gtest/gtest.h>

namespace conclave::api::proxy_test {
namespace {

/// The proxy's host, "direct", or the error.
std::string route(const ProxySettings& settings, std::string_view url) {
  const auto proxy = proxy_for(settings, *parse_url(url));
  if (!proxy) return proxy.error().message;
  return *proxy ? (*proxy)->host : "direct";
}

TEST(Proxy, no_proxy_follows_the_rules_of_go) {
  const ProxySettings settings{
      .http = "plain:3128",
      .https = "http://secure:3128",
      .except = "Example.com, .sub.org,*.star.org,10.0.0.0/8,192.0.2.1,port.net:8443,fd00::1,"};
  const std::pair<std::string_view, std::string_view> cases[] = {
      {"http://other/", "plain"},           {"https://other/", "secure"},
      {"https://example.com/", "direct"},   {"https://a.EXAMPLE.com/", "direct"},
      {"https://anexample.com/", "secure"}, {"https://sub.org/", "secure"},
      {"https://a.sub.org/", "direct"},     {"https://a.star.org/", "direct"},
      {"https://10.1.2.3/", "direct"},      {"https://192.0.2.1/", "direct"},
      {"https://192.0.2.11/", "secure"},    {"https://port.net:8443/", "direct"},
      {"https://port.net/", "secure"},      {"https://[fd00:0::1]/", "direct"},
      {"https://localhost/", "direct"},     {"https://127.0.0.9/", "direct"}};
  for (const auto& [url, expected] : cases) EXPECT_EQ(route(settings, url), expected) << url;
  EXPECT_EQ(route({.https = "secure", .except = "*"}, "https://other/"), "direct");
  EXPECT_EQ(route({}, "https://other/"), "direct");
}

TEST(Proxy, unsupported_scheme_is_refused_without_showing_the_password) {
  const std::string error = route({.https = "socks5://me:secret@host"}, "https://other/");
  EXPECT_TRUE(error.starts_with("HTTPS_PROXY must be"));
  EXPECT_FALSE(error.contains("secret"));
}

}  // namespace
}  // namespace conclave::api::proxy_test
