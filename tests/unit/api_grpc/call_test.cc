/// The framing of requests and responses, on an exchange without a transport.

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "api/codec/gzip.h"
#include "api/etcd/kv.h"
#include "api/grpc/call.h"
#include "tests/unit/api_grpc/frames.h"

namespace conclave::api {
namespace {

struct Called {
  explicit Called(Encoding encoding, bool streams = false)
      : call(exchange, encoding, streams, 100) {}

  /// The key of the next request, "-" if there is none yet, or the name of the error's code.
  std::string next() {
    const auto request = call.take<etcd::PutRequest>();
    if (!request) return std::string(name_of(request.error().code));
    return *request ? (*request)->key : "-";
  }
  std::string trailers() const {
    std::string text;
    for (const Header& one : exchange->trailers()) text += one.name + "=" + one.value + ";";
    return text;
  }

  Loop loop{"test"};
  const std::shared_ptr<Exchange> exchange = std::make_shared<Exchange>(loop.executor());
  GrpcCall call;
};

std::string put_of(std::string key) { return encode_protobuf(etcd::PutRequest{std::move(key)}); }

TEST(GrpcCall, takes_each_message_when_its_last_byte_has_arrived) {
  Called one(Encoding::protobuf);
  for (const std::string key : {"first", "", "third"}) {
    for (const char byte : grpc_frame(put_of(key))) {
      EXPECT_FALSE(one.call.has_request());
      EXPECT_EQ(one.next(), "-");
      one.exchange->request.body += byte;
    }
    EXPECT_TRUE(one.call.has_request());
    EXPECT_EQ(one.next(), key);
  }
  EXPECT_FALSE(one.call.is_drained());
  one.exchange->is_input_ended = true;
  EXPECT_TRUE(one.call.is_drained());
}

TEST(GrpcCall, gives_each_kind_of_bad_request_its_code) {
  struct Case {
    std::string body;
    std::string result;
    std::string compression = "gzip";
  };
  const std::string largest(98, 'k');
  const std::string zipped = gzip(put_of("key"));
  const Case cases[] = {
      {grpc_frame(put_of(largest)), largest},
      {grpc_frame(put_of(largest + "k")).substr(0, 5), "ResourceExhausted"},
      {grpc_frame(put_of("key")).substr(0, 7), "Internal"},
      {grpc_frame("").substr(0, 3), "Internal"},
      {grpc_frame("\x0a"), "Internal"},
      {grpc_frame(zipped, true), "key"},
      {grpc_frame(zipped, true), "Unimplemented", "snappy"},
      {grpc_frame(zipped.substr(0, zipped.size() - 1), true), "Internal"},
      {grpc_frame("not gzip", true), "Internal"},
      {grpc_frame("", true), "Internal"},
      {grpc_frame(gzip(put_of(std::string(5000, 'k'))), true), "ResourceExhausted"},
  };
  for (const Case& row : cases) {
    Called one(Encoding::protobuf);
    one.exchange->request.body = row.body;
    one.exchange->request.headers.push_back({"grpc-encoding", row.compression});
    one.exchange->is_input_ended = true;
    EXPECT_TRUE(one.call.has_request());
    EXPECT_EQ(one.next(), row.result) << "row " << &row - cases;
  }
}

TEST(GrpcCall, takes_the_objects_of_a_complete_gateway_body) {
  const std::pair<std::string, std::string> cases[] = {
      {"", ",-"},
      {" {\"key\":\"YQ==\"}\n{\"key\":\"Yg==\"}\n", "a,b"},
      {R"({"key":"YQ=="} {"key")", "a,InvalidArgument"},
      {R"({"key":")" + std::string(132, 'A') + R"("})", "ResourceExhausted,-"}};
  for (const auto& [body, results] : cases) {
    Called one(Encoding::json);
    EXPECT_EQ(one.next(), "-");
    one.exchange->request.body = body;
    one.exchange->is_input_ended = true;
    const std::string first = one.next();
    EXPECT_EQ(first + "," + one.next(), results);
  }
}

TEST(GrpcCall, takes_each_object_of_an_open_body_when_its_last_byte_has_arrived) {
  Called one(Encoding::json);
  for (const std::string_view object :
       {R"({"x":{"\"}":"\\"},"key":"YQ=="})", "\n {\"key\":\"YQ==\"}"}) {
    for (const char byte : object) {
      EXPECT_FALSE(one.call.has_request());
      EXPECT_EQ(one.next(), "-");
      one.exchange->request.body += byte;
    }
    EXPECT_TRUE(one.call.has_request());
    EXPECT_EQ(one.next(), "a");
  }
  one.exchange->request.body += "{" + std::string(8 << 20, ' ');
  EXPECT_EQ(one.next(), "ResourceExhausted");
}

TEST(GrpcCall, announces_each_gateway_message_with_its_whole_size) {
  Called one(Encoding::json, true);
  one.call.send(etcd::EmptyMessage{});
  one.call.begin_message(2);
  EXPECT_EQ(one.exchange->take_piece().bytes, "{\"result\":{}}\n");
  const Exchange::Piece beginning = one.exchange->take_piece();
  EXPECT_EQ(beginning.message_bytes, 14U);
  EXPECT_FALSE(beginning.ends_message);
  one.exchange->write("{}");
  one.call.end_message();
  const Exchange::Piece end = one.exchange->take_piece();
  EXPECT_EQ(end.bytes, "{}}\n");
  EXPECT_EQ(end.message_bytes, 0U);
  EXPECT_TRUE(end.ends_message);
}

TEST(GrpcCall, frames_responses_and_escapes_the_status) {
  Called one(Encoding::protobuf, true);
  one.call.send(etcd::PutRequest{"a"});
  one.call.send(etcd::EmptyMessage{});
  one.call.finish({GrpcCode::not_found, "50% \xc3\xa4\n"});
  EXPECT_EQ(one.exchange->status(), 200);
  EXPECT_EQ(one.exchange->unsent(), grpc_frame(put_of("a")) + grpc_frame(""));
  EXPECT_EQ(one.trailers(), "grpc-status=5;grpc-message=50%25 %C3%A4%0A;");
}

TEST(GrpcCall, gives_a_gateway_error_its_status_unless_the_response_has_begun) {
  const std::string error = R"({"error":"no","code":7,"message":"no"})";
  Called refused(Encoding::json, true);
  refused.call.finish({GrpcCode::permission_denied, "no"});
  EXPECT_EQ(refused.exchange->status(), 403);
  EXPECT_EQ(refused.exchange->unsent(), error);
  Called begun(Encoding::json, true);
  begun.call.send(etcd::EmptyMessage{});
  begun.call.finish({GrpcCode::permission_denied, "no"});
  EXPECT_EQ(begun.exchange->status(), 200);
  EXPECT_EQ(begun.exchange->unsent(), "{\"result\":{}}\n{\"error\":" + error + "}\n");
}

TEST(GrpcCall, aborts_a_response_that_ends_inside_a_message) {
  Called one(Encoding::protobuf);
  one.call.begin_message(10);
  one.call.finish({});
  EXPECT_TRUE(one.exchange->is_aborted());
  EXPECT_EQ(one.trailers(), "");
}

TEST(GrpcTimeout, is_endless_if_it_is_malformed_or_too_long) {
  EXPECT_EQ(grpc_timeout("250m"), std::chrono::milliseconds(250));
  EXPECT_EQ(grpc_timeout("2M"), std::chrono::minutes(2));
  for (const char* text : {"", "S", "5", "5s", "-1S", "1.5S", "99999999H"})
    EXPECT_EQ(grpc_timeout(text), Nanos::max()) << text;
}

}  // namespace
}  // namespace conclave::api
