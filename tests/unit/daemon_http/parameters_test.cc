// Tests how the requester is derived from a request.
#include "daemon/ports/http/parameters.h"

#include <gtest/gtest.h>

#include "api/rpc/forwarded.h"

namespace conclave::daemon {
namespace {

TEST(RequesterOf, names_the_node_of_the_forwarding_agent) {
  ServerSettings settings;
  settings.node_name = "server-1";
  api::Request request;
  request.client_address = "10.0.0.7";
  const Requester own = requester_of(request, settings);
  EXPECT_EQ(own.node, "server-1");
  EXPECT_EQ(own.node_id, "");
  EXPECT_EQ(own.address, "10.0.0.7");
  request.headers = {{std::string(api::asked_node_header), "web-3"},
                     {std::string(api::asked_node_id_header), "id-3"}};
  const Requester passed_on = requester_of(request, settings);
  EXPECT_EQ(passed_on.node, "web-3");
  EXPECT_EQ(passed_on.node_id, "id-3");
}

TEST(RequesterOf, takes_the_token_from_the_first_place_that_has_one) {
  api::Request request;
  const auto token = [&] { return requester_of(request, ServerSettings{}).token; };
  EXPECT_EQ(token(), "");
  request.headers = {{"authorization", "Basic dTpw"}};
  EXPECT_EQ(token(), "");
  request.headers = {{"authorization", "Bearer  third"}};
  EXPECT_EQ(token(), "third");
  request.headers.push_back({"x-consul-token", "second"});
  EXPECT_EQ(token(), "second");
  request.query = {{"token", "first"}};
  EXPECT_EQ(token(), "first");
}

}  // namespace
}  // namespace conclave::daemon
