/// Encodes the messages of etcd's rpc.proto and v3lock.proto directly, without generated code.

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/core/assert.h"
#include "base/core/bytes.h"
#include "tests/bench/lock_sessions.h"

namespace conclave::bench {

namespace {

constexpr std::uint64_t wire_varint = 0;
constexpr std::uint64_t wire_bytes = 2;
constexpr std::uint64_t lease_seconds = 600;
/// Size of the gRPC frame header: compression flag and length.
constexpr std::size_t frame_head_bytes = 5;

void append_number(std::string& out, std::uint64_t field, std::uint64_t number) {
  append_varint(out, field << 3 | wire_varint);
  append_varint(out, number);
}

void append_text(std::string& out, std::uint64_t field, std::string_view text) {
  append_varint(out, field << 3 | wire_bytes);
  append_sized(out, text);
}

struct Field {
  std::uint64_t number = 0;
  std::string text;
};

/// Returns the top-level protobuf field with the given number.
Field find_field(std::string_view message, std::uint64_t wanted) {
  ByteReader reader(message);
  while (reader.ok() && !reader.at_end()) {
    const std::uint64_t tag = reader.varint();
    Field field;
    if ((tag & 7) == wire_varint) {
      field.number = reader.varint();
    } else {
      field.text = reader.sized();
    }
    if (tag >> 3 == wanted) return field;
  }
  return {};
}

/// Sequential unary gRPC calls.
class UnaryCalls {
 public:
  UnaryCalls() {
    nghttp2_session_callbacks* callbacks = nullptr;
    nghttp2_session_callbacks_new(&callbacks);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
    nghttp2_session_client_new(&session_, callbacks, this);
    nghttp2_session_callbacks_del(callbacks);
    nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, nullptr, 0);
  }
  ~UnaryCalls() { nghttp2_session_del(session_); }
  UnaryCalls(const UnaryCalls&) = delete;
  UnaryCalls& operator=(const UnaryCalls&) = delete;

  void begin(const char* path, const std::string& message, std::string& out) {
    request_.clear();
    append_u8(request_, 0);
    append_u32_be(request_, static_cast<std::uint32_t>(message.size()));
    request_.append(message);
    sent_ = 0;
    answer_.clear();
    is_over_ = false;
    const nghttp2_nv headers[] = {header(":method", "POST"),
                                  header(":scheme", "http"),
                                  header(":path", path),
                                  header(":authority", "b"),
                                  header("content-type", "application/grpc"),
                                  header("te", "trailers")};
    nghttp2_data_provider provider{};
    provider.read_callback = read_request;
    const std::int32_t stream =
        nghttp2_submit_request(session_, nullptr, headers, std::size(headers), &provider, nullptr);
    CONCLAVE_ASSERT(stream > 0);
    flush(out);
  }

  /// Returns true if these bytes complete the most recent call.
  bool consume(std::string_view bytes, std::string& out) {
    const ssize_t taken = nghttp2_session_mem_recv(
        session_, reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size());
    if (taken < 0) failure_ = nghttp2_strerror(static_cast<int>(taken));
    flush(out);
    return std::exchange(is_over_, false);
  }

  std::string_view answer() const {
    return std::string_view(answer_).substr(std::min(frame_head_bytes, answer_.size()));
  }
  const std::string& failure() const { return failure_; }

 private:
  static nghttp2_nv header(const char* name, const char* value) {
    return {reinterpret_cast<std::uint8_t*>(const_cast<char*>(name)),
            reinterpret_cast<std::uint8_t*>(const_cast<char*>(value)), std::strlen(name),
            std::strlen(value), NGHTTP2_NV_FLAG_NONE};
  }

  void flush(std::string& out) {
    for (;;) {
      const std::uint8_t* bytes = nullptr;
      const ssize_t size = nghttp2_session_mem_send(session_, &bytes);
      if (size <= 0) return;
      out.append(reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(size));
    }
  }

  static UnaryCalls& self(void* user) { return *static_cast<UnaryCalls*>(user); }

  static ssize_t read_request(nghttp2_session*, std::int32_t, std::uint8_t* to, std::size_t room,
                              std::uint32_t* flags, nghttp2_data_source*, void* user) {
    UnaryCalls& me = self(user);
    const std::size_t size = std::min(room, me.request_.size() - me.sent_);
    std::copy_n(me.request_.data() + me.sent_, size, to);
    me.sent_ += size;
    if (me.sent_ == me.request_.size()) *flags |= NGHTTP2_DATA_FLAG_EOF;
    return static_cast<ssize_t>(size);
  }

  static int on_data(nghttp2_session*, std::uint8_t, std::int32_t, const std::uint8_t* bytes,
                     std::size_t size, void* user) {
    self(user).answer_.append(reinterpret_cast<const char*>(bytes), size);
    return 0;
  }

  static int on_header(nghttp2_session*, const nghttp2_frame*, const std::uint8_t* name,
                       std::size_t name_size, const std::uint8_t* value, std::size_t value_size,
                       std::uint8_t, void* user) {
    const std::string_view is(reinterpret_cast<const char*>(name), name_size);
    const std::string_view text(reinterpret_cast<const char*>(value), value_size);
    if (is == "grpc-status" && text != "0") {
      self(user).failure_ = "grpc-status " + std::string(text);
    }
    return 0;
  }

  static int on_close(nghttp2_session*, std::int32_t, std::uint32_t code, void* user) {
    UnaryCalls& me = self(user);
    if (code != 0 && me.failure_.empty()) me.failure_ = "stream reset " + std::to_string(code);
    me.is_over_ = true;
    return 0;
  }

  nghttp2_session* session_ = nullptr;
  std::string request_;
  std::size_t sent_ = 0;
  std::string answer_;
  std::string failure_;
  bool is_over_ = false;
};

class EtcdLockSession final : public Session {
 public:
  void begin(const Operation& operation, std::string& out) override {
    lock_ = operation.key;
    if (lease_ != 0) return take(out);
    step_ = Step::grants;
    std::string message;
    append_number(message, 1, lease_seconds);
    calls_.begin("/etcdserverpb.Lease/LeaseGrant", message, out);
  }

  int consume(std::string_view bytes, std::string& out) override {
    if (!calls_.consume(bytes, out)) return 0;
    if (!calls_.failure().empty() || step_ == Step::releases) return 1;
    if (step_ == Step::grants) {
      lease_ = find_field(calls_.answer(), 2).number;
      take(out);
      return 0;
    }
    step_ = Step::releases;
    std::string message;
    append_text(message, 1, find_field(calls_.answer(), 2).text);
    calls_.begin("/v3lockpb.Lock/Unlock", message, out);
    return 0;
  }

  const std::string& failure() const override { return calls_.failure(); }

 private:
  enum class Step : std::uint8_t { grants, takes, releases };

  void take(std::string& out) {
    step_ = Step::takes;
    std::string message;
    append_text(message, 1, lock_);
    append_number(message, 2, lease_);
    calls_.begin("/v3lockpb.Lock/Lock", message, out);
  }

  UnaryCalls calls_;
  std::string lock_;
  std::uint64_t lease_ = 0;
  Step step_ = Step::grants;
};

}  // namespace

std::unique_ptr<Session> make_etcd_lock_session() { return std::make_unique<EtcdLockSession>(); }

}  // namespace conclave::bench
