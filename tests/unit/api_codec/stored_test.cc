// JSON written from stored bytes equals JSON written from the struct.
#include "api/codec/stored.h"

#include <gtest/gtest.h>

#include "api/model/catalog.h"
#include "api/model/coordinate.h"

namespace conclave::api {
namespace {

template <class T>
void expect_same(const T& value) {
  const std::string bytes = encode_record(value);
  std::string json;
  write_stored_json<T>(json, bytes);
  EXPECT_EQ(json, to_json(*decode_record<T>(bytes)));
}

TEST(StoredJson, empty_records_have_every_field) {
  expect_same(Node{});
  expect_same(NodeService{.weights = {.passing = 0, .warning = 0}});
  expect_same(HealthCheck{});
  expect_same(HealthCheckDefinition{});
  expect_same(Coordinate{});
}

TEST(StoredJson, full_records_are_written_as_their_structs) {
  expect_same(Node{.id = "id",
                   .node = "n<1>",
                   .address = "10.0.0.1",
                   .datacenter = "dc1",
                   .tagged_addresses = {{"lan", "10.0.0.1"}, {"wan", ""}},
                   .meta = {{"", "empty key"}, {"rack", "\"r1\"\n"}},
                   .create_index = 7,
                   .modify_index = ~std::uint64_t{0}});
  expect_same(NodeService{.kind = "typical",
                          .id = "web-1",
                          .service = "web",
                          .tags = {"a", "", "c"},
                          .address = "::1",
                          .tagged_addresses = {{"lan", {"10.0.0.1", 80}}, {"none", {}}},
                          .meta = {{"a", "b"}},
                          .port = -1,
                          .socket_path = "/s",
                          .weights = {.passing = 3, .warning = 0},
                          .enable_tag_override = true,
                          .create_index = 1,
                          .modify_index = 2,
                          .locality = Locality{}});
  HealthCheck check{.node = "n", .check_id = "c", .status = "critical", .output = "\xff"};
  check.service_tags = {"x"};
  check.definition.header = {{"A", {"1", "2"}}, {"B", {}}};
  check.definition.tls_skip_verify = true;
  expect_same(check);
  expect_same(Coordinate{.vec = {0.5, 0, -1}, .error = 1.5});
}

TEST(StoredJson, one_string_field_is_read_without_decoding_the_others) {
  const std::string bytes = encode_record(HealthCheck{.node = "n", .status = "passing"});
  EXPECT_EQ(stored_text<&HealthCheck::node>(bytes), "n");
  EXPECT_EQ(stored_text<&HealthCheck::check_id>(bytes), "");
  EXPECT_EQ(stored_text<&HealthCheck::status>(bytes), "passing");
  EXPECT_EQ(stored_text<&HealthCheck::timeout>(bytes), "");
  std::string tags;
  visit_stored_texts<&HealthCheck::service_tags>(
      encode_record(HealthCheck{.service_name = "s", .service_tags = {"a", "b"}, .type = "t"}),
      [&](std::string_view tag) { tags += tag; });
  EXPECT_EQ(tags, "ab");
}

}  // namespace
}  // namespace conclave::api
