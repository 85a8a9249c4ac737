#pragma once

/// The times at which a history has had a leader. Pure.

#include <vector>

#include "api/model/field.h"
#include "base/core/duration.h"

namespace conclave::daemon {

struct UptimeSpan {
  Nanos from{};  ///< Unix time, like the next.
  Nanos until{};

  bool operator==(const UptimeSpan&) const = default;
  static constexpr auto fields() {
    return api::FieldTable{api::field(1, "From", &UptimeSpan::from),
                           api::field(2, "Until", &UptimeSpan::until)};
  }
};

struct Uptime {
  static constexpr std::size_t spans_max = 64;  ///< Beyond this, the shortest pause is forgotten.

  std::vector<UptimeSpan> spans = {};  ///< In order, with pauses between them.

  void add(UptimeSpan added);
  /// For a history that serves now, whose last span has no end yet.
  bool covers(Nanos time) const;

  bool operator==(const Uptime&) const = default;
  static constexpr auto fields() { return api::FieldTable{api::field(1, "Spans", &Uptime::spans)}; }
};

}  // namespace conclave::daemon
