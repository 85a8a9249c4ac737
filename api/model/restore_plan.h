#pragma once

/// What restoring a snapshot does, or would do.

#include <cstdint>
#include <string>
#include <vector>

#include "api/model/field.h"

namespace conclave::api {

struct RestorePlan {
  // What the snapshot has.
  std::uint64_t keys = 0;
  std::uint64_t nodes = 0;
  std::uint64_t services = 0;  ///< Instances.
  std::uint64_t sessions = 0;
  std::uint64_t tasks = 0;
  /// Sentences for the operator: which tokens count afterwards, and what is dropped or unusable.
  std::vector<std::string> notes;

  static constexpr auto fields() {
    using P = RestorePlan;
    return FieldTable{field(0, "Keys", &P::keys),         field(0, "Nodes", &P::nodes),
                      field(0, "Services", &P::services), field(0, "Sessions", &P::sessions),
                      field(0, "Tasks", &P::tasks),       field(0, "Notes", &P::notes)};
  }
};

}  // namespace conclave::api
