#pragma once

/// Applies rule.h on a server: before it bootstraps, before it first serves a recovered or rebuilt
/// state, and for as long as it serves. Main thread, except where noted.

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "daemon/cluster/members/foreign_servers.h"
#include "daemon/cluster/members/history/note.h"
#include "daemon/cluster/members/history/rule.h"
#include "daemon/cluster/members/membership_parts.h"

namespace conclave::daemon {

class HistoryGuard {
 public:
  HistoryGuard(MembershipParts& parts, std::function<std::set<std::string>()> join_addresses);

  /// Reads the note. An error ends the start.
  Result<void> start();
  /// Several times a second.
  void tick();

  /// The server has a log, but must not start Raft or talk to other nodes.
  bool holds_back() const { return stage_ != ClusterHistory::Stage::begun; }
  /// The sign of life because of which this server serves nothing; "" = none.
  std::string obstacle() const;
  /// The answer to other nodes while it holds back.
  std::unexpected<Error> refusal() const;
  /// The servers that this one knew when it gave way. Those that joined it may know of no rival, so
  /// the rival must find them through this server.
  std::vector<std::string> servers_left_behind() const;
  /// The leaders of other histories that run beside this one, and former servers that refuse it.
  std::vector<ForeignServer> rivals() const;

  /// False if a bootstrap needs no check_bootstrap().
  bool has_places_to_look() const;
  /// Fails with ErrorCode::exists if there is a sign of life.
  Task<Result<void>> check_bootstrap();
  /// Fails with ErrorCode::conflict if a rival runs. Any loop.
  Task<Result<void>> check_confirmation();
  /// `asker` is the address to ask back at, or "".
  HistoryReport answer_inquiry(const std::string& asker);

 private:
  ClusterHistory own_history() const;
  bool is_overridden(const Sighting& one) const;
  std::vector<std::string> places() const;
  Task<std::vector<Sighting>> look();
  void add_earlier_signs(std::vector<Sighting>& sightings);
  void note_refusals(const std::vector<Sighting>& sightings);
  Task<Verdict> judge_beginning();
  Task<JobResult> run();
  Task<JobResult> try_to_begin();
  bool merge_uptimes(const std::vector<Sighting>& sightings);
  Task<void> save_uptime();
  void save_uptime_at_stop();
  std::function<Result<void>()> uptime_writer() const;
  Task<Verdict> look_for_rivals();
  Task<Result<void>> check_confirmation_on_main();
  Result<void> store(HistoryNote note);
  Result<void> abandon(const std::string& reason);

  MembershipParts& parts_;
  const std::function<std::set<std::string>()> join_addresses_;
  Job* job_ = nullptr;  ///< Null in tests that cannot look.
  HistoryNote note_;
  ClusterHistory::Stage stage_ = ClusterHistory::Stage::begun;
  std::string obstacle_;
  std::string last_other_leader_;  ///< It may have left, and not have stepped down yet.
  std::vector<ForeignServer> rivals_;
  /// These nodes are not authenticated, so they are reported and decide nothing.
  std::vector<ForeignServer> refusing_;
  std::map<std::string, Nanos> askers_;  ///< Boot time of the last inquiry, by address.
  std::set<std::string> harmless_;       ///< Addresses at which a serving history need not look.
  std::map<std::string, Sighting> lasting_signs_;    ///< By place.
  std::map<std::string, std::string> backups_seen_;  ///< The first sighting's detail, by place.
  Uptime uptime_;
  Uptime saved_uptime_;
  bool is_saving_ = false;
  bool lacks_uptime_ = false;  ///< The other servers may have served without this one.
  ServingSpan serving_;
  Nanos rival_seen_{};  ///< Boot time.
};

}  // namespace conclave::daemon
