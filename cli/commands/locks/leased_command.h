#pragma once

/// Runs a command only while a lease on a lock or task is held. If renewal fails, or this process
/// is killed or suspended, the command is stopped before the servers grant the lease to another
/// client. Loop thread only; must outlive its tasks.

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
  AgentTasks::Query name;  ///< Query parameters that identify the lease.
  Nanos time{};
  Nanos asked_at{};  ///< Clock::boot_now() just before the lease was requested.
};

class LeasedCommand {
 public:
  /// Signals listed in `forwarded` are forwarded to the command; the list must outlive this object.
  /// SIGINT, SIGTERM and SIGHUP, unless listed, stop the command. While no lease is held, any of
  /// these signals stops the loop.
  LeasedCommand(Loop& loop, AgentTasks& agent, std::span<const int> forwarded,
                const CommandLine& line);
  /// Re-raises a received SIGINT if the command was given after `--`. A calling shell aborts its
  /// script only if this process dies of the signal.
  ~LeasedCommand();

  enum class End : std::uint8_t { by_itself, stopped, lost };
  /// Fails if the command could not be started. The caller must always call finish() afterwards,
  /// unless the lease was lost.
  Task<Result<End>> run(ProcessOptions process, Lease lease);
  /// Releases the lease with this request, retrying until the servers respond or the lease expires.
  /// A second signal stops the loop.
  Task<Result<void>> finish(std::string method, std::string path, AgentTasks::Query query);
  /// Tries once to release a lost lock after the command has exited. After a snapshot restore, the
  /// lock would otherwise block other clients until it expires.
  Task<void> give_up(std::string path, AgentTasks::Query query);

  /// Marks the lease as lost. For callers that detect the loss between renewals.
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
  Task<void> confirm_lease(const Lease* lease);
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
  std::uint64_t runs_ = 0;    ///< Number of finished runs.
  Nanos valid_until_{};       ///< The lease is valid at least until this time.
  std::string lost_because_;  ///< Why the lease was lost; "" if it was not.
  bool stopping_ = false;
};

}  // namespace conclave::cli
