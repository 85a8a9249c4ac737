/// Tests how the web UI's files are served.

#include <gtest/gtest.h>

#include <iterator>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "api/codec/gzip.h"
#include "api/rest/encodings.h"
#include "api/ui/routes.h"

namespace conclave::api {
namespace {

Task<void> keep(Router* router, Request request, std::optional<Response>* out) {
  *out = co_await router->handle(std::move(request));
}

std::string header_of(const Response& response, std::string_view name) {
  for (const Header& header : response.headers) {
    if (header.name == name) return header.value;
  }
  return "";
}

class Interface : public testing::Test {
 protected:
  Response ask(const std::string& path, std::vector<Header> headers = {}) {
    Router router({.ui_path = "/tools/"});
    add_ui_routes(router, "/tools/", files);
    Request request;
    request.method_text = "GET";
    request.path = request.target = path;
    request.headers = std::move(headers);
    std::optional<Response> response;
    loop.spawn("ask", keep(&router, std::move(request), &response));
    loop.run_ready();
    EXPECT_TRUE(response.has_value());
    return std::move(*response);
  }

  Loop loop{"test"};
  const std::string page = gzip("<!doctype html>");
  const std::string script = gzip("start()");
  std::vector<UiFile> files = {{"assets/main-1.js", "text/javascript", script, 7},
                               {"index.html", "text/html", page, 15}};
};

TEST_F(Interface, is_sent_compressed_if_the_client_accepts_it) {
  const Response response = ask("/tools/", {{"accept-encoding", "gzip, br"}});
  EXPECT_EQ(response.status, 200);
  EXPECT_EQ(response.content_type, "text/html");
  EXPECT_EQ(header_of(response, "Content-Encoding"), "gzip");
  EXPECT_EQ(std::get<std::string>(response.body), page);
}

TEST_F(Interface, is_decompressed_for_other_clients) {
  const Response response = ask("/tools/assets/main-1.js");
  EXPECT_EQ(header_of(response, "Content-Encoding"), "");
  EXPECT_EQ(std::get<std::string>(response.body), "start()");
}

TEST_F(Interface, allows_only_its_own_scripts) {
  const std::string policy = header_of(ask("/tools/"), "Content-Security-Policy");
  EXPECT_NE(policy.find("default-src 'none'; script-src 'self'; style-src 'self';"),
            std::string::npos);
  EXPECT_EQ(policy.find("unsafe"), std::string::npos);
}

TEST_F(Interface, only_files_with_fixed_names_are_revalidated) {
  EXPECT_EQ(header_of(ask("/tools/"), "Cache-Control"), "no-cache");
  EXPECT_EQ(header_of(ask("/tools/assets/main-1.js"), "Cache-Control"),
            "public, max-age=31536000, immutable");
  EXPECT_EQ(ask("/tools/assets/main-0.js").status, 404);
}

TEST_F(Interface, redirects_from_the_root_and_from_consul_urls) {
  EXPECT_EQ(header_of(ask("/"), "Location"), "/tools/");
  const Response moved = ask("/tools/dc1/services/a b");
  EXPECT_EQ(moved.status, 302);
  EXPECT_EQ(header_of(moved, "Location"), "/tools/#/dc1/services/a%20b");
}

TEST_F(Interface, explains_why_it_is_missing) {
  files.clear();
  const Response response = ask("/tools/");
  EXPECT_EQ(response.status, 404);
  EXPECT_NE(std::get<std::string>(response.body).find("npm was missing"), std::string::npos);
}

}  // namespace
}  // namespace conclave::api
