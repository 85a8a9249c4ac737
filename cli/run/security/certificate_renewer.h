#pragma once

/// This node's side of a cluster that closes itself: tells a server how far the node is, keeps what
/// it is told (node_security.h), has the node configured by that, and has its certificate renewed
/// when half of its time is over. Main thread.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "base/core/result.h"
#include "base/net/repeats.h"
#include "base/run/clock.h"
#include "base/run/condition.h"
#include "base/run/loop.h"
#include "cli/run/options.h"
#include "cli/run/security/node_security.h"
#include "cli/run/security/tls_part.h"
#include "daemon/security/security_records.h"

namespace conclave::cli {

class CertificateRenewer {
 public:
  /// Tells that server.
  using Tell = std::function<Task<Result<daemon::SecurityReply>>(std::string server,
                                                                 daemon::SecurityCall call)>;
  /// Configures the node by what is in node_security.h. An error says what keeps it from that.
  using Follow = std::function<Task<Result<void>>()>;

  CertificateRenewer(Loop& main, const Clock& clock, TlsPart& tls, const Identity& identity,
                     std::string name, Tell tell);

  /// Call it before start().
  void connect(Follow follow) { follow_ = std::move(follow); }
  /// How this node gets a new certificate once its own has ended, and nobody listens to it any
  /// more; keeps it in node_security.h. Servers need none: they make their own. Call it before
  /// start().
  void set_way_back(Follow way_back) { way_back_ = std::move(way_back); }
  /// `objections`: what has kept the process from being configured as the cluster wants it
  /// (AgentConfig::against_cluster). An error is for the person who started it.
  Result<void> start(const TextList& objections);
  void stop();
  /// That server says that the number of the decision in force is this one; 0: it does not say. To
  /// be called regularly. `server`: "" = this node itself, for servers.
  void heard(const std::string& server, std::uint64_t number);
  /// The server in use has not answered, and may have forgotten this node when it does again.
  void lost_server() { asked_.reset(); }
  /// Why the agent cannot update the catalog; "" = it can. The server hears of it, for `doctor`.
  void set_sync_problem(const std::string& problem);

 private:
  Task<void> keep();
  Task<void> look();
  Result<daemon::SecurityCall> make_call();
  Result<void> take_credentials(daemon::SecurityReply& reply);
  Task<Result<void>> take(daemon::SecurityReply reply);
  Task<void> follow();
  Task<void> come_back();
  Result<void> read();
  /// How long the certificate is good yet; the longest time if there is nothing to do about it.
  Nanos time_left() const;
  /// The server in use does not know yet how far this node is, or has something new.
  bool has_news() const { return asked_ != server_ || number_ > told_.number; }

  Loop& main_;
  const Clock& clock_;
  TlsPart& tls_;
  const std::string data_dir_;
  const std::string id_;
  const std::string name_;
  const Tell tell_;
  Follow follow_;
  Follow way_back_;
  NodeSecurity told_;                                 ///< As kept.
  NodeCredentials credentials_;                       ///< Likewise.
  api::SecurityStep step_ = api::SecurityStep::open;  ///< What this node has carried out.
  std::string problem_;                               ///< Why no more; "" = nothing.
  std::string sync_problem_;
  std::optional<std::string> server_;  ///< Heard last.
  std::uint64_t number_ = 0;           ///< Of that server.
  std::optional<std::string> asked_;
  Nanos next_ask_{};     ///< At the latest.
  Nanos rest_until_{};   ///< Nothing is asked before.
  Nanos next_follow_{};  ///< After a failure.
  Nanos ends_{};         ///< The certificate, in Unix time; 0: there is none.
  bool stopped_ = false;
  Condition wake_;
  Repeats said_;
};

}  // namespace conclave::cli
