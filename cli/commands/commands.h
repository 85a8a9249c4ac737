#pragma once

/// The commands behind the table in dispatch.cc, one source file per family.

#include <cstdint>
#include <string>

#include "cli/commands/acl/acl_objects.h"
#include "cli/commands/command.h"

namespace conclave::cli {

// acl.cc: one function implements all commands that create, read and change ACL objects.
enum class AclAction : std::uint8_t { create, read, update, erase, list, clone };
int run_acl(AclKind kind, AclAction action, Terminal& terminal, const Arguments& arguments);
template <AclKind kind, AclAction action>
int run_acl(Terminal& terminal, const Arguments& arguments) {
  return run_acl(kind, action, terminal, arguments);
}
// acl_usage.cc
/// Returns the description and example that start the help of an `acl` subcommand.
std::string acl_usage(AclKind kind, AclAction action);
// acl_agent.cc
CommandFunction run_acl_bootstrap;
CommandFunction run_acl_set_agent_token;
// acl_templates.cc
CommandFunction run_acl_template_list;
CommandFunction run_acl_template_preview;
CommandFunction run_acl_template_read;
// acl_translate.cc
CommandFunction run_acl_translate_rules;
// agent_control.cc
CommandFunction run_info;
CommandFunction run_leave;
CommandFunction run_reload;
CommandFunction run_version;
// backup_schedule.cc
CommandFunction run_backup_now;
CommandFunction run_backup_schedule;
CommandFunction run_backup_status;
CommandFunction run_backup_stop;
// catalog.cc
CommandFunction run_catalog_datacenters;
CommandFunction run_catalog_nodes;
CommandFunction run_catalog_services;
// cluster.cc
CommandFunction run_cluster_join_token;
CommandFunction run_cluster_status;
CommandFunction run_force_leave;
CommandFunction run_join;
// cluster_security.cc
CommandFunction run_cluster_open;
CommandFunction run_cluster_rotate_ca;
CommandFunction run_cluster_secure;
// datacenters.cc
CommandFunction run_cluster_link;
CommandFunction run_cluster_link_token;
CommandFunction run_cluster_move_primary;
CommandFunction run_cluster_unlink;

// doctor.cc
CommandFunction run_doctor;
// elect.cc
CommandFunction run_elect;
// event.cc
CommandFunction run_event;
// identity.cc
CommandFunction run_zookeeper_identity_delete;
CommandFunction run_zookeeper_identity_list;
CommandFunction run_zookeeper_identity_set;
// import.cc
CommandFunction run_import;
// import_zookeeper.cc: run_import() calls it with the arguments other than the word `zookeeper`.
CommandFunction run_import_zookeeper;
// keygen.cc, keyring.cc
CommandFunction run_keygen;
CommandFunction run_keyring;
// kv_*.cc
CommandFunction run_kv_delete;
CommandFunction run_kv_diff;
CommandFunction run_kv_export;
CommandFunction run_kv_get;
CommandFunction run_kv_history;
CommandFunction run_kv_import;
CommandFunction run_kv_purge;
CommandFunction run_kv_put;
CommandFunction run_kv_undo;
// limit.cc
CommandFunction run_limit;
// lock.cc
CommandFunction run_lock;
// login.cc
CommandFunction run_login;
CommandFunction run_logout;
// maint.cc
CommandFunction run_maint;
// members.cc
CommandFunction run_members;
// mirror.cc
CommandFunction run_mirror_add;
CommandFunction run_mirror_list;
CommandFunction run_mirror_remove;
CommandFunction run_mirror_resync;

// monitor.cc
CommandFunction run_monitor;
CommandFunction run_once;
// operator_autopilot.cc
CommandFunction run_operator_autopilot_get_config;
CommandFunction run_operator_autopilot_set_config;
CommandFunction run_operator_autopilot_state;
// operator_feature_level.cc
CommandFunction run_operator_feature_level;
// operator_history.cc
CommandFunction run_operator_history;
// operator_raft.cc
CommandFunction run_operator_raft_list_peers;
CommandFunction run_operator_raft_remove_peer;
CommandFunction run_operator_raft_transfer_leader;
// operator_verify.cc
CommandFunction run_operator_verify;
// operator_wait_healthy.cc
CommandFunction run_operator_wait_healthy;
// queue.cc
CommandFunction run_queue_delete;
CommandFunction run_queue_list;
CommandFunction run_queue_put;
CommandFunction run_queue_retry;
// queue_take.cc
CommandFunction run_queue_take;
// rtt.cc
CommandFunction run_rtt;
// services.cc
CommandFunction run_services_deregister;
CommandFunction run_services_register;
// snapshot_*.cc
CommandFunction run_snapshot_restore;
CommandFunction run_snapshot_save;
// tls_*.cc
CommandFunction run_tls_ca_create;
CommandFunction run_tls_cert_create;
// top.cc
CommandFunction run_top;
// watch.cc
CommandFunction run_watch;
// why.cc
CommandFunction run_why;

}  // namespace conclave::cli
