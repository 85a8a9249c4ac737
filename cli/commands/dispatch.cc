
#include <algorithm>
#include <ostream>

#include "base/core/similar.h"
#include "cli/commands/commands.h"
#include "cli/commands/overview.h"

namespace conclave::cli {
namespace {

constexpr Command commands_of_this_folder[] = {
    {"acl auth-method create", "Create an auth method",
     run_acl<AclKind::auth_method, AclAction::create>},
    {"acl auth-method delete", "Delete an auth method",
     run_acl<AclKind::auth_method, AclAction::erase>},
    {"acl auth-method list", "List auth methods", run_acl<AclKind::auth_method, AclAction::list>},
    {"acl auth-method read", "Show an auth method", run_acl<AclKind::auth_method, AclAction::read>},
    {"acl auth-method update", "Update an auth method",
     run_acl<AclKind::auth_method, AclAction::update>},
    {"acl binding-rule create", "Create a binding rule",
     run_acl<AclKind::binding_rule, AclAction::create>},
    {"acl binding-rule delete", "Delete a binding rule",
     run_acl<AclKind::binding_rule, AclAction::erase>},
    {"acl binding-rule list", "List binding rules",
     run_acl<AclKind::binding_rule, AclAction::list>},
    {"acl binding-rule read", "Show a binding rule",
     run_acl<AclKind::binding_rule, AclAction::read>},
    {"acl binding-rule update", "Update a binding rule",
     run_acl<AclKind::binding_rule, AclAction::update>},
    {"acl bootstrap", "Create the first management token", run_acl_bootstrap},
    {"acl policy create", "Create a policy", run_acl<AclKind::policy, AclAction::create>},
    {"acl policy delete", "Delete a policy", run_acl<AclKind::policy, AclAction::erase>},
    {"acl policy list", "List policies", run_acl<AclKind::policy, AclAction::list>},
    {"acl policy read", "Show a policy", run_acl<AclKind::policy, AclAction::read>},
    {"acl policy update", "Update a policy", run_acl<AclKind::policy, AclAction::update>},
    {"acl role create", "Create a role", run_acl<AclKind::role, AclAction::create>},
    {"acl role delete", "Delete a role", run_acl<AclKind::role, AclAction::erase>},
    {"acl role list", "List roles", run_acl<AclKind::role, AclAction::list>},
    {"acl role read", "Show a role", run_acl<AclKind::role, AclAction::read>},
    {"acl role update", "Update a role", run_acl<AclKind::role, AclAction::update>},
    {"acl set-agent-token", "Set a token for the agent's own requests", run_acl_set_agent_token},
    {"acl templated-policy list", "List policy templates", run_acl_template_list},
    {"acl templated-policy preview", "Show the policy that a template generates",
     run_acl_template_preview},
    {"acl templated-policy read", "Show a policy template", run_acl_template_read},
    {"acl token clone", "Create a token with the same permissions as another",
     run_acl<AclKind::token, AclAction::clone>},
    {"acl token create", "Create a token", run_acl<AclKind::token, AclAction::create>},
    {"acl token delete", "Delete a token", run_acl<AclKind::token, AclAction::erase>},
    {"acl token list", "List tokens", run_acl<AclKind::token, AclAction::list>},
    {"acl token read", "Show a token", run_acl<AclKind::token, AclAction::read>},
    {"acl token update", "Update a token", run_acl<AclKind::token, AclAction::update>},
    {"acl translate-rules", "Rewrite rules from before Consul 1.4", run_acl_translate_rules},
    {"backup now", "Make a scheduled backup's snapshot now", run_backup_now},
    {"backup schedule", "Turn scheduled backups on, or change their settings", run_backup_schedule},
    {"backup status", "Show the schedule and the last good backup", run_backup_status},
    {"backup stop", "Turn scheduled backups off", run_backup_stop},
    {"catalog datacenters", "List the datacenters", run_catalog_datacenters},
    {"catalog nodes", "List the nodes in the catalog", run_catalog_nodes},
    {"catalog services", "List the services in the catalog", run_catalog_services},
    {"cluster join-token", "Create a join token for new nodes of a secured cluster",
     run_cluster_join_token},
    {"cluster link", "Link this datacenter to another one, with a link token", run_cluster_link},
    {"cluster link-token", "Create a token with which another datacenter links to this one",
     run_cluster_link_token},
    {"cluster move-primary", "Make another datacenter the owner of global ACL objects",
     run_cluster_move_primary},
    {"cluster open", "Undo `cluster secure`", run_cluster_open},
    {"cluster rotate-ca", "Rotate the cluster's CA without downtime", run_cluster_rotate_ca},
    {"cluster secure", "Secure a running cluster: TLS, certificates and ACLs", run_cluster_secure},
    {"cluster status", "Show the security of each node, and links to other datacenters",
     run_cluster_status},
    {"cluster unlink", "Remove a datacenter from all others", run_cluster_unlink},
    {"doctor", "Find problems in the cluster and suggest fixes", run_doctor},
    {"elect", "Run a command on the elected leader, or show the leader", run_elect},
    {"event", "Fire a user event", run_event},
    {"force-leave", "Mark a failed member as left", run_force_leave},
    {"import", "Copy the data of a Consul, Conclave, etcd or ZooKeeper cluster", run_import},
    {"info", "Show the agent's statistics", run_info},
    {"join", "Tell the agent to join a cluster", run_join},
    {"keygen", "Generate an encryption key", run_keygen},
    {"keyring", "Show and change the cluster's encryption keys", run_keyring},
    {"kv delete", "Delete a key, or all keys under a prefix", run_kv_delete},
    {"kv diff", "Compare a prefix at two points in time", run_kv_diff},
    {"kv export", "Export keys and values as JSON", run_kv_export},
    {"kv get", "Show a key, or all keys under a prefix", run_kv_get},
    {"kv history", "Show the versions of a key, with author and time", run_kv_history},
    {"kv import", "Import keys and values from JSON", run_kv_import},
    {"kv purge", "Remove the values of a key or prefix from the history", run_kv_purge},
    {"kv put", "Write a key", run_kv_put},
    {"kv undo", "Revert a prefix to an earlier point in time", run_kv_undo},
    {"leave", "Leave the cluster and stop the agent", run_leave},
    {"limit", "Run a command under a cluster-wide rate limit", run_limit},
    {"lock", "Run a command while holding a lock", run_lock},
    {"login", "Get a token from an auth method", run_login},
    {"logout", "Delete a token created by `login`", run_logout},
    {"maint", "Put the node or a service into maintenance mode", run_maint},
    {"members", "List the members of the cluster", run_members},
    {"mirror add", "Copy keys and services of another datacenter, and keep them current",
     run_mirror_add},
    {"mirror list", "List the mirrors", run_mirror_list},
    {"mirror remove", "Stop mirroring", run_mirror_remove},
    {"mirror resync", "Restart a mirror that has stopped", run_mirror_resync},
    {"monitor", "Stream the agent's log", run_monitor},
    {"once", "Run a command on one host, once per period", run_once},
    {"operator autopilot get-config", "Show autopilot's configuration",
     run_operator_autopilot_get_config},
    {"operator autopilot set-config", "Update autopilot's configuration",
     run_operator_autopilot_set_config},
    {"operator autopilot state", "Show the health of the servers", run_operator_autopilot_state},
    {"operator feature-level", "Show the feature level, or raise it after an upgrade",
     run_operator_feature_level},
    {"operator history", "Show or change the history retention", run_operator_history},
    {"operator raft list-peers", "List the Raft peers", run_operator_raft_list_peers},
    {"operator raft remove-peer", "Remove a server from the Raft configuration",
     run_operator_raft_remove_peer},
    {"operator raft transfer-leader", "Transfer leadership to another server",
     run_operator_raft_transfer_leader},
    {"operator verify", "Check that all servers have the same state", run_operator_verify},
    {"operator wait-healthy", "Wait until all servers are healthy and this one has caught up",
     run_operator_wait_healthy},
    {"queue delete", "Remove tasks from a queue", run_queue_delete},
    {"queue list", "List queues, or the tasks of one", run_queue_list},
    {"queue put", "Add a task to a queue", run_queue_put},
    {"queue retry", "Retry dead-lettered tasks", run_queue_retry},
    {"queue take", "Take a task and run a command for it", run_queue_take},
    {"reload", "Tell the agent to reload its configuration", run_reload},
    {"rtt", "Estimate the round trip time between two nodes", run_rtt},
    {"services deregister", "Remove services from the agent", run_services_deregister},
    {"services register", "Register services with the agent", run_services_register},
    {"snapshot restore", "Restore the cluster's state from a snapshot", run_snapshot_restore},
    {"snapshot save", "Save the cluster's state to a file", run_snapshot_save},
    {"tls ca create", "Create a certificate authority for the cluster", run_tls_ca_create},
    {"tls cert create", "Create a certificate for a server, an agent or the command line",
     run_tls_cert_create},
    {"top", "Show a live view of leader, rates, latencies and critical checks", run_top},
    {"version", "Print the version", run_version},
    {"watch", "Run a command whenever watched data changes", run_watch},
    {"why", "Explain the state of a service, node, key or lock", run_why},
    {"zookeeper identity delete", "Delete an identity of ZooKeeper clients",
     run_zookeeper_identity_delete},
    {"zookeeper identity list", "List the identities of ZooKeeper clients",
     run_zookeeper_identity_list},
    {"zookeeper identity set", "Give an identity of ZooKeeper clients a password or a token",
     run_zookeeper_identity_set},
};

bool is_help(std::string_view word) {
  return word == "-h" || word == "-help" || word == "--help" || word == "help";
}

bool is_version(std::string_view word) {
  return word == "-v" || word == "-version" || word == "--version";
}

const Command* find_command(std::span<const Command> commands, std::string_view name) {
  const auto at = std::ranges::find(commands, name, &Command::name);
  return at == commands.end() ? nullptr : &*at;
}

/// `There is no command "kv putt". Did you mean "kv put"?` `group` is "kv " or "", `word` what
/// follows it.
void complain(std::ostream& err, std::span<const Command> commands, const std::string& group,
              const std::string& word) {
  std::vector<std::string_view> known;
  for (const Command& command : commands) {
    if (!command.name.starts_with(group)) continue;
    const std::string_view rest = command.name.substr(group.size());
    known.push_back(rest.substr(0, rest.find(' ')));
  }
  err << "There is no command \"" << group << word << "\".";
  const std::string_view meant = most_similar(word, known);
  if (!meant.empty()) err << " Did you mean \"" << group << meant << "\"?";
  err << "\n\n";
}

}  // namespace

std::span<const Command> client_commands() { return commands_of_this_folder; }

int dispatch(std::span<const Command> commands, std::string_view program, Terminal& terminal,
             const Arguments& arguments) {
  if (arguments.empty()) {
    terminal.err << overview(commands, program, "", terminal.is_screen);
    return exit_usage;
  }
  const std::string& first = arguments.front();
  if (is_help(first) && arguments.size() > 1 && !is_help(arguments[1])) {
    // `--help members` is `members --help`.
    Arguments turned(arguments.begin() + 1, arguments.end());
    turned.emplace_back("-h");
    return dispatch(commands, program, terminal, turned);
  }
  if (is_help(first)) {
    terminal.out << overview(commands, program, "", terminal.is_screen);
    return exit_ok;
  }
  std::string name = is_version(first) ? "version" : first;
  for (std::size_t used = 1;; ++used) {
    if (const Command* command = find_command(commands, name)) {
      const auto rest = arguments.begin() + static_cast<std::ptrdiff_t>(used);
      return command->run(terminal, Arguments(rest, arguments.end()));
    }
    const std::string group = name + " ";
    const bool is_group = std::ranges::any_of(
        commands, [&](const Command& command) { return command.name.starts_with(group); });
    if (!is_group) {
      const std::string above = name.substr(0, name.rfind(' ') + 1);
      complain(terminal.err, commands, above, name.substr(above.size()));
      terminal.err << overview(commands, program, above, terminal.is_screen);
      return above.empty() ? exit_usage : exit_failed;
    }
    const bool asks_help = used < arguments.size() && is_help(arguments[used]);
    if (used == arguments.size() || asks_help) {
      (asks_help ? terminal.out : terminal.err)
          << overview(commands, program, group, terminal.is_screen);
      return asks_help ? exit_ok : exit_failed;
    }
    name = group + arguments[used];
  }
}

}  // namespace conclave::cli
