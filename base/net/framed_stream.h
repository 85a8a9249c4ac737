#pragma once

/// A connection between nodes that carries frames, in the clear or through TLS. Loop thread only.
///
/// There is no send queue. Whenever the socket has room, the stream asks its owner's source to fill
/// one buffer with frames, the most urgent first, and writes that buffer at once. So urgent frames
/// overtake everything not yet sent, and everything the program sends in one turn of the loop goes
/// out in one write.

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/core/result.h"
#include "base/net/frame.h"
#include "base/net/tls/node_tls.h"
#include "base/net/tls/tls_stream.h"
#include "base/run/loop.h"
#include "base/run/metrics.h"
#include "base/run/sleep.h"

namespace conclave {

/// Roughly how much a source should put into one write: urgent frames wait at most for this much.
inline constexpr std::size_t write_bytes_goal = std::size_t{128} * 1024;

/// Bytes of frames without TLS overhead; cells that belong to the stream's loop.
struct StreamMeter {
  Counter* received = nullptr;
  Counter* sent = nullptr;
};

/// Shared: keep a pointer while a member task runs. The reader learns when the connection ends; a
/// failed write also ends reading.
class FramedStream : public std::enable_shared_from_this<FramedStream> {
  struct Private {};

 public:
  /// Appends frames to the buffer. If it appends nothing, it is not asked again until wake().
  using Source = std::function<void(std::string& out)>;

  /// `lease` is released when the stream is closed.
  static std::shared_ptr<FramedStream> create(Loop& loop, StreamSocket socket,
                                              std::shared_ptr<void> lease = nullptr);
  FramedStream(Private, Loop& loop, StreamSocket socket, std::shared_ptr<void> lease);
  ~FramedStream();

  /// Hands the stream to another loop, which alone may use it afterwards. No operation may be under
  /// way. The lease is still released on the present loop, which must outlive the stream.
  void move_to(Loop& other);

  /// See address.h and FrameBuffer. Also applies to received frames not yet taken.
  void set_silence_max(Nanos silence_max);
  void set_frame_limit(std::size_t frame_bytes_max) { buffer_.set_limit(frame_bytes_max); }
  void set_receive_seed(std::uint32_t seed) { buffer_.set_seed(seed); }
  void set_meter(StreamMeter meter) { meter_ = meter; }

  /// Closes the stream with "i/o timeout" unless the deadline is lifted first.
  void set_deadline(Nanos from_now);
  void lift_deadline();

  /// Encrypts everything that follows. Errors of connections with the cluster's key are those of
  /// keyed_handshake_error().
  Task<Result<void>> start_tls(NodeTls tls, bool server);
  /// nullptr in the clear.
  const TlsStream* tls() const { return tls_.get(); }
  /// Whether the peer has the certificate of a server, if that is asked for
  /// (verify_server_hostname).
  bool peer_may_serve() const { return peer_may_serve_; }
  /// The node that the cluster's authority has certified the peer to be, if certificates are looked
  /// at and this one is for a node in particular.
  const std::optional<CertifiedNode>& certified_node() const { return certified_node_; }
  /// Its certificate has been revoked since the connection began.
  bool is_revoked() const;
  /// The first byte the peer sends, without consuming it; nullopt if it closes first.
  Task<std::optional<char>> first_byte();

  /// The next frame if it has arrived, valid until receive(). Errors are permanent.
  Result<std::optional<std::string_view>> next() { return buffer_.next(); }
  std::optional<std::string_view> take_raw(std::size_t size) { return buffer_.take_raw(size); }
  /// Waits for more bytes; false when the peer has closed its side.
  Task<Result<bool>> receive();
  /// Waits for one frame. The end of the stream is an error here.
  Task<Result<std::string_view>> read_frame();

  /// Sends bytes at once. Must not be combined with a source.
  Task<Result<void>> write(std::string_view bytes);
  /// From now on `source` supplies what is sent. It is released when the stream is closed.
  void set_source(Source source);
  /// Call when there may be something to send. It is sent at the end of the turn, or after the
  /// write in progress.
  void wake();
  /// Call it at regular intervals. For how many calls in a row the peer has sent nothing (unheard),
  /// taken nothing of a pending write (untaken), or neither side has sent anything (idle). Calls
  /// are counted, not time, so that a process that was paused does not blame its peers.
  struct Standstill {
    unsigned unheard = 0;
    unsigned untaken = 0;
    unsigned idle = 0;
  };
  const Standstill& observe();
  /// As of the last call of observe().
  const Standstill& standstill() const { return standstill_; }

  bool is_open() const { return open_; }
  /// Ends all pending operations with this reason.
  void close(std::string_view reason = "closed");
  /// Sends a last frame, gives the peer a second to read it, and closes.
  static Task<void> close_with(std::shared_ptr<FramedStream> stream, std::string last_bytes);

  /// "192.0.2.1:8300".
  const std::string& peer() const { return peer_; }

 private:
  static Task<void> pump(std::shared_ptr<FramedStream> self);
  Task<Result<std::size_t>> read_some(std::span<char> into);
  Task<Result<std::size_t>> write_some(std::string_view bytes);
  Error closed_error() const;

  Loop* loop_;
  StreamSocket socket_;
  NodeTls with_;  ///< What tls_ was made from.
  std::unique_ptr<TlsStream> tls_;
  std::shared_ptr<void> lease_;
  Timer deadline_;
  const std::string peer_;
  FrameBuffer buffer_;
  StreamMeter meter_;
  Source source_;
  std::string out_;
  bool open_ = true;
  bool peer_may_serve_ = true;
  std::optional<CertifiedNode> certified_node_;
  bool pumping_ = false;
  bool filling_ = false;
  bool writing_ = false;
  std::string why_closed_;
  Standstill standstill_;
  bool has_received_ = false;  ///< Since the last observe().
  bool has_sent_ = false;
};

}  // namespace conclave
