#pragma once

/// Getting the file of a restore onto servers: the one that was given it asks the others to take
/// it, and they fetch it from there in pieces; so does a server that finds out when it applies the
/// command that it lacks the file. Main thread.

#include <cstdint>
#include <deque>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "api/rpc/call.h"
#include "api/rpc/rpc.h"
#include "base/core/result.h"
#include "base/run/condition.h"
#include "base/run/loop.h"
#include "daemon/core/snapshot/snapshots.h"
#include "raft/core/types.h"

namespace conclave::daemon {

/// The request of RpcMethod::snapshot_file. Read: the answer is a piece from `offset`, empty at the
/// end. Take: the answer, empty, comes when the server has fetched the file from `address`.
struct FileCall {
  std::uint64_t kind = 0;  ///< 0 = read, 1 = take.
  std::string id;
  std::uint64_t offset = 0;
  std::uint64_t size = 0;
  std::string address;

  static constexpr auto fields() {
    using api::field;
    return api::FieldTable{field(1, "Kind", &FileCall::kind), field(2, "ID", &FileCall::id),
                           field(3, "Offset", &FileCall::offset), field(4, "Size", &FileCall::size),
                           field(5, "Address", &FileCall::address)};
  }
};

inline constexpr api::RpcCall<FileCall, std::string> snapshot_file_rpc{
    api::RpcMethod::snapshot_file, api::RpcCaller::server, std::chrono::seconds(10)};

class SnapshotTransfer {
 public:
  /// `configuration`: the servers there are; `self`: this one.
  SnapshotTransfer(Loop& main, Snapshots& snapshots,
                   std::function<raft::Configuration()> configuration, raft::NodeId self);

  /// How to reach the others, and where their calls arrive; without it this server is alone.
  void connect(api::Rpc& rpc, api::RpcHandlers& handlers);

  /// The file `id` is here: returns once a majority has it, or when no majority can be had.
  Task<Result<void>> store_on_majority(std::string id, std::uint64_t size);
  /// Fetches it from any server that has it, trying again until it is here.
  Task<void> fetch_until_here(std::string id, std::uint64_t size);
  /// Keeps it from being removed as surplus: it may be named by a command. The last two are.
  void keep(const std::string& id);

 private:
  struct Spread;
  Task<void> offer(std::shared_ptr<Spread> spread, raft::Server server);
  Task<Result<void>> fetch(std::string id, std::uint64_t size, std::string address);
  Task<Result<void>> fetch_into(std::string path, std::string id, std::uint64_t size,
                                std::string address);
  Task<Result<std::string>> answer(Result<FileCall> call);
  Task<Result<std::string>> answer_read(std::string id, std::uint64_t offset);
  std::string own_address() const;
  std::vector<raft::Server> others() const;

  Loop& main_;
  Snapshots& snapshots_;
  const std::function<raft::Configuration()> configuration_;
  const raft::NodeId self_;
  api::Rpc* rpc_ = nullptr;
  std::set<std::string> fetching_;
  Condition fetched_;
  std::deque<std::string> candidates_;
};

/// Runs `work` on the snapshot thread and resumes on main.
Task<Result<void>> on_snapshot_thread(Loop* main, Snapshots* snapshots,
                                      std::function<Result<void>()> work);

}  // namespace conclave::daemon
