#pragma once

/// Replaces the data of a server whose log or state is damaged. Such a server must not vote or lead
/// with what is left, because committed entries may be missing: it starts again with an empty log
/// and gets everything from its cluster. The old data is moved aside, never deleted. This blocks,
/// and must run before anything else opens the files.
///
/// *Invariant: no cause that all servers of a cluster can have at the same time may make them give
/// up their data.* Such a cause may look like damage: a package that was rolled back, a script that
/// changed files, a bug in this program. So nothing is moved until a leader has proved that a
/// majority works without this server. If all servers are in this state, no leader can, and their
/// data stays in place until the cause is removed or a person decides.
///
/// The file <data_dir>/rejoin exists from that decision until the server has a log again. It
/// contains the addresses of the other servers, one per line. While it exists, this server never
/// founds a cluster, whatever its flags say, because it belongs to one.
///
/// A running server that meets a damaged row, or that a verification has found to differ, goes into
/// *quarantine*: it writes the reason to <data_dir>/state/quarantine and restarts. The start treats
/// the state as damaged, and the file moves aside with it.

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "api/rpc/identity.h"
#include "base/core/result.h"
#include "base/net/tls/node_tls.h"

namespace conclave::daemon {

/// The addresses in the file, or nullopt if there is none.
Result<std::optional<std::vector<std::string>>> rejoin_addresses(const std::string& data_dir);

/// How this server introduces itself to others before it has a cluster.
struct Introducer {
  api::RpcIdentity self;                ///< Cluster and epoch are read from the log.
  std::vector<std::string> join_lists;  ///< "host:port" for RPC, in case the others have moved.
  bool bootstraps_alone = false;        ///< Its join lists may name only itself.
  NodeTls tls;
};

/// Waits until the cluster has a leader, then moves log and state aside and writes the file. Fails
/// with `damage` if it knows of no other voter that could have the data, and when the process is
/// told to end.
Result<void> begin_anew(const std::string& data_dir, Introducer introducer, const Error& damage);

/// Takes the reason: a first line for the log, then details that only the file may hold.
using Quarantine = std::function<void(const std::string& reason)>;
/// Writes the file, then calls `give_up`, which stops the process in order.
Quarantine quarantine_by(std::string data_dir, std::function<void(const std::string&)> give_up);
bool is_quarantined(const std::string& data_dir);
/// From now on, damage that a read finds leads to quarantine and an immediate restart, unless the
/// last verification ended in a disagreement (daemon/core/store/damage.h).
void quarantine_on_damage(std::string data_dir);
/// Replaces this process by a new run of the same program with the same arguments, so that healing
/// needs no supervisor. Stops the log. Returns only if that fails.
void restart_process();

/// For every start: begin_anew() if this server is in quarantine. If the cluster has no majority
/// without this server, it fails once with the reason, and the next start uses the data as it is.
Result<void> end_quarantine(const std::string& data_dir,
                            const std::function<Introducer()>& introducer);

/// Call when there is a log again: removes the file.
Result<void> end_rejoin(const std::string& data_dir);

/// Waits, for as long as it takes, until a cluster has proved that it works without this server: a
/// leader answers a consistent read only after a majority of the voters has confirmed it, and this
/// server is not among them. `addresses` are "host:port"; the servers that they know are asked too.
/// Fails when the process is told to end. Blocks, runs a loop of its own, and logs its errors.
Result<void> wait_for_cluster(const api::RpcIdentity& self,
                              const std::vector<std::string>& addresses, NodeTls tls);

}  // namespace conclave::daemon
