#pragma once

/// The certificates of this agent, for HTTPS and for the port between nodes. Reads the files again
/// after a reload and whenever they change, without closing connections, and warns before our
/// certificates end. Main thread.

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "base/net/tls/listener_tls.h"
#include "base/net/tls/node_tls.h"
#include "base/run/clock.h"
#include "base/run/loop.h"
#include "base/run/metrics.h"
#include "cli/config/agent_config.h"
#include "cli/run/security/node_security.h"

namespace conclave::cli {

/// Reads all files that `tls` names. Errors are shown to the user. Any thread.
Result<void> check_tls(const AgentConfig& config);

class TlsPart {
 public:
  /// Errors as those of check_tls().
  static Result<std::unique_ptr<TlsPart>> open(const AgentConfig& config, Loop& main,
                                               const Clock& clock, Metrics& metrics);

  // Both are there without certificates, too, because a reload may bring some.
  const std::shared_ptr<ListenerTls>& https() const { return https_; }
  const std::shared_ptr<NodeCertificates>& nodes() const { return nodes_; }

  /// Begins to look after the files.
  void start();
  void stop() { stopped_ = true; }
  /// Reads files that have changed, which otherwise happens within 5 s.
  void look_now();
  /// From now on the certificates that the cluster has revoked are refused.
  void revoke(const NodeSecurity& told);
  /// Reads the files that a new configuration names; they were checked before.
  void reconfigure(const AgentConfig& config);

 private:
  TlsPart(Loop& main, const Clock& clock, Metrics& metrics)
      : main_(main), clock_(clock), metrics_(metrics) {}

  void look_at_https(bool is_on) const;

  Task<void> look_after_files();
  /// Which files there are, with their sizes and times.
  std::string files() const;
  Result<void> reload();
  // As configured, without what the cluster has revoked.
  TlsOptions https_now() const;
  NodeTlsOptions nodes_now() const;
  void look_at_validity(std::string_view what, const ListenerTls& tls);

  Loop& main_;
  const Clock& clock_;
  Metrics& metrics_;
  bool has_https_ = false;  ///< There is a port for it.
  TlsOptions https_options_;
  NodeTlsOptions node_options_;
  std::vector<RevokedCertificates> revoked_;
  std::shared_ptr<ListenerTls> https_;
  std::shared_ptr<NodeCertificates> nodes_;
  std::string seen_;                        ///< files() when they were last read.
  std::string trouble_;                     ///< Why they could not be read again; "" = they could.
  std::map<std::string, Gauge*> expiries_;  ///< By listener, from its first certificate on.
  Nanos warned_at_{};
  bool stopped_ = false;
};

}  // namespace conclave::cli
