#pragma once

/// One client's connection. Its requests are taken from the input strictly in order. Consecutive
/// writes become one command, and nothing else is taken until this server has applied it.
///
/// Output is held back unless the leader has confirmed a renewal that began less than a third of
/// the session's timeout ago. A client trusts its locks for two thirds after the last byte that it
/// has received, so it gives up before the session can expire.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "daemon/state/zookeeper/effect.h"
#include "daemon/zookeeper/connection/host.h"

namespace conclave::daemon::zookeeper {

class Connections;

/// Beyond these, no more is read, no more is taken into one command, and no more is answered.
inline constexpr std::size_t waiting_input_bytes_max = 1 << 20;
inline constexpr std::size_t batch_writes_max = 1024;
inline constexpr std::size_t batch_bytes_max = 1 << 20;
inline constexpr std::size_t reply_backlog_bytes_max = 1 << 20;
/// An event beyond this closes the connection.
inline constexpr std::size_t output_bytes_max = 64 << 20;

class Connection : public std::enable_shared_from_this<Connection> {
 public:
  Connection(Connections& owner, std::uint64_t id, Client client,
             std::function<void()> on_progress);

  // For the owner of the socket. None of these calls `on_progress`.
  bool wants_input() const;
  void receive(std::string_view bytes);
  /// The client has sent all. That is still carried out.
  void end_input();
  /// Replaces `into`, which has been sent, by what may be sent now. Once the last is taken, the
  /// next call closes the connection.
  void take_output(std::string& into);
  /// The session lives on.
  void close();
  bool is_closed() const { return phase_ == Phase::closed; }

  std::uint64_t id() const { return id_; }
  std::uint64_t session() const { return session_; }  ///< 0 until the handshake is answered.
  Nanos timeout() const { return timeout_; }
  std::size_t pending_writes() const { return pending_.size(); }
  std::uint64_t received() const { return received_; }
  std::uint64_t sent() const { return sent_; }

 private:
  friend class Connections;

  enum class Phase : std::uint8_t {
    handshake,
    joining,  ///< Waits until this server has applied its ZkConnect.
    serving,
    ending,  ///< Takes no more requests, and is closed when all is answered and sent.
    closed,
  };
  /// Whether this server has caught up with the leader for the next request in the input.
  enum class CatchUp : std::uint8_t { none, running, done };
  struct Joining {
    ZkConnect command;
    std::string password;
    std::int64_t last_zxid = 0;
    bool has_read_only_flag = false;
    Nanos proposed_at{};
    std::optional<Outcome> outcome = {};
    std::unique_ptr<Audit> audit = nullptr;
  };
  struct PendingWrite {
    std::int32_t xid;
    OpCode opcode;
    std::vector<OpCode> parts;
    Nanos began;
    std::unique_ptr<Audit> audit;
  };

  /// Wraps a callback for the host: it runs unless the connection is closed by then.
  template <class Work>
  auto then(Work work) {
    return [weak = weak_from_this(), work = std::move(work)](auto... result) {
      const auto self = weak.lock();
      if (!self || self->is_closed()) return;
      work(std::move(result)...);
      self->wake();
    };
  }

  // connection.cc
  void wake();
  void advance(Nanos until);
  bool takes_requests() const;
  std::optional<std::string_view> next_frame();
  void consume(std::string_view frame);
  bool take_request(std::string_view frame);
  void stop_serving();
  void drop(Drop why, std::string_view sentence);
  void notify(const NodeEvent& event, std::uint64_t zxid);
  void take_effect(const Effect& effect);
  void finish_audit(std::unique_ptr<Audit> audit, Code code, std::uint64_t zxid);
  void count_reply();

  // session.cc
  void handshake(std::string_view frame);
  void connect();
  void join();
  bool is_confirmed(Nanos now) const;
  void renew(Nanos now);
  void tick(Nanos now);

  // writes.cc
  std::optional<std::size_t> first_denied(const Request& request);
  void add_write(Request request, std::unique_ptr<Audit> audit, std::size_t bytes);
  void propose_batch();
  void answer_write(const Effect& effect);

  // reads.cc
  Code answer(const Request& request);
  Code append_answer(const Request& request);
  Code read_node(const ReadRows& rows, OpCode opcode, std::string_view path, std::size_t bytes_max);
  Code read_and_watch(const Request& request);
  Code read_several(const Request& request);
  Code list_ephemerals(std::string_view prefix);
  Code change_watches(const Request& request);
  Code restore_watches(const RestoredWatches& restored);
  void synchronize();

  // identities.cc
  /// nullptr: access control is off.
  const Permissions* permissions();
  bool may(Permissions::Need need, std::string_view path);
  Admission admit(const Request& request);
  bool would_deny(const Request& request);
  bool must_catch_up(const Request& request);
  void forget_permissions();
  Code add_identity(AuthId id);
  Code authenticate(const Request& request);
  Code continue_sasl(std::string_view response);
  void list_identities();

  Connections& owner_;
  Host& host_;
  const std::uint64_t id_;
  std::function<void()> on_progress_;
  Phase phase_ = Phase::handshake;
  bool is_ready_ = false;  ///< It is in the owner's queue.
  std::uint64_t received_ = 0;
  std::uint64_t sent_ = 0;

  std::string input_;
  std::size_t consumed_ = 0;
  bool has_input_ended_ = false;
  bool is_throttled_ = false;  ///< Until the next tick.
  std::string output_;
  std::size_t unlogged_ = 0;  ///< Replies in the output whose audit lines are not written yet.

  Client client_;
  std::unique_ptr<const Permissions> permissions_;
  bool are_permissions_known_ = false;
  bool was_granted_ = false;
  CatchUp catch_up_ = CatchUp::none;
  std::string sasl_nonce_;
  std::map<std::string, std::string> sasl_secrets_;  ///< Those that it has proved, by user.

  std::unique_ptr<Joining> joining_;
  std::uint64_t session_ = 0;
  bool has_session_ended_ = false;
  Nanos timeout_{};
  Nanos accepted_at_;
  Nanos heard_at_;
  Nanos confirmed_from_{};  ///< When the last confirmed renewal began.
  bool needs_renewal_ = false;
  bool is_renewing_ = false;
  bool has_renewal_failed_ = false;  ///< It is repeated at the next tick.
  std::optional<Nanos> unconfirmed_since_;

  ZkWrites batch_;
  CancelToken batch_cancellation_;
  std::size_t batch_bytes_ = 0;
  std::deque<PendingWrite> pending_;  ///< The writes of batch_ that are not answered yet.
  bool is_batch_proposed_ = false;
  bool needs_retry_ = false;  ///< Of the batch or the sync, at the next tick.
  std::optional<std::pair<std::int32_t, std::string>> sync_;  ///< Its xid and path.
};

}  // namespace conclave::daemon::zookeeper
