#include "tests/bench/driver.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <deque>

namespace conclave::bench {

void give_up(const std::string& sentence) {
  std::fprintf(stderr, "bench_load: %s\n", sentence.c_str());
  std::exit(1);
}

namespace {

constexpr std::size_t events_max = 256;
constexpr std::size_t read_bytes = 64 * 1024;

volatile std::sig_atomic_t terminated = 0;

/// What SSL_read() and SSL_write() say, in the way of recv() and send().
long as_moved(SSL* tls, int done) {
  if (done > 0) return done;
  const int error = SSL_get_error(tls, done);
  errno = error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE ? EAGAIN : ECONNRESET;
  return error == SSL_ERROR_ZERO_RETURN ? 0 : -1;
}

SSL* shake_hands(SSL_CTX* context, int descriptor, bool uses_http2) {
  SSL* const tls = SSL_new(context);
  constexpr unsigned char http2[] = {2, 'h', '2'};
  if (uses_http2) SSL_set_alpn_protos(tls, http2, sizeof http2);
  SSL_set_fd(tls, descriptor);
  if (SSL_connect(tls) != 1) give_up("the TLS handshake failed");
  SSL_set_read_ahead(tls, 1);
  return tls;
}

}  // namespace

Driver::Driver(std::string host, std::vector<std::uint16_t> ports, SessionMaker make_session,
               bool tls)
    : host_(std::move(host)),
      ports_(std::move(ports)),
      make_session_(std::move(make_session)),
      tls_(tls ? SSL_CTX_new(TLS_client_method()) : nullptr),
      epoll_(::epoll_create1(EPOLL_CLOEXEC)) {}

Driver::~Driver() {
  for (Connection& connection : connections_) {
    std::string last_words;
    connection.session->end(last_words);
    ::send(connection.descriptor, last_words.data(), last_words.size(), MSG_NOSIGNAL);
    SSL_free(connection.tls);
    ::close(connection.descriptor);
  }
  SSL_CTX_free(tls_);
  ::close(epoll_);
}

void Driver::connect(std::size_t count) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  if (::inet_pton(AF_INET, host_.c_str(), &address.sin_addr) != 1) give_up("no address: " + host_);
  for (std::size_t i = 0; i < count; ++i) {
    const std::uint16_t port = ports_[connections_.size() % ports_.size()];
    address.sin_port = htons(port);
    const int descriptor = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (descriptor < 0 ||
        ::connect(descriptor, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) {
      give_up("cannot connect to " + host_ + ":" + std::to_string(port) + ": " +
              std::strerror(errno));
    }
    const int on = 1;
    ::setsockopt(descriptor, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    std::unique_ptr<Session> session = make_session_();
    ssl_st* const tls =
        tls_ == nullptr ? nullptr : shake_hands(tls_, descriptor, session->uses_http2());
    ::fcntl(descriptor, F_SETFL, O_NONBLOCK);
    epoll_event event{};
    event.events = EPOLLIN;
    event.data.u64 = connections_.size();
    ::epoll_ctl(epoll_, EPOLL_CTL_ADD, descriptor, &event);
    connections_.push_back({descriptor, tls, std::move(session), {}});
    // HTTP/2's preface goes out now, or a server times the connection out while others connect.
    Connection& connection = connections_.back();
    if (connection.session->uses_http2()) connection.session->consume("", connection.unsent);
    flush(connection);
  }
}

void Driver::begin(std::size_t number, const Operation& operation) {
  Connection& connection = connections_[number];
  connection.session->begin(operation, connection.unsent);
  if (reporting_ != number) flush(connection);
}

long Driver::send_some(const Connection& connection) {
  const std::string& bytes = connection.unsent;
  if (connection.tls == nullptr) {
    return ::send(connection.descriptor, bytes.data(), bytes.size(), MSG_NOSIGNAL);
  }
  ERR_clear_error();
  const int done = SSL_write(connection.tls, bytes.data(), static_cast<int>(bytes.size()));
  return as_moved(connection.tls, done);
}

long Driver::receive_some(const Connection& connection, char* into, std::size_t size) {
  if (connection.tls == nullptr) return ::recv(connection.descriptor, into, size, 0);
  ERR_clear_error();
  std::size_t total = 0;
  // What OpenSSL has taken from the socket is not reported by epoll.
  do {
    const int done = SSL_read(connection.tls, into + total, static_cast<int>(size - total));
    if (done <= 0) return total > 0 ? static_cast<long>(total) : as_moved(connection.tls, done);
    total += static_cast<std::size_t>(done);
  } while (total < size && SSL_has_pending(connection.tls) == 1);
  return static_cast<long>(total);
}

void Driver::flush(Connection& connection) {
  while (!connection.unsent.empty()) {
    const long sent = send_some(connection);
    if (sent > 0) {
      connection.unsent.erase(0, static_cast<std::size_t>(sent));
    } else if (errno != EAGAIN && errno != EINTR) {
      give_up(std::string("send: ") + std::strerror(errno));
    }
  }
}

bool Driver::read(std::size_t number, const std::function<void(std::size_t)>& completed) {
  static char buffer[read_bytes];
  Connection& connection = connections_[number];
  const long size = receive_some(connection, buffer, sizeof buffer);
  if (size < 0 && (errno == EAGAIN || errno == EINTR)) return false;
  if (size <= 0) give_up("the server closed a connection");
  const int done =
      connection.session->consume({buffer, static_cast<std::size_t>(size)}, connection.unsent);
  if (!connection.session->failure().empty()) give_up(connection.session->failure());
  flush(connection);
  reporting_ = number;
  for (int i = 0; i < done; ++i) completed(number);
  reporting_.reset();
  flush(connections_[number]);
  // After a full buffer, OpenSSL may hold more bytes, which epoll does not report.
  return connections_[number].tls != nullptr && static_cast<std::size_t>(size) == sizeof buffer;
}

void Driver::poll(std::chrono::milliseconds timeout,
                  const std::function<void(std::size_t)>& completed) {
  epoll_event events[events_max];
  const int count = ::epoll_wait(epoll_, events, events_max, static_cast<int>(timeout.count()));
  for (int i = 0; i < count; ++i) {
    while (read(static_cast<std::size_t>(events[i].data.u64), completed)) {
    }
  }
}

void end_loops_on_sigterm() {
  std::signal(SIGTERM, [](int) { terminated = 1; });
}

LoopResult closed_loop(Driver& driver, std::chrono::milliseconds duration, std::uint64_t count,
                       const std::function<Operation()>& next, std::size_t depth) {
  LoopResult result;
  std::vector<std::deque<Clock::time_point>> began(driver.size());
  const Clock::time_point start = Clock::now();
  const Clock::time_point end = start + duration;
  std::uint64_t begun = 0;
  std::size_t running = 0;
  bool over = false;
  const auto begin = [&](std::size_t connection) {
    if (over || (count != 0 && begun == count)) return;
    ++begun;
    ++running;
    began[connection].push_back(Clock::now());
    driver.begin(connection, next());
  };
  for (std::size_t i = 0; i < driver.size() * depth; ++i) begin(i % driver.size());
  while (running > 0) {
    driver.poll(std::chrono::milliseconds(100), [&](std::size_t connection) {
      const Clock::time_point now = Clock::now();
      --running;
      if (!over) {
        ++result.operations;
        result.latency.add(static_cast<std::uint64_t>((now - began[connection].front()).count()));
      }
      began[connection].pop_front();
      over = over || terminated != 0 || now >= end;
      begin(connection);
    });
    over = over || terminated != 0 || Clock::now() >= end;
  }
  const double span = std::chrono::duration<double>(std::min(Clock::now(), end) - start).count();
  result.seconds = span;
  return result;
}

}  // namespace conclave::bench
