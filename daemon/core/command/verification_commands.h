#pragma once

/// The command of replica verification. Like those in command.h, it is part of the log's schema.

#include <cstdint>
#include <optional>

#include "api/model/field.h"
#include "api/model/verification.h"
#include "daemon/core/command/feature_level.h"
#include "daemon/core/command/operation.h"

namespace conclave::daemon {

enum class VerificationVerb : std::uint8_t {
  /// Records when the cluster could first verify, unless that is known.
  schedule = 0,
  /// Marks the common index: every server hashes its state as it is after this command's entry. Not
  /// done while one is running. Either way Outcome::fence is the number of the running one.
  begin = 1,
  /// Records the verdict. Not done if that verification has one already.
  end = 2,
};

}  // namespace conclave::daemon

template <>
inline constexpr std::uint64_t conclave::api::enum_end<conclave::daemon::VerificationVerb> = 3;

namespace conclave::daemon {

/// No client can watch its effects, so it leaves the revision alone, unless it asks for a backup.
struct ChangeVerification {
  static constexpr std::uint32_t record_tag = 41;
  static constexpr CommandMetrics metrics = {};
  static constexpr std::uint64_t feature_level() { return release_0_3_level; }
  static constexpr SpaceClass space_class() { return SpaceClass::removal; }

  VerificationVerb verb = VerificationVerb::schedule;
  std::optional<api::Verdict> verdict = {};  ///< For `end`.

  friend bool operator==(const ChangeVerification&, const ChangeVerification&) = default;
  static constexpr auto fields() {
    return api::FieldTable{api::field(1, "Verb", &ChangeVerification::verb),
                           api::field(2, "Verdict", &ChangeVerification::verdict)};
  }
};

}  // namespace conclave::daemon
