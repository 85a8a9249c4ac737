#include "base/run/process_family.h"

#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "base/core/text.h"

namespace conclave {
namespace {

struct Kin {
  pid_t parent = 0;
  pid_t group = 0;
  char state = 0;
};

/// The parent and group of every process visible in /proc.
std::map<pid_t, Kin> read_kin() {
  std::map<pid_t, Kin> all;
  std::error_code error;
  for (std::filesystem::directory_iterator at("/proc", error), end; at != end;
       at.increment(error)) {
    const auto pid = parse_u64(at->path().filename().string());
    std::string stat;
    if (!pid || !std::getline(std::ifstream(at->path() / "stat"), stat, '\0')) continue;
    // pid (any name) state parent group
    std::istringstream fields(stat.substr(stat.rfind(')') + 1));
    if (Kin kin; fields >> kin.state >> kin.parent >> kin.group)
      all[static_cast<pid_t>(*pid)] = kin;
  }
  return all;
}

/// `target` is a PID or a negated group. EPERM means that it exists and belongs to another user.
bool is_gone_after_reaping(pid_t target) {
  while (::waitpid(target, nullptr, WNOHANG) > 0) {
  }
  return ::kill(target, 0) != 0 && errno == ESRCH;
}

}  // namespace

bool can_list_children() {
  std::error_code error;
  return std::filesystem::read_symlink("/proc/self", error) == std::to_string(::getpid()) &&
         ::access("/proc/thread-self/children", R_OK) == 0;
}

std::set<pid_t> children_of(pid_t parent) {
  std::set<pid_t> children;
  if (!can_list_children()) return children;
  std::error_code error;
  const std::string threads = "/proc/" + std::to_string(parent) + "/task";
  for (std::filesystem::directory_iterator at(threads, error), end; at != end;
       at.increment(error)) {
    std::ifstream list(at->path() / "children");
    for (pid_t child = 0; list >> child;) children.insert(child);
  }
  return children;
}

std::set<pid_t> descendants_of(pid_t parent) {
  std::vector<pid_t> found = {parent};
  for (std::size_t next = 0; next < found.size(); ++next) {
    for (const pid_t child : children_of(found[next])) found.push_back(child);
  }
  return {found.begin() + 1, found.end()};
}

ProcessFamily::ProcessFamily(pid_t command, FamilyParent parent)
    : command_(command), parent_(std::move(parent)) {
  (parent_.shares_group ? processes_ : groups_).insert(command);
}

std::set<pid_t> ProcessFamily::orphans() const {
  if (parent_.pid != ::getpid() && parent_.pid != ::getppid()) return {};
  std::set<pid_t> found = children_of(parent_.pid);
  std::erase_if(found, [this](pid_t pid) {
    const pid_t group = ::getpgid(pid);
    return parent_.other_children.contains(pid) || daemons_.contains(pid) ||
           ::getsid(pid) != ::getsid(0) ||
           (group == parent_.group ? !parent_.shares_group
                                   : parent_.other_children.contains(group));
  });
  return found;
}

void ProcessFamily::exclude(pid_t daemon) {
  const pid_t group = ::getpgid(daemon);
  daemons_.insert(daemon);
  daemon_groups_.insert(group);
  if (groups_.erase(group) > 0) {
    for (const auto& [pid, kin] : read_kin()) {
      if (kin.group == group) processes_.insert(pid);
    }
  }
  processes_.erase(daemon);
  for (const pid_t pid : descendants_of(daemon)) processes_.erase(pid);
}

void ProcessFamily::add(pid_t pid) {
  const pid_t group = ::getpgid(pid);
  if (group == parent_.group || (group > 1 && daemon_groups_.contains(group))) {
    processes_.insert(pid);
  } else if (group > 1) {
    groups_.insert(group);
  }
}

/// Follows processes that have left the shared group, and adds new orphans.
void ProcessFamily::refresh() {
  std::erase_if(daemons_, [](pid_t pid) { return ::getpgid(pid) < 0; });
  for (const pid_t pid : std::exchange(processes_, {})) {
    if (pid == command_ || ::getsid(pid) == ::getsid(0)) add(pid);
  }
  for (const pid_t pid : orphans()) add(pid);
}

void ProcessFamily::signal_members(int in_shared_group, int in_other_groups) {
  refresh();
  for (std::vector<pid_t> due(processes_.begin(), processes_.end()); !due.empty();) {
    const pid_t pid = due.back();
    due.pop_back();
    const std::set<pid_t> children = children_of(pid);
    ::kill(pid, in_shared_group);
    for (const pid_t child : children) {
      if (processes_.contains(child)) continue;
      add(child);
      if (processes_.contains(child)) due.push_back(child);
    }
  }
  if (groups_.empty()) return;
  const std::map<pid_t, Kin> all = read_kin();
  for (std::size_t known = 0; known != groups_.size();) {
    known = groups_.size();
    for (const auto& [pid, kin] : all) {
      const auto parent = all.find(kin.parent);
      // A new group is found through its leader, the process that created it. getpgid() confirms
      // the leader, because /proc may belong to another PID namespace.
      const bool leads = kin.group == pid && ::getpgid(pid) == pid;
      if (leads && parent != all.end() && groups_.contains(parent->second.group)) {
        groups_.insert(pid);
      }
    }
  }
  for (const pid_t group : groups_) ::kill(-group, in_other_groups);
}

bool ProcessFamily::is_any_left() {
  std::erase_if(groups_, [](pid_t group) { return is_gone_after_reaping(-group); });
  std::erase_if(processes_, is_gone_after_reaping);
  refresh();
  return !groups_.empty() || !processes_.empty();
}

bool ProcessFamily::has_only_zombies() const {
  std::map<pid_t, Kin> members = read_kin();
  std::erase_if(members, [this](const auto& one) {
    return !processes_.contains(one.first) && !groups_.contains(one.second.group);
  });
  // With hidepid, /proc does not show the processes of other users.
  return !members.empty() &&
         std::ranges::all_of(members, [](const auto& one) { return one.second.state == 'Z'; });
}

}  // namespace conclave
