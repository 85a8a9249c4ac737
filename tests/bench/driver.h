#pragma once

/// Many connections on one epoll, in a closed loop: each sends its next operation when the previous
/// one was answered.

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tests/bench/histogram.h"
#include "tests/bench/session.h"

struct ssl_ctx_st;
struct ssl_st;

namespace conclave::bench {

using Clock = std::chrono::steady_clock;
using SessionMaker = std::function<std::unique_ptr<Session>()>;

/// Ends the process with a message.
[[noreturn]] void give_up(const std::string& sentence);

class Driver {
 public:
  /// Connections use the ports in turn, with `tls` as HTTPS without a look at the certificate. Ends
  /// the process with a message if a server does not answer.
  Driver(std::string host, std::vector<std::uint16_t> ports, SessionMaker make_session,
         bool tls = false);
  ~Driver();
  Driver(const Driver&) = delete;
  Driver& operator=(const Driver&) = delete;

  /// Opens connections; their numbers count up from 0.
  void connect(std::size_t count);
  void begin(std::size_t connection, const Operation& operation);
  /// Waits at most `timeout` for events, and calls `completed` for each completed operation.
  void poll(std::chrono::milliseconds timeout,
            const std::function<void(std::size_t connection)>& completed);
  std::size_t size() const { return connections_.size(); }

 private:
  struct Connection {
    int descriptor = -1;
    ssl_st* tls = nullptr;  ///< nullptr: in the clear.
    std::unique_ptr<Session> session;
    std::string unsent;
  };
  /// As send() and recv(): -1 with EAGAIN if nothing can be moved now.
  static long send_some(const Connection& connection);
  static long receive_some(const Connection& connection, char* into, std::size_t size);
  void flush(Connection& connection);
  /// Returns true if it must be called again.
  bool read(std::size_t number, const std::function<void(std::size_t)>& completed);

  const std::string host_;
  const std::vector<std::uint16_t> ports_;
  const SessionMaker make_session_;
  ssl_ctx_st* tls_ = nullptr;
  int epoll_ = -1;
  std::vector<Connection> connections_;
  /// Its completions are being reported; what they begin is sent together afterwards.
  std::optional<std::size_t> reporting_;
};

/// From now on SIGTERM ends closed loops early instead of the process.
void end_loops_on_sigterm();

struct LoopResult {
  std::uint64_t operations = 0;
  double seconds = 0;
  Histogram latency;
};

/// Runs the closed loop on all connections until `count` operations are done (0 = no limit) or
/// `duration` is over, or SIGTERM comes; `next` makes operations. Each connection has `depth` of
/// them in flight.
LoopResult closed_loop(Driver& driver, std::chrono::milliseconds duration, std::uint64_t count,
                       const std::function<Operation()>& next, std::size_t depth = 1);

}  // namespace conclave::bench
