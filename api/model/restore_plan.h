#pragma once

/// Summary of a snapshot restore or of its dry run.

#include <cstdint>
#include <string>
#include <vector>

#include "api/model/field.h"

namespace conclave::api {

struct RestorePlan {
  // Counts of the objects in the snapshot.
  std::uint64_t keys = 0;
  std::uint64_t nodes = 0;
  std::uint64_t services = 0;  ///< Service instances.
  std::uint64_t sessions = 0;
  std::uint64_t tasks = 0;
  /// Notes for the operator: which tokens are valid afterwards, and what is dropped or unusable.
  std::vector<std::string> notes;

  static constexpr auto fields() {
    using P = RestorePlan;
    return FieldTable{field(0, "Keys", &P::keys),         field(0, "Nodes", &P::nodes),
                      field(0, "Services", &P::services), field(0, "Sessions", &P::sessions),
                      field(0, "Tasks", &P::tasks),       field(0, "Notes", &P::notes)};
  }
};

}  // namespace conclave::api
