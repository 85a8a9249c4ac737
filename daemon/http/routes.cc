#include "daemon/http/routes.h"

#include "daemon/federation/acl_copy.h"
#include "daemon/federation/mirror_feed.h"
#include "daemon/http/federation/failover.h"
#include "daemon/http/operator/clients.h"
#include "daemon/http/operator/defrag.h"
#include "daemon/http/parameters.h"
#include "daemon/http/views/obstacle_view.h"
#include "daemon/request/path.h"

namespace conclave::daemon {

namespace {

using enum api::Method;
using enum Permission;
using enum Scope;
using enum AnsweredBy;

constexpr Endpoint server_endpoints[] = {
    {get, "/v1/kv/", kv::get, parts, own, any_server, Body::kv_value},
    {put, "/v1/kv/", kv::put, parts, own, any_server, Body::kv_value},
    {del, "/v1/kv/", kv::remove, parts, own, any_server, Body::kv_value},
    {put, "/v1/txn", txn::run, parts, own, any_server, Body::transaction},

    {put, "/v1/session/create", session::create, parts},
    {put, "/v1/session/destroy/", session::destroy, parts},
    {put, "/v1/session/renew/", session::renew, parts},
    {get, "/v1/session/info/", session::info, parts},
    {get, "/v1/session/list", session::list, parts},
    {get, "/v1/session/node/", session::of_node, parts},
    {get, "/v1/session/locks", session::locks, parts},

    {get, "/v1/lock/", lock::read, parts},
    {put, "/v1/lock/", lock::take, parts},
    {del, "/v1/lock/", lock::release, parts},
    {put, "/v1/lock/*/renew", lock::renew, parts},
    {get, "/v1/lock/*/check", lock::check, parts},
    {get, "/v1/locks", lock::list, parts},

    {get, "/v1/once", once::list, parts},
    {get, "/v1/once/", once::read, parts},
    {put, "/v1/once/", once::begin, parts},
    {del, "/v1/once/", once::forget, parts},
    {put, "/v1/once/*/end", once::end, parts},

    {get, "/v1/queue/", queue::read, parts},
    {put, "/v1/queue/", queue::put, parts, own, any_server, Body::kv_value},
    {del, "/v1/queue/", queue::finish, parts},
    {put, "/v1/queue/*/take", queue::take, parts},
    {put, "/v1/queue/*/renew", queue::renew, parts},
    {put, "/v1/queue/*/return", queue::give_back, parts},
    {put, "/v1/queue/*/retry", queue::retry, parts},
    {get, "/v1/queues", queue::list, parts},

    {get, "/v1/history/key/", history::versions, parts},
    {del, "/v1/history/key/", history::purge, parts},
    {get, "/v1/history/diff/", history::differences, parts},
    {put, "/v1/history/undo/", history::undo, parts},

    {get, "/v1/stream", stream::watch, parts},

    {get, "/v1/etcd/status", etcd_view::status, operator_read},
    {get, "/v1/etcd/keys", etcd_view::keys, parts},
    {get, "/v1/etcd/key", etcd_view::key, parts},
    {get, "/v1/etcd/changes", etcd_view::changes, parts},
    {get, "/v1/etcd/leases", etcd_view::leases, parts},
    {get, "/v1/etcd/lease/", etcd_view::lease, parts},
    {get, "/v1/internal/ui/search", search_view::names, parts},
    {get, "/v1/internal/ui/obstacles", obstacle_view::list, parts},
    {get, "/v1/internal/ui/traffic/", obstacle_view::traffic, parts},

    {get, "/v1/zookeeper/status", zookeeper_view::status, operator_read},
    {get, "/v1/zookeeper/node", zookeeper_view::node, parts},
    {get, "/v1/zookeeper/sessions", zookeeper_view::sessions, operator_read},
    {get, "/v1/zookeeper/session/", zookeeper_view::session, operator_read},
    {get, "/v1/zookeeper/watches", zookeeper_view::watches, operator_read},
    {get, "/v1/zookeeper/identities", zookeeper_view::identities, parts},
    {put, "/v1/zookeeper/identity", zookeeper_view::set_identity, acl_write},
    {del, "/v1/zookeeper/identity", zookeeper_view::remove_identity, acl_write},
    {put, "/v1/zookeeper/import", zookeeper_view::import_part, acl_write, own, any_server,
     Body::import},

    {get, "/v1/catalog/datacenters", catalog::datacenters, none, any},
    {get, "/v1/catalog/nodes", catalog::nodes, parts},
    {get, "/v1/catalog/services", catalog::services, parts},
    {get, "/v1/catalog/service/", catalog::service, parts},
    {get, "/v1/catalog/node/", catalog::node, parts},
    {get, "/v1/catalog/node-services/", catalog::node_services, parts},
    {put, "/v1/catalog/register", catalog::register_node, parts},
    {put, "/v1/catalog/deregister", catalog::deregister_node, parts},

    {get, "/v1/health/service/", health::service, parts},
    {get, "/v1/health/checks/", health::checks, parts},
    {get, "/v1/health/node/", health::node, parts},
    {get, "/v1/health/state/", health::state, parts},

    {get, "/v1/datacenters/service/", federation::service, parts, here},
    {get, "/v1/pick/", pick::instance, parts},

    {get, "/v1/internal/ui/services", interface::services, parts},
    {get, "/v1/internal/ui/nodes", interface::nodes, parts},
    {get, "/v1/internal/ui/node/", interface::node, parts},

    {put, "/v1/event/fire/", event::fire, parts},
    {get, "/v1/event/list", event::list, parts, here},

    {get, "/v1/query", query::list, parts},
    {post, "/v1/query", query::create, parts},
    {get, "/v1/query/*/execute", query::execute, parts},
    {get, "/v1/query/*/explain", query::explain, parts},
    {get, "/v1/query/", query::get, parts},
    {put, "/v1/query/", query::update, parts},
    {del, "/v1/query/", query::remove, parts},

    {get, "/v1/coordinate/datacenters", coordinate::datacenters, none, any},
    {get, "/v1/coordinate/nodes", coordinate::nodes, parts},
    {get, "/v1/coordinate/node/", coordinate::node, parts},
    {put, "/v1/coordinate/update", coordinate::update, parts},

    {get, "/v1/agent/connect/ca/roots", ca::roots, none},
    {get, "/v1/connect/ca/roots", ca::roots, none},

    {get, "/v1/status/leader", status::leader, none},
    {get, "/v1/status/peers", status::peers, none},

    {get, "/v1/snapshot", snapshot::save, acl_write},
    {put, "/v1/snapshot", snapshot::restore, acl_write, own, any_server, Body::archive},
    {get, "/v1/internal/restore-part/", snapshot::list_part, acl_write},
    {put, "/v1/internal/restore-part/", snapshot::restore_part, acl_write, own, any_server,
     Body::import},

    {get, "/v1/operator/raft/configuration", servers::configuration, operator_read, own,
     leader_unless_stale},
    {del, "/v1/operator/raft/peer", servers::remove_peer, operator_write, own, leader},
    {post, "/v1/operator/raft/transfer-leader", servers::transfer_leader, operator_write, own,
     leader},
    {get, "/v1/operator/configuration", servers::settings, operator_read},
    {get, "/v1/operator/autopilot/configuration", autopilot::read_configuration, operator_read, own,
     leader},
    {put, "/v1/operator/autopilot/configuration", autopilot::write_configuration, operator_write,
     own, leader},
    {get, "/v1/operator/autopilot/health", autopilot::health, operator_read, own, leader},
    {get, "/v1/operator/autopilot/state", autopilot::state, operator_read, own, leader},
    {get, "/v1/operator/history", history::read_configuration, operator_read, own, leader},
    {put, "/v1/operator/history", history::write_configuration, operator_write, own, leader},
    {get, "/v1/operator/backup", backups::report, operator_read, own, leader_unless_stale},
    {put, "/v1/operator/backup", backups::schedule, acl_write, own, leader},
    {del, "/v1/operator/backup", backups::stop, acl_write, own, leader},
    {post, "/v1/operator/backup/snapshot", backups::request, acl_write, own, leader},
    {post, "/v1/operator/confirm-recovery", backups::confirm_recovery, acl_write, own, leader},
    {get, "/v1/operator/verification", verification::read, operator_read},
    {put, "/v1/operator/verification", verification::begin, operator_write},
    {get, "/v1/operator/defrag", defrag::report, operator_read, own, leader},
    {put, "/v1/operator/defrag", defrag::begin, operator_write, own, leader},
    {get, "/v1/operator/problems", servers::list_problems, parts},
    {get, "/v1/operator/recent-metrics", servers::recent_metrics, operator_read},
    {get, "/v1/operator/clients", client_routes::list, operator_read},
    {put, "/v1/operator/clients/limit", client_routes::limit, operator_write},
    {del, "/v1/operator/clients/limit", client_routes::lift, operator_write},
    {post, "/v1/operator/clients/disconnect", client_routes::disconnect, operator_write},
    {get, "/v1/operator/usage", servers::usage, operator_read},
    {get, "/v1/operator/feature-level", upgrade::read_level, operator_read},
    {put, "/v1/operator/feature-level", upgrade::raise_level, operator_write},
    {post, "/v1/operator/restore-plan", snapshot::plan_restore, acl_write, own, any_server,
     Body::archive},
    {get, "/v1/operator/security", security::report, operator_read, own, leader},
    {put, "/v1/operator/security", security::change, acl_write, own, leader},
    {post, "/v1/operator/security/pass", security::create_join_token, acl_write, own, leader},
    {del, "/v1/operator/security/pass/", security::remove_join_token, acl_write, own, leader},
    {get, "/v1/operator/datacenters", federation::report, operator_read, own, leader_unless_stale},
    {del, "/v1/operator/datacenters/", federation::unlink, operator_write, own, leader},
    {post, "/v1/operator/link-token", federation::create_link_token, acl_write, own, leader},
    {put, "/v1/operator/link", federation::link, acl_write, own, leader},
    {put, "/v1/operator/primary", federation::set_primary, acl_write, own, leader},
    {put, "/v1/operator/mirror/", federation::add_mirror, acl_write, own, leader},
    {del, "/v1/operator/mirror/", federation::remove_mirror, acl_write, own, leader},
    {get, "/v1/operator/keyring", keyring::list, keyring_read, own, leader},
    {post, "/v1/operator/keyring", keyring::install, keyring_write, own, leader},
    {put, "/v1/operator/keyring", keyring::use, keyring_write, own, leader},
    {del, "/v1/operator/keyring", keyring::remove, keyring_write, own, leader},

    // These look at the token themselves, so that everything is of one state.
    {put, "/v1/acl/bootstrap", acl::bootstrap, none, primary, leader},
    {post, "/v1/acl/login", acl::login, none},
    {post, "/v1/acl/logout", acl::logout, parts, primary},
    {post, "/v1/acl/oidc/auth-url", acl::begin_oidc, none},
    {post, "/v1/acl/oidc/callback", acl::finish_oidc, none},
    {get, "/v1/acl/replication", acl::replication, none},
    {get, "/v1/acl/policies", acl::list_policies, parts},
    {put, "/v1/acl/policy", acl::create_policy, parts, primary},
    {get, "/v1/acl/policy/", acl::get_policy, parts},
    {put, "/v1/acl/policy/", acl::update_policy, parts, primary},
    {del, "/v1/acl/policy/", acl::delete_policy, parts, primary},
    {get, "/v1/acl/policy/name/", acl::get_policy_by_name, parts},
    {get, "/v1/acl/roles", acl::list_roles, parts},
    {put, "/v1/acl/role", acl::create_role, parts, primary},
    {get, "/v1/acl/role/", acl::get_role, parts},
    {put, "/v1/acl/role/", acl::update_role, parts, primary},
    {del, "/v1/acl/role/", acl::delete_role, parts, primary},
    {get, "/v1/acl/role/name/", acl::get_role_by_name, parts},
    {get, "/v1/acl/binding-rules", acl::list_binding_rules, parts},
    {put, "/v1/acl/binding-rule", acl::create_binding_rule, parts},
    {get, "/v1/acl/binding-rule/", acl::get_binding_rule, parts},
    {put, "/v1/acl/binding-rule/", acl::update_binding_rule, parts},
    {del, "/v1/acl/binding-rule/", acl::delete_binding_rule, parts},
    {get, "/v1/acl/auth-methods", acl::list_auth_methods, parts},
    {put, "/v1/acl/auth-method", acl::create_auth_method, parts},
    {get, "/v1/acl/auth-method/", acl::get_auth_method, parts},
    {put, "/v1/acl/auth-method/", acl::update_auth_method, parts},
    {del, "/v1/acl/auth-method/", acl::delete_auth_method, parts},
    {get, "/v1/acl/tokens", acl::list_tokens, parts},
    {put, "/v1/acl/token", acl::create_token, parts, primary},
    {get, "/v1/acl/token/self", acl::get_own_token, parts},
    {get, "/v1/acl/token/", acl::get_token, parts},
    {get, "/v1/acl/token/*/rights", acl::permissions, parts},
    {put, "/v1/acl/token/", acl::update_token, parts, primary},
    {del, "/v1/acl/token/", acl::delete_token, parts, primary},
    {get, "/v1/acl/templated-policies", acl::list_templates, parts},
    {get, "/v1/acl/templated-policy/name/", acl::get_template, parts},
    {post, "/v1/acl/templated-policy/preview/", acl::preview_template, parts},
    {post, "/v1/internal/acl/authorize", acl::authorize, parts},
    {get, "/v1/internal/acl/grant", acl::grant, parts},

    {put, "/v1/acl/create", acl::removed, none, any},
    {put, "/v1/acl/update", acl::removed, none, any},
    {put, "/v1/acl/destroy/", acl::removed, none, any},
    {get, "/v1/acl/info/", acl::removed, none, any},
    {put, "/v1/acl/clone/", acl::removed, none, any},
    {get, "/v1/acl/list", acl::removed, none, any},
    {post, "/v1/acl/rules/translate", acl::removed, none, any},
    {get, "/v1/acl/rules/translate/", acl::removed, none, any},
};

constexpr Endpoint federation_endpoints[] = {
    {get, acl_export_path, federation::export_objects, parts},
    {get, mirror_feed_path, federation::feed_mirror, parts},
    {get, remote_query_path, federation::execute, parts},
    {get, "/v1/internal/wan-members", federation::servers, none, any},
};

}  // namespace

void add_server_routes(api::Router& router, ServerContext& context) {
  router.admit_through(context.admission,
                       [at = &context](const api::Request& request, const api::Call& call) {
                         return admit(*at, requester_of(request, *at->settings), call);
                       });
  add_endpoints(router, context, server_endpoints);
  add_mesh_routes(router, context);
}

void add_federation_routes(api::Router& router, ServerContext& context) {
  add_endpoints(router, context, federation_endpoints);
}

}  // namespace conclave::daemon
