#include "tests/bench/sessions/grpc_client.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/core/assert.h"
#include "base/core/bytes.h"

namespace conclave::bench {

namespace {

constexpr std::uint64_t wire_varint = 0;
constexpr std::uint64_t wire_bytes = 2;
constexpr std::int32_t window_bytes = 1 << 30;
/// Size of the gRPC frame header: compression flag and length.
constexpr std::size_t frame_head_bytes = 5;

nghttp2_nv header(const char* name, const char* value) {
  return {reinterpret_cast<std::uint8_t*>(const_cast<char*>(name)),
          reinterpret_cast<std::uint8_t*>(const_cast<char*>(value)), std::strlen(name),
          std::strlen(value), NGHTTP2_NV_FLAG_NO_COPY_NAME | NGHTTP2_NV_FLAG_NO_COPY_VALUE};
}

GrpcClient& client_of(void* user) { return *static_cast<GrpcClient*>(user); }

}  // namespace

std::string bytes_field(std::uint64_t field, std::string_view bytes) {
  std::string out;
  append_varint(out, field << 3 | wire_bytes);
  append_sized(out, bytes);
  return out;
}

std::string number_field(std::uint64_t field, std::uint64_t number) {
  std::string out;
  append_varint(out, field << 3 | wire_varint);
  append_varint(out, number);
  return out;
}

WireField field_in(std::string_view message, std::uint64_t wanted) {
  WireField found;
  for (ByteReader reader(message); reader.ok() && !reader.at_end();) {
    const std::uint64_t tag = reader.varint();
    const WireField field = (tag & 7) == wire_varint
                                ? WireField{found.count + 1, reader.varint()}
                                : WireField{found.count + 1, 0, reader.sized()};
    if (tag >> 3 == wanted) found = field;
  }
  return found;
}

GrpcClient::GrpcClient(std::function<void(std::string_view)> on_message)
    : on_message_(std::move(on_message)) {
  nghttp2_session_callbacks* callbacks = nullptr;
  nghttp2_session_callbacks_new(&callbacks);
  nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
  nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
  nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
  nghttp2_session_client_new(&session_, callbacks, this);
  nghttp2_session_callbacks_del(callbacks);
  const nghttp2_settings_entry settings[] = {{NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, window_bytes}};
  nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, settings, 1);
  nghttp2_session_set_local_window_size(session_, NGHTTP2_FLAG_NONE, 0, window_bytes);
}

GrpcClient::~GrpcClient() { nghttp2_session_del(session_); }

void GrpcClient::call(const char* path, std::string_view message, bool is_stream,
                      std::string& out) {
  path_ = path;
  is_stream_ = is_stream;
  input_.clear();
  status_.clear();
  body_.clear();
  append_u8(body_, 0);
  append_u32_be(body_, static_cast<std::uint32_t>(message.size()));
  body_.append(message);
  sent_ = 0;
  const nghttp2_nv headers[] = {header(":method", "POST"),
                                header(":scheme", "http"),
                                header(":path", path),
                                header(":authority", "b"),
                                header("content-type", "application/grpc"),
                                header("te", "trailers")};
  nghttp2_data_provider provider{};
  provider.read_callback = read_body;
  const std::int32_t stream =
      nghttp2_submit_request(session_, nullptr, headers, std::size(headers), &provider, nullptr);
  CONCLAVE_ASSERT(stream > 0);
  flush(out);
}

bool GrpcClient::consume(std::string_view bytes, std::string& out) {
  const ssize_t taken = nghttp2_session_mem_recv(
      session_, reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size());
  if (taken < 0) fail(nghttp2_strerror(static_cast<int>(taken)));
  flush(out);
  return std::exchange(has_ended_, false);
}

void GrpcClient::fail(std::string_view reason) {
  if (failure_.empty()) failure_ = fmt::format("{}: {}", path_, reason);
}

void GrpcClient::flush(std::string& out) {
  for (;;) {
    const std::uint8_t* bytes = nullptr;
    const ssize_t size = nghttp2_session_mem_send(session_, &bytes);
    if (size <= 0) return;
    out.append(reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(size));
  }
}

ssize_t GrpcClient::read_body(nghttp2_session*, std::int32_t, std::uint8_t* to, std::size_t room,
                              std::uint32_t* flags, nghttp2_data_source*, void* user) {
  GrpcClient& me = client_of(user);
  const std::size_t left = me.body_.size() - me.sent_;
  if (left == 0) return NGHTTP2_ERR_DEFERRED;
  const std::size_t size = std::min(room, left);
  std::memcpy(to, me.body_.data() + me.sent_, size);
  me.sent_ += size;
  if (me.sent_ == me.body_.size() && !me.is_stream_) *flags |= NGHTTP2_DATA_FLAG_EOF;
  return static_cast<ssize_t>(size);
}

int GrpcClient::on_data(nghttp2_session*, std::uint8_t, std::int32_t, const std::uint8_t* bytes,
                        std::size_t size, void* user) {
  GrpcClient& me = client_of(user);
  me.input_.append(reinterpret_cast<const char*>(bytes), size);
  std::string_view rest = me.input_;
  while (rest.size() >= frame_head_bytes) {
    const std::size_t length = load_u32_be(rest.data() + 1);
    if (rest.size() < frame_head_bytes + length) break;
    me.on_message_(rest.substr(frame_head_bytes, length));
    rest.remove_prefix(frame_head_bytes + length);
  }
  me.input_.erase(0, me.input_.size() - rest.size());
  return 0;
}

int GrpcClient::on_header(nghttp2_session*, const nghttp2_frame*, const std::uint8_t* name,
                          std::size_t name_size, const std::uint8_t* value, std::size_t value_size,
                          std::uint8_t, void* user) {
  const std::string_view is(reinterpret_cast<const char*>(name), name_size);
  const std::string_view text(reinterpret_cast<const char*>(value), value_size);
  if (is == "grpc-status") client_of(user).status_ = text;
  if (is == "grpc-message") client_of(user).status_message_ = text;
  return 0;
}

int GrpcClient::on_close(nghttp2_session*, std::int32_t, std::uint32_t code, void* user) {
  GrpcClient& me = client_of(user);
  if (code != 0) me.fail(fmt::format("stream reset {}", code));
  if (me.status_ != "0") me.fail(fmt::format("grpc-status {} {}", me.status_, me.status_message_));
  if (me.is_stream_) me.fail("the server ended the stream");
  me.has_ended_ = true;
  return 0;
}

}  // namespace conclave::bench
