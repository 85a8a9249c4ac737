#pragma once

/// Maps node ids to node names, for messages. Main thread.

#include <map>
#include <string>

#include "daemon/core/store/store.h"

namespace conclave::daemon {

class NodeNames {
 public:
  explicit NodeNames(Reader& reader) : reader_(reader) {}

  /// The name from the member table, else the name that the node reported, else the id.
  std::string name_of(const std::string& id);
  /// Records the name that a node reported for itself.
  void meet(const std::string& id, const std::string& name);

 private:
  Reader& reader_;
  /// Cache of names by id, because the member table is keyed by name.
  std::map<std::string, std::string> known_;
};

}  // namespace conclave::daemon
