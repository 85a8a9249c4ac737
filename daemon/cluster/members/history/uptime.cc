#include "daemon/cluster/members/history/uptime.h"

#include <algorithm>
#include <utility>

namespace conclave::daemon {

void Uptime::add(UptimeSpan added) {
  spans.push_back(added);
  std::ranges::sort(spans, {}, &UptimeSpan::from);
  for (const UptimeSpan& span : std::exchange(spans, {})) {
    if (spans.empty() || spans.back().until < span.from) spans.push_back(span);
    spans.back().until = std::max(spans.back().until, span.until);
  }
  if (spans.size() <= spans_max) return;
  const auto pause_after = [](auto span) { return span[1].from - span->until; };
  auto shortest = spans.begin();
  for (auto span = shortest; span + 1 != spans.end(); ++span) {
    if (pause_after(span) < pause_after(shortest)) shortest = span;
  }
  shortest[1].from = shortest->from;
  spans.erase(shortest);
}

bool Uptime::covers(Nanos time) const {
  const auto next = std::ranges::upper_bound(spans, time, {}, &UptimeSpan::from);
  return next != spans.begin() && (next == spans.end() || time < next[-1].until);
}

}  // namespace conclave::daemon
