#pragma once

/// The client's side of one gRPC connection on nghttp2, without its socket, and as much of protobuf
/// as the load generator needs to write and read messages by hand.

#include <nghttp2/nghttp2.h>

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace conclave::bench {

/// A protobuf field that holds a string or a message.
std::string bytes_field(std::uint64_t field, std::string_view bytes);
std::string number_field(std::uint64_t field, std::uint64_t number);

struct WireField {
  std::size_t count = 0;  ///< How often the field occurs.
  std::uint64_t number = 0;
  std::string_view bytes = {};
};

/// The last field of that number at the message's top level.
WireField field_in(std::string_view message, std::uint64_t wanted);

/// Makes one call at a time.
class GrpcClient {
 public:
  /// `on_message` gets each message of a response, during consume().
  explicit GrpcClient(std::function<void(std::string_view)> on_message);
  ~GrpcClient();
  GrpcClient(const GrpcClient&) = delete;
  GrpcClient& operator=(const GrpcClient&) = delete;

  /// `path` must outlive the call. With `is_stream`, the client keeps its side of the call open.
  void call(const char* path, std::string_view message, bool is_stream, std::string& out);
  /// Returns true if these bytes end the call.
  bool consume(std::string_view bytes, std::string& out);
  void fail(std::string_view reason);
  /// The first failure, or "".
  const std::string& failure() const { return failure_; }

 private:
  void flush(std::string& out);
  static ssize_t read_body(nghttp2_session*, std::int32_t, std::uint8_t* to, std::size_t room,
                           std::uint32_t* flags, nghttp2_data_source*, void* user);
  static int on_data(nghttp2_session*, std::uint8_t, std::int32_t, const std::uint8_t* bytes,
                     std::size_t size, void* user);
  static int on_header(nghttp2_session*, const nghttp2_frame*, const std::uint8_t* name,
                       std::size_t name_size, const std::uint8_t* value, std::size_t value_size,
                       std::uint8_t, void* user);
  static int on_close(nghttp2_session*, std::int32_t, std::uint32_t code, void* user);

  const std::function<void(std::string_view)> on_message_;
  nghttp2_session* session_ = nullptr;
  const char* path_ = "";
  std::string body_;
  std::size_t sent_ = 0;
  std::string input_;
  std::string status_;
  std::string status_message_;
  std::string failure_;
  bool is_stream_ = false;
  bool has_ended_ = false;
};

}  // namespace conclave::bench
