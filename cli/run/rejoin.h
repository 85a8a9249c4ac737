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

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "api/rpc/identity.h"
#include "base/core/result.h"
#include "base/net/tls/node_tls.h"

namespace conclave::cli {

/// The addresses in the file, or nullopt if there is none.
Result<std::optional<std::vector<std::string>>> rejoin_addresses(const std::string& data_dir);

/// How this server introduces itself to others before it has a cluster.
struct Introducer {
  api::RpcIdentity self;                ///< Cluster and epoch are read from the log.
  std::vector<std::string> join_lists;  ///< "host:port" for RPC, in case the others have moved.
  NodeTls tls;
};

/// Waits until the cluster has a leader, then moves log and state aside and writes the file. Fails
/// with `damage` if the log names no other voter that could have the data, and when the process is
/// told to end.
Result<void> begin_anew(const std::string& data_dir, Introducer introducer, const Error& damage);

/// Call when there is a log again: removes the file.
Result<void> end_rejoin(const std::string& data_dir);

/// Waits, for as long as it takes, until a cluster has proved that it works without this server: a
/// leader answers a consistent read only after a majority of the voters has confirmed it, and this
/// server is not among them. `addresses` are "host:port". Fails when the process is told to end.
/// Blocks, runs a loop of its own, and logs the errors that it gets.
Result<void> wait_for_cluster(const api::RpcIdentity& self,
                              const std::vector<std::string>& addresses, NodeTls tls);

}  // namespace conclave::cli
