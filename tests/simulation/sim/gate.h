#pragma once

/// Which process accepts which: the real rule of raft/net, applied to what each process has seen.

#include <map>
#include <utility>

#include "raft/net/peer_hello.h"
#include "tests/simulation/sim/server.h"

namespace conclave::sim {

class Gate {
 public:
  /// True: the receiver takes what the sender says.
  bool lets_in(const Process& from, const SimServer& to);

 private:
  struct Seen {
    Process process;  ///< The latest that was let in.
    SimTime heard = 0;
    std::uint64_t life = 0;  ///< Of the receiver, which forgets with it.
  };
  /// By the receiver's number and the sender's claimed identity.
  std::map<std::pair<std::size_t, Member>, Seen> seen_;
};

}  // namespace conclave::sim
