#include "daemon/ports/zookeeper/connection/watches.h"

#include <algorithm>

#include "api/zookeeper/path.h"
#include "api/zookeeper/request.h"
#include "base/core/assert.h"

namespace conclave::daemon::zookeeper {
namespace {

using api::zookeeper::EventType;
using enum api::zookeeper::WatchKind;

constexpr std::uint8_t one_time_watches = data_watch | child_watch;
constexpr std::size_t swept_watches_max = 256;

std::uint8_t kinds_for(EventType type) {
  if (type == EventType::deleted) return any_watch;
  if (type == EventType::children) return child_watch | persistent_watch;
  return data_watch | persistent_watch | recursive_watch;
}

}  // namespace

bool Watches::add(std::uint64_t watcher, std::string_view path, std::uint8_t kinds) {
  Held& held = by_watcher_[watcher];
  const std::size_t cost = watch_overhead_bytes + path.size();
  if (held.bytes + cost > watch_bytes_max && !held.paths.contains(path)) return false;
  auto at = by_path_.lower_bound(path);
  if (at == by_path_.end() || at->first != path) at = by_path_.try_emplace(at, std::string(path));
  const auto [watch, is_new] = at->second.try_emplace(watcher, 0);
  std::uint8_t& present = watch->second;
  if (is_new) {
    held.paths.insert(at->first);
    held.bytes += cost;
    ++size_;
  }
  if ((kinds & ~present & recursive_watch) != 0) ++recursive_;
  present |= kinds;
  return true;
}

bool Watches::has(std::uint64_t watcher, std::string_view path, std::uint8_t kinds) const {
  const auto at = by_path_.find(path);
  if (at == by_path_.end()) return false;
  const auto watch = at->second.find(watcher);
  return watch != at->second.end() && (watch->second & kinds) != 0;
}

void Watches::remove(std::uint64_t watcher, std::string_view path, std::uint8_t kinds) {
  if (const auto at = by_path_.find(path); at != by_path_.end()) remove_at(at, watcher, kinds);
}

void Watches::remove_at(ByPath::iterator at, std::uint64_t watcher, std::uint8_t kinds) {
  const auto watch = at->second.find(watcher);
  if (watch == at->second.end()) return;
  if ((watch->second & kinds & recursive_watch) != 0) --recursive_;
  watch->second &= static_cast<std::uint8_t>(~kinds);
  if (watch->second != 0) return;
  const auto held = by_watcher_.find(watcher);
  CONCLAVE_ASSERT_WHY(held != by_watcher_.end(), "both indexes have every watch");
  held->second.paths.erase(at->first);
  held->second.bytes -= watch_overhead_bytes + at->first.size();
  if (held->second.paths.empty()) by_watcher_.erase(held);
  --size_;
  at->second.erase(watch);
  if (at->second.empty()) by_path_.erase(at);
  CONCLAVE_ASSERT_WHY(recursive_ <= size_ && by_path_.size() <= size_, "size_ counts every watch");
}

bool Watches::remove_some(std::uint64_t watcher) {
  for (std::size_t left = swept_watches_max; left > 0; --left) {
    const auto held = by_watcher_.find(watcher);
    if (held == by_watcher_.end()) return true;
    remove(watcher, *held->second.paths.begin(), any_watch);
  }
  return !by_watcher_.contains(watcher);
}

void Watches::remove_all(std::uint64_t watcher) {
  if (!remove_some(watcher)) abandoned_.push_back(watcher);
}

void Watches::sweep() {
  if (needs_sweep() && remove_some(abandoned_.back())) abandoned_.pop_back();
}

void Watches::match(EventType type, std::string_view path,
                    FunctionRef<void(std::string_view, std::uint8_t)> visit) const {
  if (by_path_.contains(path)) visit(path, kinds_for(type));
  if (recursive_ == 0 || type == EventType::children) return;
  while (path != "/") {
    path = api::zookeeper::parent_of(path);
    if (by_path_.contains(path)) visit(path, recursive_watch);
  }
}

void Watches::trigger(std::string_view path, std::uint8_t kinds,
                      FunctionRef<void(std::uint64_t, bool)> visit) {
  const auto at = by_path_.find(path);
  if (at == by_path_.end()) return;
  for (auto& [watcher, present] : at->second) {
    if ((present & kinds) == 0) continue;
    present &= static_cast<std::uint8_t>(~(kinds & one_time_watches));
    visit(watcher, (present & kinds) != 0);
  }
}

Watches::Usage Watches::usage_of(std::uint64_t watcher) const {
  const auto held = by_watcher_.find(watcher);
  if (held == by_watcher_.end()) return {};
  return {held->second.paths.size(), held->second.bytes};
}

void Watches::visit(std::uint64_t watcher, std::string_view prefix, Visitor visit,
                    std::string_view from) const {
  from = std::max(from, prefix);
  if (watcher != 0) {
    const auto held = by_watcher_.find(watcher);
    if (held == by_watcher_.end()) return;
    const auto& paths = held->second.paths;
    for (auto at = paths.lower_bound(from); at != paths.end() && at->starts_with(prefix); ++at) {
      const std::uint8_t kinds = by_path_.find(*at)->second.at(watcher);
      if (kinds != 0 && !visit(*at, watcher, kinds)) return;
    }
    return;
  }
  for (auto at = by_path_.lower_bound(from); at != by_path_.end() && at->first.starts_with(prefix);
       ++at) {
    for (const auto& [one, kinds] : at->second) {
      if (kinds != 0 && !visit(at->first, one, kinds)) return;
    }
  }
}

}  // namespace conclave::daemon::zookeeper
