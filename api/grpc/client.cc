#include "api/grpc/client.h"

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "api/grpc/call.h"
#include "api/http2/fields.h"
#include "base/core/assert.h"
#include "base/core/bytes.h"
#include "base/core/percent.h"
#include "base/run/clock.h"

namespace conclave::api {
namespace {

constexpr Nanos silence_max = std::chrono::minutes(1);
/// The connection's own deadline is not used.
constexpr Nanos connection_life = std::chrono::days(3650);
constexpr std::int32_t client_window_bytes = 8 << 20;

struct ClientStream {
  std::string output;
  bool is_output_ended = false;
  std::string input;
  GrpcStatus status{GrpcCode::unavailable, "the stream ended without a gRPC status"};
  bool is_closed = false;
};

Task<void> await_into(Task<Result<void>> task, std::optional<Result<void>>* result) {
  *result = co_await std::move(task);
}

}  // namespace

struct GrpcClient::Session {
  Session() {
    nghttp2_session_callbacks* callbacks = nullptr;
    CONCLAVE_ASSERT(nghttp2_session_callbacks_new(&callbacks) == 0);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
    CONCLAVE_ASSERT(nghttp2_session_client_new(&http2, callbacks, this) == 0);
    nghttp2_session_callbacks_del(callbacks);
    const nghttp2_settings_entry window{NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, client_window_bytes};
    nghttp2_submit_settings(http2, NGHTTP2_FLAG_NONE, &window, 1);
    nghttp2_session_set_local_window_size(http2, NGHTTP2_FLAG_NONE, 0, client_window_bytes);
  }
  ~Session() { nghttp2_session_del(http2); }
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  static ClientStream* find(void* user, StreamId id) {
    if (user == nullptr) return nullptr;
    auto& streams = static_cast<Session*>(user)->streams;
    const auto found = streams.find(id);
    return found == streams.end() ? nullptr : &found->second;
  }

  static int on_header(nghttp2_session*, const nghttp2_frame* frame, const std::uint8_t* name,
                       std::size_t name_size, const std::uint8_t* value, std::size_t value_size,
                       std::uint8_t, void* user) {
    ClientStream* const stream = find(user, frame->hd.stream_id);
    if (stream == nullptr) return 0;
    const std::string_view said = text_of(value, value_size);
    if (text_of(name, name_size) == "grpc-status")
      stream->status.code = static_cast<GrpcCode>(parse_u64(said).value_or(2));
    if (text_of(name, name_size) == "grpc-message")
      stream->status.message = percent_decode(said, false).value_or(std::string(said));
    return 0;
  }

  static int on_data(nghttp2_session*, std::uint8_t, StreamId id, const std::uint8_t* bytes,
                     std::size_t size, void* user) {
    if (ClientStream* const stream = find(user, id)) stream->input += text_of(bytes, size);
    return 0;
  }

  static int on_close(nghttp2_session*, StreamId id, std::uint32_t, void* user) {
    if (ClientStream* const stream = find(user, id)) stream->is_closed = true;
    return 0;
  }

  static ssize_t give_output(nghttp2_session*, StreamId id, std::uint8_t* to, std::size_t room,
                             std::uint32_t* flags, nghttp2_data_source*, void* user) {
    ClientStream* const stream = find(user, id);
    if (stream == nullptr) return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    const std::size_t size = std::min(room, stream->output.size());
    if (size == 0 && !stream->is_output_ended) return NGHTTP2_ERR_DEFERRED;
    std::copy_n(stream->output.data(), size, to);
    stream->output.erase(0, size);
    if (stream->output.empty() && stream->is_output_ended) *flags |= NGHTTP2_DATA_FLAG_EOF;
    return static_cast<ssize_t>(size);
  }

  std::shared_ptr<Connection> connection;
  nghttp2_session* http2 = nullptr;
  std::map<StreamId, ClientStream> streams;
  std::vector<char> buffer = std::vector<char>(256 << 10);
};

GrpcClient::GrpcClient(HostPort server, std::shared_ptr<TlsContext> tls)
    : server_(std::move(server)), tls_(std::move(tls)) {}

GrpcClient::~GrpcClient() = default;

GrpcResult<void> GrpcClient::run(Task<Result<void>> task) {
  std::optional<Result<void>> result;
  loop_.spawn("grpc", await_into(std::move(task), &result));
  const Nanos deadline = system_clock().boot_now() + silence_max;
  bool is_late = false;
  while (!result) {
    loop_.context().restart();
    loop_.context().run_one_for(std::chrono::seconds(1));
    is_late = system_clock().boot_now() >= deadline;
    if (is_late) session_->connection->close();
  }
  if (*result) return {};
  session_.reset();
  return fail_call(GrpcCode::unavailable,
                   is_late ? "no response for a minute" : result->error().message);
}

Task<Result<void>> GrpcClient::connect() {
  const auto connection = Connection::create(loop_, system_clock().boot_now() + connection_life);
  session_->connection = connection;
  const Result<void> dialled = co_await connection->dial_tcp(server_.host, server_.port);
  if (!dialled || tls_ == nullptr) co_return dialled;
  co_return co_await connection->start_tls(tls_, server_.host);
}

Task<Result<void>> GrpcClient::exchange_bytes() {
  std::string output;
  const std::uint8_t* bytes = nullptr;
  for (ssize_t size = 0; (size = nghttp2_session_mem_send(session_->http2, &bytes)) > 0;) {
    output += text_of(bytes, static_cast<std::size_t>(size));
  }
  if (!output.empty()) {
    if (auto written = co_await session_->connection->write(output); !written) co_return written;
  }
  const Result<std::size_t> size = co_await session_->connection->read_some(session_->buffer);
  if (!size) co_return std::unexpected(size.error());
  const auto* input = reinterpret_cast<const std::uint8_t*>(session_->buffer.data());
  if (*size == 0 || nghttp2_session_mem_recv(session_->http2, input, *size) < 0) {
    co_return fail(ErrorCode::io,
                   "the server closed the connection, or does not speak gRPC; check the port, and "
                   "whether it needs TLS");
  }
  co_return Result<void>();
}

GrpcResult<GrpcClient::StreamId> GrpcClient::open(std::string_view path) {
  if (session_ == nullptr || nghttp2_session_check_request_allowed(session_->http2) == 0) {
    session_ = std::make_unique<Session>();
    if (auto connected = run(connect()); !connected) return std::unexpected(connected.error());
  }
  const std::string authority = join_host_port(server_.host, server_.port);
  std::vector<nghttp2_nv> fields = {field_of(":method", "POST"),
                                    field_of(":scheme", tls_ ? "https" : "http"),
                                    field_of(":path", path),
                                    field_of(":authority", authority),
                                    field_of("content-type", "application/grpc"),
                                    field_of("te", "trailers")};
  for (const Header& header : metadata_) fields.push_back(field_of(header.name, header.value));
  const nghttp2_data_provider body{.source = {}, .read_callback = Session::give_output};
  const StreamId id = nghttp2_submit_request(session_->http2, nullptr, fields.data(), fields.size(),
                                             &body, nullptr);
  if (id < 0) return fail_call(GrpcCode::unavailable, nghttp2_strerror(id));
  session_->streams.emplace(id, ClientStream{});
  return id;
}

void GrpcClient::send_bytes(StreamId id, std::string_view message, bool is_last) {
  ClientStream* const stream = Session::find(session_.get(), id);
  if (stream == nullptr) return;
  append_u8(stream->output, 0);
  append_u32_be(stream->output, static_cast<std::uint32_t>(message.size()));
  stream->output += message;
  stream->is_output_ended = is_last;
  nghttp2_session_resume_data(session_->http2, id);
}

GrpcResult<std::string> GrpcClient::receive_bytes(StreamId id) {
  while (ClientStream* const stream = Session::find(session_.get(), id)) {
    std::string& input = stream->input;
    const std::size_t length = input.size() < grpc_prefix_bytes ? 0 : load_u32_be(input.data() + 1);
    if (input.size() >= grpc_prefix_bytes + length) {
      std::string message = input.substr(grpc_prefix_bytes, length);
      input.erase(0, grpc_prefix_bytes + length);
      return message;
    }
    if (stream->is_closed && stream->status.code == GrpcCode::ok) break;
    if (stream->is_closed) return std::unexpected(stream->status);
    if (auto exchanged = run(exchange_bytes()); !exchanged)
      return std::unexpected(exchanged.error());
  }
  return fail_call(GrpcCode::unavailable, "the stream has ended");
}

void GrpcClient::close(StreamId id) {
  const ClientStream* const stream = Session::find(session_.get(), id);
  if (stream == nullptr) return;
  if (!stream->is_closed && !stream->is_output_ended)
    nghttp2_submit_rst_stream(session_->http2, NGHTTP2_FLAG_NONE, id, NGHTTP2_CANCEL);
  session_->streams.erase(id);
}

}  // namespace conclave::api
