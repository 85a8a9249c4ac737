#include "daemon/zookeeper/connection/watches.h"

#include <algorithm>

#include "api/zookeeper/path.h"
#include "api/zookeeper/request.h"
#include "base/core/assert.h"

namespace conclave::daemon::zookeeper {
namespace {

using api::zookeeper::EventType;
using enum api::zookeeper::WatchKind;

constexpr std::uint8_t one_time_watches = data_watch | child_watch;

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
  std::uint8_t& present = at->second[watcher];
  if (present == 0) {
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

void Watches::remove_all(std::uint64_t watcher) {
  for (auto held = by_watcher_.find(watcher); held != by_watcher_.end();
       held = by_watcher_.find(watcher)) {
    remove(watcher, *held->second.paths.begin(), any_watch);
  }
}

std::vector<std::uint64_t> Watches::trigger(EventType type, std::string_view path) {
  std::vector<std::uint64_t> found;
  const std::uint8_t kinds = kinds_for(type);
  if (const auto at = by_path_.find(path); at != by_path_.end()) {
    std::vector<std::uint64_t> used_up;
    for (const auto& [watcher, present] : at->second) {
      if ((present & kinds) != 0) found.push_back(watcher);
      if ((present & kinds & one_time_watches) != 0) used_up.push_back(watcher);
    }
    for (const std::uint64_t watcher : used_up) remove_at(at, watcher, kinds & one_time_watches);
  }
  if (recursive_ == 0 || type == EventType::children) return found;
  while (path != "/") {
    path = api::zookeeper::parent_of(path);
    const auto above = by_path_.find(path);
    if (above == by_path_.end()) continue;
    for (const auto& [watcher, present] : above->second) {
      if ((present & recursive_watch) != 0) found.push_back(watcher);
    }
  }
  std::ranges::sort(found);
  found.erase(std::unique(found.begin(), found.end()), found.end());
  return found;
}

void Watches::visit(std::uint64_t watcher, std::string_view prefix, Visitor visit) const {
  if (watcher != 0) {
    const auto held = by_watcher_.find(watcher);
    if (held == by_watcher_.end()) return;
    const auto& paths = held->second.paths;
    for (auto at = paths.lower_bound(prefix); at != paths.end() && at->starts_with(prefix); ++at) {
      if (!visit(*at, watcher, by_path_.find(*at)->second.at(watcher))) return;
    }
    return;
  }
  for (auto at = by_path_.lower_bound(prefix);
       at != by_path_.end() && at->first.starts_with(prefix); ++at) {
    for (const auto& [one, kinds] : at->second) {
      if (!visit(at->first, one, kinds)) return;
    }
  }
}

}  // namespace conclave::daemon::zookeeper
