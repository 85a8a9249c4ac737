#include "daemon/operations/clients/limits.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <functional>
#include <tuple>

#include "base/core/printable.h"
#include "base/core/utc.h"

namespace conclave::daemon {

Result<double> parse_cpu_share(std::string_view text) {
  constexpr double share_min = 0.001;
  const bool is_percentage = text.ends_with('%');
  const char* const end = text.data() + text.size() - (is_percentage ? 1 : 0);
  double share = 0;
  const auto parsed = std::from_chars(text.data(), end, share);
  if (is_percentage) share /= 100;
  if (parsed.ptr == end && share >= share_min && share <= 1) return share;
  return refuse("A limit is a share of one core, from 0.001 to 1 or from 0.1% to 100%, not " +
                in_quotes(text));
}

Result<void> LimitTable::set(const std::string& client, double share, Nanos duration, Nanos now) {
  if (share_of(client, now) == 0 && in_force(now).size() >= limits_max) {
    return fail(ErrorCode::conflict,
                fmt::format("{} clients are limited already; lift a limit first", limits_max));
  }
  change(client, share, duration == Nanos::zero() ? Nanos::max() : now + duration, now);
  return {};
}

void LimitTable::lift(const std::string& client, Nanos now) { change(client, 0, now, now); }

void LimitTable::change(const std::string& client, double share, Nanos ends_at, Nanos now) {
  LimitEntry& entry = entries_[client];
  entry = {.client = client,
           .version = std::max(now, entry.version + Nanos(1)),
           .share = share,
           .ends_at = ends_at};
}

void LimitTable::merge(std::span<const LimitEntry> entries) {
  const auto rank = [](const LimitEntry& one) {
    return std::tuple(one.version, one.share, one.ends_at);
  };
  for (const LimitEntry& other : entries) {
    LimitEntry& own = entries_.try_emplace(other.client, other).first->second;
    if (rank(own) < rank(other)) own = other;
  }
}

void LimitTable::forget_ended(Nanos now) {
  std::vector<Nanos> ends;
  for (const auto& entry : entries_) {
    if (!entry.second.is_in_force(now)) ends.push_back(entry.second.ends_at);
  }
  std::ranges::sort(ends, std::greater());
  Nanos forgotten_until = now - remembered_for;
  if (ends.size() > remembered_max)
    forgotten_until = std::max(forgotten_until, ends[remembered_max]);
  std::erase_if(entries_, [&](const auto& entry) {
    return !entry.second.is_in_force(now) && entry.second.ends_at <= forgotten_until;
  });
}

std::vector<LimitEntry> LimitTable::entries() const {
  std::vector<LimitEntry> all;
  all.reserve(entries_.size());
  for (const auto& entry : entries_) all.push_back(entry.second);
  return all;
}

std::vector<api::ClientLimit> LimitTable::in_force(Nanos now) const {
  std::vector<api::ClientLimit> limits;
  for (const auto& [client, entry] : entries_) {
    if (!entry.is_in_force(now)) continue;
    limits.push_back({.client = client, .cpu = entry.share});
    if (entry.ends_at == Nanos::max()) continue;
    limits.back().until = format_utc(std::chrono::ceil<std::chrono::seconds>(entry.ends_at));
  }
  return limits;
}

double LimitTable::share_of(std::string_view client, Nanos now) const {
  const auto found = entries_.find(client);
  return found != entries_.end() && found->second.is_in_force(now) ? found->second.share : 0;
}

}  // namespace conclave::daemon
