#include "base/net/listener.h"

#include <fmt/format.h>

#include <map>
#include <set>

#include "base/core/host_port.h"
#include "base/net/acceptor.h"
#include "base/net/address.h"
#include "base/net/last_refusals.h"
#include "base/net/repeats.h"
#include "base/net/tls/key_proof.h"
#include "base/run/clock.h"
#include "base/run/log.h"

namespace conclave {
namespace {

/// The first byte of a TLS record with a handshake in it.
constexpr char tls_handshake_byte = 0x16;
/// The fatal alert insufficient_security (71), which keyed_handshake_error() explains to the
/// caller.
constexpr std::string_view no_tls_here("\x15\x03\x03\x00\x02\x02\x47", 7);

}  // namespace

struct Listener::State : std::enable_shared_from_this<State> {
  State(Loop& on_loop, ListenerLimits with_limits, NodeTls with_tls, Handler with_handler,
        Metrics& metrics)
      : loop(on_loop),
        limits(with_limits),
        tls(std::move(with_tls)),
        handler(std::move(with_handler)),
        accepted(metrics.counter("consul.rpc.accept_conn", "Connections accepted from nodes")),
        refused(
            metrics.counter("consul.rpc.refused_conn", "Connections from nodes that were refused")),
        open(metrics.gauge("consul.rpc.open_conn", "Open connections from nodes")) {
    acceptor.set_for_nodes();
  }

  Loop& loop;
  const ListenerLimits limits;
  const NodeTls tls;
  Handler handler;
  Counter& accepted;
  Counter& refused;
  Gauge& open;
  Acceptor acceptor{loop, "rpc"};
  std::set<std::shared_ptr<FramedStream>> greeted;  ///< Connections whose hello is not complete.
  std::map<std::string, std::uint32_t> per_address;
  std::uint32_t total = 0;
  bool stopping = false;
  Repeats warnings;
  RefusedNodes refused_nodes;

  void warn(const std::string& address, const std::string& text) {
    refused.add();
    if (warnings.is_new(address + text, system_clock().boot_now())) {
      log_warn("rpc", "refused a connection from {}: {}", address, text);
    }
  }

  void admit(Descriptor descriptor, const sockaddr_storage& peer);
  std::shared_ptr<void> count(const std::string& address);
};

namespace {

/// Handles everything from the first byte to the hello. A failure is only logged, a refusal is also
/// sent to the peer.
struct Greeting {
  std::optional<Hello> hello{};
  std::optional<Refusal> refusal{};
  std::string failure{};  ///< "": a port check, which connects and closes.
};

void note_refused_caller(const FramedStream& stream, std::string reason) {
  last_refusals().note({.peer = split_host_port(stream.peer()).value_or(HostPort{}).host,
                        .is_incoming = true,
                        .reason = std::move(reason),
                        .at = system_clock().boot_now()});
}

Greeting broken_off(const FramedStream& stream, std::string failure) {
  if (!stream.is_open()) failure = "timed out waiting for the handshake";
  return Greeting{.failure = std::move(failure)};
}

Task<Result<void>> receive_raw(FramedStream* stream) {
  const Result<bool> more = co_await stream->receive();
  if (!more) co_return std::unexpected(more.error());
  if (!*more) co_return fail(ErrorCode::io, "the peer closed the connection before the handshake");
  co_return Result<void>();
}

Task<Greeting> read_hello(std::shared_ptr<FramedStream> stream) {
  std::optional<std::string_view> preamble;
  while (!(preamble = stream->take_raw(preamble_bytes))) {
    const Result<void> done = co_await receive_raw(stream.get());
    if (!done) co_return broken_off(*stream, done.error().message);
  }
  const auto purpose = decode_preamble(*preamble);
  if (!purpose) co_return Greeting{.refusal = purpose.error()};
  const Result<std::string_view> details = co_await stream->read_frame();
  if (!details && details.error().code == ErrorCode::io) {
    co_return broken_off(*stream, details.error().message);
  }
  if (!details) {
    co_return Greeting{.refusal = Refusal{RefusalCode::malformed, details.error().message}};
  }
  co_return Greeting{.hello = Hello{*purpose, std::string(*details)}};
}

/// TLS, and what the caller must show for it.
Task<Greeting> protect(std::shared_ptr<FramedStream> stream, NodeTls tls) {
  const Result<void> done = co_await stream->start_tls(tls, true);
  if (!done) {
    Greeting failed = broken_off(*stream, done.error().message);
    if (done.error().code == ErrorCode::denied || done.error().reason == Reason::tls_alert) {
      note_refused_caller(*stream, done.error().message);
      co_await FramedStream::close_with(stream, "");  // A reset would hide the TLS alert.
    }
    co_return failed;
  }
  if (tls.keyring && !stream->tls()->used_key()) {
    const Result<void> shown = co_await ask_for_key(stream, tls.keyring);
    if (!shown) co_return Greeting{.refusal = Refusal{RefusalCode::encrypt, shown.error().message}};
  }
  Greeting greeting = co_await read_hello(stream);
  if (!greeting.hello || greeting.hello->purpose == Purpose::enrol) co_return greeting;
  if (tls.demands_certificate() && !stream->tls()->has_certificate()) {
    co_return Greeting{
        .refusal = Refusal{RefusalCode::certificate,
                           "this cluster has verify_incoming set, and the caller presented no "
                           "certificate (a new node of a secured cluster needs a join token)"}};
  }
  if (is_between_own_servers(greeting.hello->purpose) && !stream->peer_may_serve()) {
    co_return Greeting{.refusal = Refusal{RefusalCode::certificate, no_server_certificate(tls)}};
  }
  co_return greeting;
}

/// Checks that the connection is encrypted exactly if it has to be.
Task<Greeting> greet(std::shared_ptr<FramedStream> stream, NodeTls tls) {
  const std::optional<char> first = co_await stream->first_byte();
  if (!first) co_return broken_off(*stream, "");
  const bool is_tls = *first == tls_handshake_byte;
  if (is_tls && !tls.accepts_tls()) {
    note_refused_caller(*stream, "the caller uses TLS, but this node has no key or certificate");
    co_await FramedStream::close_with(stream, std::string(no_tls_here));
    co_return Greeting{
        .failure =
            "the caller has `encrypt` set but this server does not: both must have the same key"};
  }
  if (is_tls) co_return co_await protect(stream, std::move(tls));
  Greeting greeting = co_await read_hello(stream);
  // Its handler starts TLS, with a key that only the two datacenters have.
  if (greeting.hello && greeting.hello->purpose == Purpose::keyed_link) co_return greeting;
  if (tls.keyring != nullptr) {
    co_return Greeting{
        .refusal = Refusal{RefusalCode::encrypt,
                           "this cluster has `encrypt` set, and the connection is not encrypted"}};
  }
  if (tls.demands_certificate()) {
    co_return Greeting{
        .refusal = Refusal{RefusalCode::encrypt,
                           "this cluster has verify_incoming set, and the connection is not "
                           "encrypted (a new node of a secured cluster needs a join token)"}};
  }
  if (greeting.hello && greeting.hello->purpose == Purpose::enrol) {
    co_return Greeting{
        .refusal = Refusal{RefusalCode::encrypt,
                           "certificate requests need TLS, and the connection is not encrypted"}};
  }
  co_return greeting;
}

}  // namespace

std::shared_ptr<void> Listener::State::count(const std::string& address) {
  ++per_address[address];
  ++total;
  open.set(open.value() + 1);  // A server has two listeners.
  // The count falls when the stream releases this.
  return {nullptr, [weak = weak_from_this(), address](void*) {
            const auto self = weak.lock();
            if (!self) return;
            const auto at = self->per_address.find(address);
            if (--at->second == 0) self->per_address.erase(at);
            --self->total;
            self->open.set(self->open.value() - 1);
          }};
}

namespace {

Task<void> receive_caller(std::shared_ptr<FramedStream> stream, NodeTls tls,
                          std::function<void(Greeting)> done) {
  Greeting greeting = co_await greet(stream, std::move(tls));
  stream->lift_deadline();
  done(std::move(greeting));
}

}  // namespace

void Listener::State::admit(Descriptor descriptor, const sockaddr_storage& peer) {
  accepted.add();
  StreamSocket socket = adopt_socket(loop, std::move(descriptor), peer);
  if (!socket.is_open()) return;
  const std::string address = address_text(peer);
  const auto at = per_address.find(address);
  const bool crowded = at != per_address.end() && at->second >= limits.connections_per_address_max;
  if (crowded || total >= limits.connections_max) {
    return warn(address,
                crowded ? fmt::format("too many connections from one address (limit: {})",
                                      limits.connections_per_address_max)
                        : fmt::format("too many connections (limit: {})", limits.connections_max));
  }
  const auto stream = FramedStream::create(loop, std::move(socket), count(address));
  stream->set_deadline(std::chrono::milliseconds(limits.hello_timeout_ms));
  greeted.insert(stream);
  const auto finish = [self = shared_from_this(), stream, address](Greeting greeting) {
    self->greeted.erase(stream);
    if (greeting.hello && !self->stopping) {
      return self->handler(stream, std::move(*greeting.hello));
    }
    if (greeting.refusal) {
      self->warn(address, greeting.refusal->sentence);
      return self->loop.spawn("refuse", refuse(stream, std::move(*greeting.refusal)));
    }
    if (!self->stopping && !greeting.failure.empty()) self->warn(address, greeting.failure);
    if (const auto node = stream->tls() ? stream->tls()->outdated_peer() : std::nullopt) {
      self->refused_nodes.note(node->empty() ? address : *node, greeting.failure,
                               system_clock().boot_now());
    }
    stream->close();
  };
  loop.spawn("hello", receive_caller(stream, tls, finish));
}

Listener::Listener(Loop& loop, ListenerLimits limits, NodeTls tls, Handler handler,
                   Metrics& metrics)
    : state_(std::make_shared<State>(loop, limits, std::move(tls), std::move(handler), metrics)) {}

Listener::~Listener() { stop(); }

void Listener::serve(int listening_descriptor) {
  state_->acceptor.serve(listening_descriptor, std::bind_front(&State::admit, state_.get()));
}

void Listener::stop() {
  state_->stopping = true;
  state_->acceptor.stop();
  for (const auto& stream : std::exchange(state_->greeted, {})) stream->close();
  state_->handler = nullptr;
}

std::uint32_t Listener::open_connections() const { return state_->total; }

const RefusedNodes& Listener::refused_nodes() const { return state_->refused_nodes; }

Task<void> refuse(std::shared_ptr<FramedStream> stream, Refusal refusal) {
  // A malformed hello comes from a port scanner or a health check rather than from a node.
  if (refusal.code != RefusalCode::not_ready && refusal.code != RefusalCode::malformed) {
    note_refused_caller(*stream, refusal.sentence);
  }
  co_await FramedStream::close_with(std::move(stream), encode_refusal(refusal));
}

}  // namespace conclave
