#pragma once

/// One client connection's protocol, without its socket: turns operations into bytes and bytes into
/// completions. The driver owns the socket.

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace conclave::bench {

struct Operation {
  /// A create writes a new key; most protocols know no difference to a put. An ask is for HTTP
  /// alone: `key` is what is asked for, path and query. So is a follow: it is told of each change
  /// on one stream, as watches are by other protocols, and does not ask again.
  enum class Kind : std::uint8_t {
    create,
    put,
    get,
    get_stale,
    watch,
    follow,
    ask,
    create_many,  ///< `count` keys that begin with `key`, in one transaction; not for HTTP.
    // Only for etcd's API.
    compare_and_put,  ///< As Kubernetes writes, on a few keys of the session's own.
    list_page,        ///< The next `count` keys of the session's list of all keys.
    put_many,         ///< `keys` in one transaction.
  };
  Kind kind = Kind::get;
  std::string key;
  std::string value;
  std::uint64_t count = 0;
  std::vector<std::string> keys = {};

  bool is_write() const { return kind == Kind::create || kind == Kind::put; }
};

class Session {
 public:
  virtual ~Session() = default;
  /// Appends the bytes of an operation; at most one is in flight, but for ZooKeeper's protocol. A
  /// watch or follow completes again and again.
  virtual void begin(const Operation& operation, std::string& out) = 0;
  /// Takes what arrived, appends what the protocol has to say by itself; the number of completions
  /// in it.
  virtual int consume(std::string_view bytes, std::string& out) = 0;
  /// Appends what a polite client says before it closes the connection.
  virtual void end(std::string&) {}
  /// "" while all went well; else what the server answered.
  virtual const std::string& failure() const = 0;
  /// Whether a TLS handshake must ask for HTTP/2.
  virtual bool uses_http2() const { return false; }
};

/// Consul's API over HTTP/1.1 with keep-alive; `token` = "": without one.
std::unique_ptr<Session> make_http_session(const std::string& token = "");
/// etcd's API, gRPC over HTTP/2.
std::unique_ptr<Session> make_etcd_session();
/// ZooKeeper's own protocol. Keys lie below bench/; its reads are always of the server's own state.
/// A watch is a one-time watch that reads again; a follow is a persistent watch.
std::unique_ptr<Session> make_zookeeper_session();

}  // namespace conclave::bench
