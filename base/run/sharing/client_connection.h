#pragma once

/// A client's connection in any protocol, as far as the server's clients share resources: it counts
/// the connection's traffic and memory in its client's account, and lets the memory budget or an
/// operator close it. Loop thread only, except that any thread may destroy it after detach().

#include <boost/intrusive/list_hook.hpp>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/core/duration.h"
#include "base/run/loop.h"
#include "base/run/sharing/flow.h"

namespace conclave {

class ClientConnections;  ///< Those of one loop.

enum class MemoryUse : std::uint8_t {
  output,  ///< Freed when the client reads.
  input,   ///< Requests that are under way, and watches.
};

class ClientConnection : public boost::intrusive::list_base_hook<
                             boost::intrusive::link_mode<boost::intrusive::auto_unlink>>,
                         public std::enable_shared_from_this<ClientConnection> {
 public:
  /// A connection begins no more of its requests while it has so much unsent output.
  static constexpr std::int64_t unsent_bytes_max = 4 << 20;

  /// Create it with make_shared. `client`: the peer's address. `close` must close the connection
  /// and call detach(); it runs in a handler of its own, never inside a call of this class.
  ClientConnection(const Executor& loop, std::string_view client, std::function<void()> close);
  ~ClientConnection() { detach(); }  // NOLINT(bugprone-exception-escape): only growth can throw
  ClientConnection(const ClientConnection&) = delete;
  ClientConnection& operator=(const ClientConnection&) = delete;

  const Flow& flow() const { return flow_; }
  /// Moves the connection, with its memory, to the account of the client that last used it.
  void belong_to(std::string_view client);

  void note_received(std::size_t bytes) const;
  /// The socket has accepted that many bytes, so the client reads.
  void note_sent(std::size_t bytes);
  /// Adds to the memory that the connection holds, or with a negative number gives it back.
  void hold(MemoryUse use, std::int64_t bytes);
  std::int64_t unsent_bytes() const { return unsent_bytes_; }
  std::int64_t input_bytes() const { return input_bytes_; }

  /// The connection has closed. Gives back all its memory; later calls of hold() do nothing.
  void detach();

 private:
  friend class ClientConnections;

  ClientConnections* all_;  ///< nullptr = detached.
  Flow flow_;
  std::function<void()> close_;
  std::int64_t unsent_bytes_ = 0;
  std::int64_t input_bytes_ = 0;
  /// When a review first found the connection without progress; zero after progress.
  Nanos stuck_since_{};
};

/// Memory that counts for a connection as long as this object lives. Loop thread only.
class HeldMemory {
 public:
  HeldMemory() = default;
  /// `connection`: nullptr = nothing is counted.
  HeldMemory(std::shared_ptr<ClientConnection> connection, MemoryUse use, std::size_t bytes = 0)
      : connection_(std::move(connection)), use_(use) {
    set(bytes);
  }
  HeldMemory(HeldMemory&& other) noexcept = default;
  HeldMemory& operator=(HeldMemory&& other) noexcept;
  ~HeldMemory() { set(0); }  // NOLINT(bugprone-exception-escape): only growth can throw

  void set(std::size_t bytes);

 private:
  std::shared_ptr<ClientConnection> connection_;
  MemoryUse use_ = MemoryUse::output;
  std::int64_t bytes_ = 0;
};

/// Closes that client's connections on all loops, soon. Any thread.
void disconnect_client(const std::string& name);

}  // namespace conclave
