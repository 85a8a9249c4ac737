/// Protobuf and its JSON mapping, with etcd's messages as examples.

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/etcd/kv.h"
#include "api/etcd/watch.h"
#include "api/grpc/json.h"
#include "api/grpc/protobuf.h"
#include "base/core/text.h"

namespace conclave::api::etcd {
namespace {

template <class Message>
Result<Message> from_hex(std::string_view hex) {
  return decode_protobuf<Message>(decode_hex(hex).value());
}

TxnRequest nested(int levels) {
  if (levels == 0) return {.success = {{.request_put = PutRequest{.key = "k"}}}};
  TxnRequest txn;
  txn.success.emplace_back().request_txn.push_back(nested(levels - 1));
  return txn;
}

TEST(Protobuf, leaves_out_zeros_but_no_message_that_is_set) {
  EXPECT_EQ(encode_protobuf(PutRequest{}), "");
  EXPECT_EQ(encode_hex(encode_protobuf(PutRequest{"k", "", -1, true})),
            "0a016b18ffffffffffffffffff012001");
  EXPECT_EQ(encode_hex(encode_protobuf(Compare{.range_end = "z"})), "8204017a");
  EXPECT_EQ(encode_hex(encode_protobuf(WatchRequest{.progress_request = EmptyMessage{}})), "1a00");
}

TEST(Protobuf, reads_what_other_encoders_may_write) {
  const char* const spellings[] = {
      "0a016b1805",
      "18050a016b",                                        // Another order.
      "0a01780a016b18011805",                              // The last one counts.
      "0a016b120018052000",                                // Zeros.
      "0a81006b18858000",                                  // Padded numbers.
      "78017a01000a016b7d0000000079ffffffffffffffff1805",  // Unknown fields of each type.
  };
  for (const char* hex : spellings)
    EXPECT_EQ(from_hex<PutRequest>(hex).value(), (PutRequest{"k", "", 5})) << hex;
  for (const char* hex : {"2a020100", "28012800", "2a01012800"}) {
    EXPECT_EQ(from_hex<WatchCreateRequest>(hex).value().filters,
              (std::vector{WatchFilter::no_delete, WatchFilter::no_put}));
  }
  // A message that is repeated is merged.
  EXPECT_EQ(from_hex<RequestOp>("12030a016b12021805").value().request_put,
            (PutRequest{"k", "", 5}));
  EXPECT_EQ(from_hex<RequestOp>("22002200").value().request_txn.size(), 1U);
}

TEST(Protobuf, refuses_broken_input) {
  for (const char* hex : {"0a", "0a026b", "0affffffff0f", "18", "1880", "0801", "1a00", "0001",
                          "7b", "7f", "7d00", "18ffffffffffffffffffff01"}) {
    EXPECT_FALSE(from_hex<PutRequest>(hex).has_value()) << hex;
  }
  EXPECT_FALSE(from_hex<WatchCreateRequest>("2a0180").has_value());
  const std::string whole = encode_protobuf(nested(2));
  for (std::size_t size = 1; size < whole.size(); ++size)
    EXPECT_FALSE(decode_protobuf<TxnRequest>(whole.substr(0, size)).has_value()) << size;
}

TEST(ProtoJson, writes_as_the_gateway_of_etcd_does) {
  const WatchResponse response{
      .header = {.cluster_id = std::numeric_limits<std::uint64_t>::max()},
      .watch_id = -1,
      .canceled = true,
      .cancel_reason = "\"why\"",
      .events = {{.kv = {.key = "\xff"}}, {.type = EventType::erase, .prev_kv = KeyValue{}}}};
  EXPECT_EQ(encode_proto_json(response),
            R"({"header":{"cluster_id":"18446744073709551615"},"watch_id":"-1","canceled":true,)"
            R"("cancel_reason":"\"why\"","events":[{"kv":{"key":"/w=="}},)"
            R"({"type":"DELETE","kv":{},"prev_kv":{}}]})");
}

TEST(ProtoJson, reads_every_spelling_of_the_mapping) {
  const RangeRequest expected{
      .range_end = "\xfb\xff", .limit = -5, .sort_order = SortOrder::descend};
  for (const char* json :
       {R"({"range_end":"+/8=","limit":"-5","sort_order":"DESCEND"})",
        R"({"rangeEnd":"-_8","limit":-5,"sortOrder":2,"key":null,"x":[{}]})",
        R"({"range_end":"+/\r\n8=\n","limit":-5.0,"sort_order":2.0,"sort_target":"NEW"})",
        R"({"range_end":"+/8","limit":1,"limit":"-0.5e1","sort_order":2})"}) {
    EXPECT_EQ(decode_proto_json<RangeRequest>(json).value(), expected) << json;
  }
}

TEST(ProtoJson, skips_unknown_names_in_a_list_of_enums) {
  EXPECT_EQ(decode_proto_json<WatchCreateRequest>(R"({"filters":["NEW","NODELETE"]})")->filters,
            std::vector{WatchFilter::no_delete});
}

TEST(ProtoJson, refuses_values_of_another_type) {
  for (const char* json :
       {"", "[]", "{", R"({"key":1})", R"({"key":"!"})", R"({"key":"a"})", R"({"limit":"x"})",
        R"({"limit":1.5})", R"({"limit":"9223372036854775808"})", R"({"keys_only":"true"})",
        R"({"limit":"1.5"})", R"({"limit":""})", R"({"limit":"1e"})", R"({"limit":1e300})",
        R"({"limit":9007199254740993.0})", R"({"sort_order":true})",
        R"({"sort_order":4294967297})"}) {
    EXPECT_FALSE(decode_proto_json<RangeRequest>(json).has_value()) << json;
  }
  for (const char* json : {R"({"success":{}})", R"({"success":[1]})", R"({"compare":[null]})"})
    EXPECT_FALSE(decode_proto_json<TxnRequest>(json).has_value()) << json;
}

TEST(ProtoJson, finds_the_end_of_an_object_in_a_stream) {
  const std::pair<std::string_view, std::size_t> cases[] = {
      {"{}{}", 2}, {R"({"a":{}} {})", 8}, {R"({"}\"":1}x)", 9}, {"{{}", 0}, {"1 {}", 4}, {" ", 0}};
  for (const auto& [text, length] : cases)
    EXPECT_EQ(proto_json::ObjectScanner().length(text).value_or(0), length) << text;
}

void expect_decodable(const TxnRequest& txn, bool is_expected) {
  const auto binary = decode_protobuf<TxnRequest>(encode_protobuf(txn));
  const auto text = decode_proto_json<TxnRequest>(encode_proto_json(txn));
  EXPECT_EQ(binary.has_value(), is_expected);
  EXPECT_EQ(text.has_value(), is_expected);
  EXPECT_TRUE(!binary || *binary == txn);
  EXPECT_TRUE(!text || *text == txn);
}

TEST(DecodeLimits, allow_64_levels_of_transactions_in_both_encodings) {
  expect_decodable(nested(63), true);
  expect_decodable(nested(64), false);
}

TEST(DecodeLimits, count_the_elements_of_all_lists_together) {
  TxnRequest txn;
  txn.compare.resize(DecodeLimits().elements - 1);
  txn.failure.resize(1);
  expect_decodable(txn, true);
  txn.success.resize(1);
  expect_decodable(txn, false);
  EXPECT_FALSE(decode_protobuf<WatchCreateRequest>("\x2a\x03\x01\x01\x01", {.elements = 2}));
}

}  // namespace
}  // namespace conclave::api::etcd
