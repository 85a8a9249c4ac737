#include "base/run/process_family.h"

#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>
#include <string>

#include "base/core/text.h"

namespace conclave {
namespace {

struct Kin {
  pid_t parent = 0;
  pid_t group = 0;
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
    char state = 0;
    if (Kin kin; fields >> state >> kin.parent >> kin.group) all[static_cast<pid_t>(*pid)] = kin;
  }
  return all;
}

}  // namespace

void ProcessFamily::send_signal(int number) {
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
  for (const pid_t group : groups_) ::kill(-group, number);
}

bool ProcessFamily::is_any_left() {
  std::erase_if(groups_, [](pid_t group) {
    while (::waitpid(-group, nullptr, WNOHANG) > 0) {
    }
    return ::kill(-group, 0) != 0;
  });
  return !groups_.empty();
}

}  // namespace conclave
