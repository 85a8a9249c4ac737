#include "daemon/operations/problems/without_systemd.h"

#include <algorithm>
#include <string>

#include "base/core/humanize.h"

namespace conclave::daemon::problems {

void advise_without_systemd(api::Problem& problem, const Facts& facts) {
  if (facts.nodes.empty()) return;
  const auto node = std::ranges::find(facts.nodes, problem.object, &NodeFacts::name);
  const bool is_known = node != facts.nodes.end();
  if ((is_known ? *node : facts.nodes.front()).own_config_dir.empty()) return;
  const std::string directory = is_known ? shell_word(node->own_config_dir) : "DIR/config";
  std::string& command = problem.command;
  if (command.starts_with("journalctl ")) {
    command = "conclave monitor";
  } else if (command.starts_with("conclave validate ")) {
    command = "conclave validate " + directory + " && conclave reload";
  } else if (command.starts_with("systemctl reload ")) {
    command = "conclave reload";
  } else if (command.starts_with("systemctl ")) {
    if (command.starts_with("systemctl restart ")) problem.remedy += " Stop the node first.";
    command = "conclave agent -config-dir " + directory;
  }
}

}  // namespace conclave::daemon::problems
