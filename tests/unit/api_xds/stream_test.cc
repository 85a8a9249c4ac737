#include "api/xds/stream.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "api/grpc/protobuf.h"

namespace conclave::api::xds::stream_test {
namespace {

using enum ResourceType;
using Names = std::vector<std::string>;

struct Named {
  std::string name;
  static constexpr auto fields() { return FieldTable{field(1, "name", &Named::name)}; }
};

struct Packed {
  Named value;
  static constexpr auto fields() { return FieldTable{field(2, "value", &Packed::value)}; }
};

struct Decoded {
  std::string version;
  std::vector<Packed> resources;
  static constexpr auto fields() {
    return FieldTable{field(1, "version_info", &Decoded::version),
                      field(2, "resources", &Decoded::resources)};
  }
};

class Streams : public testing::Test, public Catalog {
 protected:
  const Assignment* assignment(const std::string& name) override {
    const auto found = known_.find(name);
    return found == known_.end() ? nullptr : &found->second;
  }
  ServiceNames services() override { return services_; }

  void set(const std::string& name, std::uint16_t endpoints) {
    std::vector<EndpointGroup> groups(endpoints == 0 ? 0 : 1);
    for (std::uint16_t port = 1; port <= endpoints; ++port)
      groups.front().endpoints.push_back({"10.0.0.1", port, 1});
    known_[name] = make_assignment(name, groups);
  }
  void list(Names names) {
    std::ranges::sort(names);
    services_ = std::make_shared<const Names>(std::move(names));
  }
  static DiscoveryRequest request(ResourceType type, Names names, std::string version = "") {
    return {.version = std::move(version),
            .names = std::move(names),
            .type_url = std::string(type_urls.at(std::to_underlying(type)))};
  }
  void ask(ResourceType type, Names names, std::string version = "") {
    EXPECT_TRUE(stream_->take(request(type, std::move(names), std::move(version))));
  }
  /// All responses that are due, as `type(name name)`.
  std::string due() {
    std::string text;
    while (const std::optional<Update> update = stream_->next(*this).value()) {
      last_ = update->message;
      const Decoded decoded = decode_protobuf<Decoded>(last_).value();
      version_ = decoded.version;
      text += std::string(type_names.at(std::to_underlying(update->type))) + "(";
      for (const Packed& one : decoded.resources)
        text += (text.ends_with('(') ? "" : " ") + one.value.name;
      text += ")";
    }
    return text;
  }
  void reconnect(bool is_java = false) { stream_ = std::make_unique<Stream>(is_java); }

  std::unique_ptr<Stream> stream_ = std::make_unique<Stream>(false);
  std::map<std::string, Assignment> known_;
  ServiceNames services_;
  std::string last_;
  std::string version_;
};

TEST_F(Streams, clusters_and_listeners_are_sent_whole_and_assignments_when_they_change) {
  set("a", 1), set("b", 0);
  for (const ResourceType type : {listener, cluster, ResourceType::assignment}) ask(type, {"a"});
  EXPECT_EQ(due(), "cluster(a)endpoint(a)listener(a)");
  for (const ResourceType type : {listener, cluster, ResourceType::assignment})
    ask(type, {"b", "a", "b"});
  EXPECT_EQ(due(), "cluster(a b)endpoint(b)listener(a b)");
  set("a", 2), set("a", 3);
  EXPECT_EQ(due(), "endpoint(a)");
}

TEST_F(Streams, an_ack_or_a_nack_gets_no_response_but_a_new_stream_does) {
  set("a", 1);
  ask(cluster, {"a"});
  EXPECT_EQ(due(), "cluster(a)");
  DiscoveryRequest nack = request(cluster, {"a"});
  nack.error.emplace();
  EXPECT_EQ(stream_->take(nack).value().rejected, cluster);
  ask(cluster, {"a"}, "older");
  EXPECT_TRUE(stream_->is_rejecting());
  const std::string version = version_;
  ask(cluster, {"a"}, version);
  EXPECT_FALSE(stream_->is_rejecting());
  EXPECT_EQ(due(), "");
  reconnect();
  ask(cluster, {"a"}, version);
  EXPECT_EQ(due(), "cluster(a)");
  EXPECT_EQ(version_, version);
}

TEST_F(Streams, nothing_is_sent_about_what_is_not_known) {
  set("a", 1);
  for (const ResourceType type : {listener, cluster, ResourceType::assignment})
    ask(type, {"a", "b"});
  EXPECT_EQ(due(), "endpoint(a)");
  set("b", 1);
  EXPECT_EQ(due(), "cluster(a b)endpoint(a b)listener(a b)");
  known_.clear();
  EXPECT_EQ(due(), "");
}

TEST_F(Streams, a_wildcard_has_a_cluster_for_each_service_and_no_listener) {
  ask(cluster, {}), ask(listener, {});
  EXPECT_EQ(due(), "");
  list({"a", "*", std::string(name_bytes_max + 1, 'n')});
  EXPECT_EQ(due(), "cluster(a)listener()");
  set("v2.a", 1);
  ask(cluster, {"*", "v2.a"});
  EXPECT_EQ(due(), "cluster(a v2.a)");
  EXPECT_EQ(stream_->names(), std::set<std::string>{"v2.a"});
}

TEST_F(Streams, an_empty_list_is_no_wildcard_after_a_name) {
  set("a", 1), list({"a", "b"});
  ask(cluster, {"a"});
  EXPECT_EQ(due(), "cluster(a)");
  ask(cluster, {});
  EXPECT_FALSE(stream_->has_wildcard());
  EXPECT_EQ(due(), "");
  ask(cluster, {"a"});
  EXPECT_EQ(due(), "cluster(a)");
}

TEST_F(Streams, an_assignment_is_repeated_after_its_cluster_returns) {
  set("a", 1), set("b", 1), list({"a"});
  ask(cluster, {}), ask(ResourceType::assignment, {"a", "b"});
  EXPECT_EQ(due(), "cluster(a)endpoint(a b)");
  list({"a", "b"});
  EXPECT_EQ(due(), "cluster(a b)endpoint(b)");
}

TEST_F(Streams, only_java_gets_a_route_that_matches_nothing) {
  set("a", 0);
  ask(listener, {"a"});
  EXPECT_EQ(due(), "listener(a)");
  EXPECT_FALSE(last_.contains("no-healthy-instance"));
  reconnect(true);
  ask(listener, {"a"});
  EXPECT_EQ(due(), "listener(a)");
  EXPECT_TRUE(last_.contains("no-healthy-instance"));
  set("a", 1);
  EXPECT_EQ(due(), "listener(a)");
  EXPECT_FALSE(last_.contains("no-healthy-instance"));
  set("a", 2);
  EXPECT_EQ(due(), "");
}

TEST_F(Streams, large_assignments_go_into_separate_responses) {
  set("a", 6'000), set("b", 6'000);
  ask(ResourceType::assignment, {"a", "b"});
  EXPECT_EQ(due(), "endpoint(a)endpoint(b)");
}

TEST_F(Streams, a_wildcard_beyond_its_limit_ends_only_a_stream_without_clusters) {
  Names many;
  for (std::size_t n = 0; n <= wildcard_services_max; ++n) many.push_back(std::to_string(n));
  list(many), set("1", 1);
  ask(cluster, {});
  EXPECT_EQ(stream_->next(*this).error().code, GrpcCode::resource_exhausted);
  reconnect();
  ask(cluster, {}, "from an earlier stream"), ask(ResourceType::assignment, {"1"});
  EXPECT_EQ(due(), "endpoint(1)");
  EXPECT_TRUE(stream_->is_over_limit());
  list({"2"});
  EXPECT_EQ(due(), "cluster(2)");
}

TEST_F(Streams, a_bad_request_is_an_error_and_another_type_is_ignored) {
  EXPECT_EQ(stream_->take({}).error().code, GrpcCode::invalid_argument);
  EXPECT_EQ(stream_->take(request(cluster, Names(names_max + 1))).error().code,
            GrpcCode::resource_exhausted);
  EXPECT_EQ(stream_->take(request(cluster, {std::string(256, 'n')})).error().code,
            GrpcCode::invalid_argument);
  EXPECT_FALSE(stream_->take({.names = {"a"}, .type_url = "Secret"}).value().changes_names);
  EXPECT_EQ(due(), "");
}

TEST(Clients, the_node_gives_token_zone_and_library) {
  ClientNode node{.metadata = {{{"other", {"x"}}, {"x-consul-token", {"secret"}}}},
                  .locality = {"EU-1a"},
                  .user_agent = "gRPC Java"};
  const Client client = client_of(node).value();
  EXPECT_EQ(client.token, "secret");
  EXPECT_EQ(client.zone, "eu-1a");
  EXPECT_TRUE(client.is_java);
  node.locality.zone.resize(name_bytes_max + 1);
  EXPECT_FALSE(client_of(node));
}

}  // namespace
}  // namespace conclave::api::xds::stream_test
