#pragma once

/// Runs a command for as long as a lease lasts, that of a lock or of a task, and no longer: if the
/// lease cannot be renewed, or this program is killed or suspended, the command has ended before
/// the servers give the lease to somebody else. Loop thread only; must outlive its tasks.

#include <boost/asio/signal_set.hpp>
#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "base/run/clock.h"
#include "base/run/condition.h"
#include "base/run/watchdog.h"
#include "cli/commands/agent_tasks.h"
#include "cli/commands/child_command.h"

namespace conclave::cli {

struct Lease {
  std::string renewal_path;
  AgentTasks::Query name;  ///< What requests name it by.
  Nanos time{};
  Nanos asked_at{};  ///< Clock::boot_now() before the request that got it.
};

class LeasedCommand {
 public:
  /// The `forwarded` signals, which outlive this object, are passed on to the command. SIGINT,
  /// SIGTERM and SIGHUP otherwise end it. Without a lease, all of them stop the loop.
  LeasedCommand(Loop& loop, AgentTasks& agent, std::span<const int> forwarded,
                const CommandLine& line);
  /// After SIGINT, a program with a literal command dies of it here: only then does a shell end its
  /// script too.
  ~LeasedCommand();

  enum class End : std::uint8_t { by_itself, stopped, lost };
  /// Fails if the command was not started. Unless the lease is lost, finish() has to follow.
  Task<Result<End>> run(ProcessOptions process, Lease lease);
  /// Gives the lease up with this request, which is repeated until the servers have it or the lease
  /// is over. A second signal stops the loop.
  Task<Result<void>> finish(std::string method, std::string path, AgentTasks::Query query);
  /// One attempt to release a lock that is lost, when the command has ended. After a restore it
  /// would otherwise keep others out until its time is over.
  Task<void> give_up(std::string path, AgentTasks::Query query);

  /// For who learns of that between two renewals.
  void lose(std::string why);
  const std::string& lost_because() const { return lost_because_; }
  bool is_running() const { return phase_ == Phase::running; }
  /// A signal has asked this program to end.
  bool is_stopping() const { return stopping_; }
  const Result<ProcessResult>& result() const { return child_.result(); }

 private:
  enum class Phase : std::uint8_t { without_lease, running, finishing };

  Result<void> start(ProcessOptions process, Nanos grace);
  void note_granted(const Lease& lease, Nanos asked_at);
  Task<void> make_sure_of(const Lease* lease);
  Task<End> supervise(Nanos grace);
  Task<void> keep_renewing(Lease lease, std::uint64_t run);
  Task<void> renew(const Lease* lease, std::uint64_t run);
  Task<void> take_signals();

  Loop& loop_;
  AgentTasks& agent_;
  const Clock& clock_ = system_clock();
  Condition changed_;
  ChildCommand child_;
  std::optional<Watchdog> watchdog_;
  boost::asio::signal_set signals_;
  const std::span<const int> forwarded_;
  const bool is_literal_;
  bool is_interrupted_ = false;
  Phase phase_ = Phase::without_lease;
  std::uint64_t runs_ = 0;    ///< That have ended.
  Nanos good_until_{};        ///< The servers keep the lease at least until then.
  std::string lost_because_;  ///< "" = it is not lost.
  bool stopping_ = false;
};

}  // namespace conclave::cli
