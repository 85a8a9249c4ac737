// Triggers each rule's problem in isolation, and checks that it clears afterwards.

#include <gtest/gtest.h>

#include <set>

#include "daemon/operations/problems/evaluate.h"
#include "tests/unit/daemon_problems/healthy_facts.h"

namespace conclave::daemon::problems {
namespace {

using std::chrono::hours;

struct Cause {
  std::string_view rule;
  std::string_view object;
  void (*happen)(Facts&);
  std::string_view says;
};

const Cause causes[] = {
    {"agent_cut_off", "a1",
     [](Facts& f) { f = {.self = "a1", .is_server = false, .cut_off = "refused"}; },
     "could not be checked: refused."},
    {"cluster_exists", "s1",
     [](Facts& f) { f = {.self = "s1", .nodes = {{.name = "s1", .sign_of_life = "why"}}}; },
     "no second cluster runs: why."},
    {"not_bootstrapped", "s1", [](Facts& f) { f = {.self = "s1", .nodes = {{.name = "s1"}}}; },
     "bootstrap_expect is not set"},
    {"not_bootstrapped", "s1",
     [](Facts& f) { f = {.self = "s1", .nodes = {{.name = "s1", .bootstrap_expect = 3}}}; },
     "wait for 3 servers"},
    {"two_timelines", "",
     [](Facts& f) {
       f.nodes[1].other_timelines["10.0.0.9:8300"] = "why";
       f.nodes[0].foreign_servers["10.0.0.9"] = "it calls";
     },
     "a holder in each: why."},
    {"no_leader", "", [](Facts& f) { f.leader = ""; }, "2 of the 3 servers must be running"},
    {"server_left", "s1",
     [](Facts& f) {
       f.leader = "";
       f.nodes[1].leader_id = "2";
     },
     "s1 was removed from the cluster"},
    {"server_cut_off", "s1",
     [](Facts& f) {
       f.leader = "";
       f.nodes[1].leader_id = "2";
       f.nodes[1].server_ids = {f.nodes[0].id};
     },
     "has a leader, as s2 reports"},
    {"foreign_server", "s2", [](Facts& f) { f.nodes[1].foreign_servers["10.0.0.9:8301"] = "why"; },
     "with 10.0.0.9:8301, but they are separate clusters"},
    {"server_unreachable", "s2", [](Facts& f) { f.servers[1].is_unreachable = true; },
     "Server s2 (10.0.0.2) is not responding."},
    {"no_failure_tolerance", "", [](Facts& f) { f.failure_tolerance = 0; }, "One more server"},
    {"server_missing", "s4",
     [](Facts& f) {
       f.servers[2].is_voter = false;
       f.state.dead_servers = {{.name = "s4", .address = "10.0.0.4"}};
     },
     "Server s4 (10.0.0.4) stopped responding"},
    {"node_refused", "s4",
     [](Facts& f) { f.nodes[1].refused_nodes = {{"s3", "old"}, {"s4", "why"}}; },
     "s4 is running, but the cluster refuses it: why."},
    {"server_not_ready", "s2",
     [](Facts& f) {
       f.nodes[1].not_ready = "why";
       f.servers[1].health->healthy = false;
     },
     "Server s2 is not ready, and sends its clients to the others: why."},
    {"server_unhealthy", "s2",
     [](Facts& f) {
       f.servers[1].health->healthy = false;
       f.servers[1].health->last_index = 20;
     },
     "heard from the leader 4s ago and is 70 log entries behind"},
    {"too_few_servers", "", [](Facts& f) { f.nodes[2].bootstrap_expect = 5; },
     "has 3 servers, but bootstrap_expect is 5 on s3."},
    {"two_servers", "",
     [](Facts& f) {
       f.servers.pop_back();
       f.nodes = {{.name = "s1"}};
     },
     "Add a third."},
    {"read_replica_votes", "s3", [](Facts& f) { f.servers[2].health->is_read_replica = true; },
     "keeps its vote"},
    {"leader_unstable", "", [](Facts& f) { f.nodes[0].elections_won = 2; }, "elected 4 leaders"},
    {"clock_wrong", "s4", [](Facts& f) { f.nodes[0].misdated_peers = {{"s2", 60}, {"s4", 7200}}; },
     "behind that on s1"},
    {"clock_skew", "s2", [](Facts& f) { f.servers[1].clock_ahead = -hours(2); },
     "s2 is 2 hours behind"},
    {"clock_skew", "s1",
     [](Facts& f) { f.servers[1].clock_ahead = f.servers[2].clock_ahead = -hours(2); },
     "s1 is 2 hours ahead of"},
    {"versions_differ", "", [](Facts& f) { f.security->nodes[0].version = "1.1.0"; },
     "1.0.0 (s2 and s3) and 1.1.0 (s1)"},
    {"feature_level_low", "", [](Facts& f) { f.state.feature_level = 2; }, "feature level 2 of"},
    {"settings_differ", "", [](Facts& f) { f.nodes[1].settings.clear(); },
     "max_query_time (10m0s on s1, unset on s2 and 10m0s on s3)"},
    {"not_checked", "s2", [](Facts& f) { f.unchecked = {{"Server s2", "timeout", "s2"}}; },
     "Server s2 could not be checked: timeout."},

    {"quota_reached", "", [](Facts& f) { f.nodes[2].quota_bytes = 10; }, "has reached its quota"},
    {"quota_nearly_reached", "", [](Facts& f) { f.nodes[1].state_bytes = 95; }, "95% of its quota"},
    {"key_quota_nearly_reached", "",
     [](Facts& f) { f.nodes[1].key_quota_shares = {{"etcd /a/", 0.95}, {"kv", 0.5}}; },
     "full: etcd /a/ (95%)."},
    {"disk_reserve_reached", "s2", [](Facts& f) { f.nodes[1].reserved_bytes = 6e9; },
     "storage.free_space_min_bytes reserves 6"},
    {"no_room_for_snapshot", "s2", [](Facts& f) { f.nodes[1].reserved_bytes = 5e9; },
     "but a snapshot needs 5"},
    {"disk_low", "s3", [](Facts& f) { f.nodes[2].free_bytes = 1.5e9; }, "1.5 GB free"},
    {"disk_slow", "s2", [](Facts& f) { f.nodes[1].slow_disk_s = 4; }, "has waited 4.0 s"},
    {"log_deleted", "s3", [](Facts& f) { f.nodes[2].is_log_deleted = true; }, "were deleted"},
    {"log_in_doubt", "s3", [](Facts& f) { f.nodes[2].is_log_in_doubt = true; }, "may have lost"},
    {"history_split", "s3", [](Facts& f) { f.nodes[2].split_index = 7; }, "at entry 7"},
    {"writes_refused", "s1", [](Facts& f) { f.nodes[0].refused_writes = 1; },
     "rejected 1 write in"},
    {"audit_log_failing", "s2", [](Facts& f) { f.nodes[1].is_audit_failing = true; }, "audit log"},
    {"config_invalid", "s2", [](Facts& f) { f.nodes[1].is_config_invalid = true; }, "last reload"},
    {"connections_refused", "s2", [](Facts& f) { f.nodes[1].refused_connections = 7; },
     "limits.http_max_conns_per_client"},
    {"writes_slow", "s1", [](Facts& f) { f.nodes[0].commit_p99_ms = 700; }, "on s1 is 700 ms"},
    {"restart_needed", "s2", [](Facts& f) { f.nodes[1].settings_awaiting_restart = 2; },
     "2 changed settings"},
    {"check_flapping", "s2", [](Facts& f) { f.nodes[1].check_changes["web"] = 6; },
     "web (6 times)"},
    {"grpc_port_unavailable", "s2",
     [](Facts& f) { f.nodes[1].unavailable_grpc_addresses = {"127.0.0.1:8502 (in use)"}; },
     "at 127.0.0.1:8502 (in use)."},
    {"xds_updates_rejected", "s2", [](Facts& f) { f.nodes[1].rejecting_xds_streams = 2; },
     "on 2 streams"},
    {"xds_name_ambiguous", "s2", [](Facts& f) { f.nodes[1].ambiguous_xds_streams = 2; },
     "on 2 streams"},
    {"xds_limit_reached", "s2", [](Facts& f) { f.nodes[1].xds_limits_reached = 1; },
     "1 xDS stream exceeded"},
    {"background_job_failing", "s2", [](Facts& f) { f.nodes[1].failing_jobs[0].failing_s = 130; },
     "backups (for 2 min)"},

    {"memory_budget_spent", "s2",
     [](Facts& f) {
       f.nodes[1].clients = {
           .was_memory_spent = true, .largest_holder = "10.0.0.7", .largest_holder_bytes = 512};
     },
     "The largest holder was 10.0.0.7, with 512 B."},
    {"client_fills_pool", "s2",
     [](Facts& f) { f.nodes[1].crowded_pools = {{"streams", "a.setting", 200, "etcd:app", 160}}; },
     "the client etcd:app holds 160 of the 200 streams (a.setting)"},
    {"client_fills_jobs", "",
     [](Facts& f) { f.state.job_owners = {{1000, 800, 700}, {}, "10.0.0.7"}; },
     "10.0.0.7 has created 700 of the 1000 jobs"},
    {"client_dominates", "s2",
     [](Facts& f) { f.nodes[1].clients = {.dominant = "etcd:batch", .dominant_cpu = 0.85}; },
     "the client etcd:batch, which uses 85% of a core"},
    {"client_limited", "",
     [](Facts& f) {
       f.nodes[0].clients = {.dominant = "a", .limited = {"a"}};
       f.nodes[1].clients = {.limited = {"a", "b"}};
     },
     "2 clients: a and b."},

    {"certificate_expired", "s2", [](Facts& f) { f.nodes[1].certificates.push_back({-1, 9}); },
     "s2 has expired"},
    {"certificate_expiring", "s2", [](Facts& f) { f.nodes[1].certificates[0].left_s = 600; },
     "expires in 10 minutes and has not been renewed"},
    {"certificate_expiring", "a1",
     [](Facts& f) { f.security->nodes[3].certificate_ends = "1970-01-02T11:00:00Z"; },
     "a1 expires in 11 hours"},
    {"certificate_to_replace", "s2",
     [](Facts& f) { f.nodes[1].certificates.push_back({180'000, 9'000'000, false, "/a.crt"}); },
     "certificate /a.crt of s2 expires in 2 days. Replace"},
    {"certificate_to_replace", "s2",
     [](Facts& f) { f.nodes[1].certificates.push_back({7'000'000, 31'536'000}); }, "in 81 days"},
    {"ca_expiring", "s2",
     [](Facts& f) { f.nodes[1].authorities = {{"far", {16'000'000}}, {"near", {15'000'000}}}; },
     "\"near\" of s2 expires in 173 days"},
    {"ca_expiring", "s2",
     [](Facts& f) { f.nodes[1].authorities = {{.life = {-1}, .is_in_chain = false}}; },
     "has expired"},
    {"ca_expired", "s2", [](Facts& f) { f.nodes[1].authorities = {{"old", {-1}}}; },
     "A restart does not help"},
    {"ca_copies_expiring", "s1",
     [](Facts& f) {
       for (NodeFacts& node : f.nodes)
         node.authorities = {{.life = {600, 900, true}, .is_renewed = true}};
     },
     "before the renewal expires in 10 minutes"},
    {"security_unfinished", "", [](Facts& f) { f.security->step = "known"; }, "at step known"},
    {"server_unreachable", "s2",
     [](Facts& f) {
       f.servers[1].is_unreachable = true;
       f.nodes[0].refused_calls[f.servers[1].address] = "why";
     },
     "the last call from s1 was refused: why."},
    {"catalog_sync_failing", "a1", [](Facts& f) { f.security->nodes[3].sync_problem = "denied"; },
     "out of date there: denied"},
    {"address_lost", "a1", [](Facts& f) { f.security->nodes[3].address_problem = "10.0.0.4"; },
     "does not have: 10.0.0.4."},
    {"address_lost", "s1", [](Facts& f) { f.nodes[0].address_problem = "10.0.0.1"; },
     "does not have: 10.0.0.1."},
    {"node_copied", "10.0.0.9", [](Facts& f) { f.security->nodes[3].copy_address = "10.0.0.9"; },
     "the data directory of a1"},
    {"security_step_failing", "a1", [](Facts& f) { f.security->nodes[3].problem = "no key"; },
     "security settings: no key"},
    {"ca_rotation_unfinished", "", [](Facts& f) { f.security->rotation = "signing"; },
     "in phase signing"},
    {"key_rotation_unfinished", "", [](Facts& f) { f.nodes[1].keyring_unfinished_s = 60; },
     "still accepted by s2."},

    {"service_down", "web", [](Facts& f) { f.state.failing_services = {{"web", 2, 2}}; },
     "No healthy instances of web."},
    {"service_down", "web",
     [](Facts& f) {
       f.state.failing_services = {
           {"web", 1, 1, FailingCheck{.node = "a", .maintenance_of = "web-1"}}};
     },
     "`conclave maint -disable -node=a -service=web-1`"},
    {"service_in_panic", "web",
     [](Facts& f) {
       f.state.failing_services = {{.name = "web", .instances = 1, .is_in_panic = true}};
     },
     "web is in panic mode"},
    {"service_degraded", "web",
     [](Facts& f) { f.state.failing_services = {{"web", 5, 2, FailingCheck{}}, {"db", 5, 2}}; },
     "failing: 2 of 5."},
    {"node_down", "a1", [](Facts& f) { f.state.failed_nodes = {"a1"}; }, "No response from a1."},
    {"node_without_agent", "n", [](Facts& f) { f.state.nodes_without_agent = {"n"}; },
     "shows n as alive"},
    {"node_check_failing", "a1", [](Facts& f) { f.state.node_checks = {{"a1", "disk", "full"}}; },
     "A check of node a1"},
    {"statuses_held", "", [](Facts& f) { f.held_leases = f.agentless.held_statuses = 20; },
     "the status of 20 agents and 20 checks"},
    {"probes_moved", "", [](Facts& f) { f.agentless.moved_probes = 2; }, "no answer to 2 checks"},
    {"deregistrations_held", "", [](Facts& f) { f.agentless.held_deregistrations = 12; },
     "keeps the instances of 12 overdue checks."},
    {"checks_not_run", "db", [](Facts& f) { f.agentless.unrunnable = {{"db", 2, "c", "why"}}; },
     "cannot run 2 checks of node db"},
    {"agentless_name_taken", "", [](Facts& f) { f.agentless.is_name_taken = true; },
     "Another node has the name agentless"},
    {"instance_id_shared", "web", [](Facts& f) { f.state.shared_ids = {{"web", "w", "a", "b"}}; },
     "share the ID w: b has replaced a"},
    {"instance_id_split", "db",
     [](Facts& f) { f.state.split_ids = {{"db", "p", {"a", "b"}, true}}; }, "is listed at a, b."},
    {"address_host_only", "web", [](Facts& f) { f.state.host_only = {{"web", "n", "10.88.0.2"}}; },
     "10.88.0.2, on Podman's bridge network"},
    {"job_failed", "j", [](Facts& f) { f.state.jobs = {{"j", 0, true, "a1", 3}}; },
     "job j on a1 exited with 3."},
    {"job_failed", "j", [](Facts& f) { f.state.jobs = {{"j", 0, true}}; }, "job j lost its lock"},
    {"job_missed", "j", [](Facts& f) { f.state.jobs = {{"j", 2}}; }, "for 2 periods"},
    {"dead_letters", "mails", [](Facts& f) { f.state.queues[0].dead = 1; }, "has 1 dead letter."},
    {"queue_stalled", "mails", [](Facts& f) { f.state.queues[0].oldest_ready_at -= hours(3); },
     "1 ready task and no active worker"},
    {"lock_contended", "standby", [](Facts& f) { f.state.locks[0].waiting = 100; },
     "100 waiters, and the first has waited for 24 hours"},

    {"datacenter_unreachable", "dc2", [](Facts& f) { f.federation.datacenters[0].is_up = false; },
     "move-primary -force DATACENTER` and then `conclave cluster unlink dc2`"},
    {"datacenter_conflict", "dc2",
     [](Facts& f) { f.federation.datacenters[0].superseded_server = "old1"; }, "refuses old1"},
    {"datacenter_degraded", "dc2", [](Facts& f) { f.federation.datacenters[0].servers_up = 2; },
     "Only 2 of the 3 servers of dc2"},
    {"primary_moved", "dc2", [](Facts& f) { f.federation.datacenters[0].primary = "dc3"; },
     "dc2 follows dc3"},
    {"primaries_differ", "dc3", [](Facts& f) { f.federation.datacenters[1].primary = "dc3"; },
     "here it is dc2"},
    {"acl_replication_failing", "", [](Facts& f) { f.federation.replication_problem = "denied"; },
     "still work here: denied."},
    {"mirror_stopped", "dc2", [](Facts& f) { f.federation.mirrors[0].status = "stopped"; },
     "has stopped, and its data is 1m30s old"},
    {"mirror_behind", "dc2", [](Facts& f) { f.federation.mirrors[0].status = "loading"; },
     "is loading"},

    {"etcd_alarm", "", [](Facts& f) { f.etcd.alarms = {{"NOSPACE"}, {"NOSPACE"}}; },
     "the alarm NOSPACE."},
    {"etcd_import_unfinished", "", [](Facts& f) { f.etcd.is_importing = true; }, "from etcd"},
    {"client_ca_unused", "", [](Facts& f) { f.nodes[1].unused_client_cas = {"tls.etcd"}; },
     "On s2, clients need no certificate, although a CA is set in tls.etcd."},
    {"etcd_certificates_bypassed", "",
     [](Facts& f) { f.accepts_any_node = f.nodes[1].etcd_needs_certificates = true; },
     "any host can join"},
    {"etcd_port_cleartext", "",
     [](Facts& f) { f.etcd.servers[1].client_url = "http://127.example:2379"; },
     "of s2 has no TLS"},
    {"etcd_port_missing", "", [](Facts& f) { f.etcd.servers[2].client_url = ""; }, "over to s3."},
    {"zookeeper_import_unfinished", "", [](Facts& f) { f.zookeeper.is_importing = true; },
     "from ZooKeeper"},
    {"zookeeper_identity_broken", "", [](Facts& f) { f.zookeeper.broken_identities = 2; },
     "2 ZooKeeper identities do not work"},
    {"etcd_clients_unpermitted", "",
     [](Facts& f) { f.unpermitted_clients = {{"etcd", "10.0.0.7"}}; }, "permission: 10.0.0.7."},
    {"zookeeper_clients_unpermitted", "",
     [](Facts& f) { f.unpermitted_clients = {{"zookeeper", "10.0.0.7", {"sasl:kafka"}}}; },
     "sasl:kafka at 10.0.0.7."},
    {"zookeeper_identity_unpermitted", "", [](Facts& f) { f.zookeeper.unpermitted_identities = 1; },
     "1 ZooKeeper identity has no"},
    {"zookeeper_users_unprotected", "",
     [](Facts& f) {
       f.zookeeper.sasl_users = 1;
       f.has_access_control = false;
     },
     "do not restrict"},
    {"zookeeper_sessions_expiring", "",
     [](Facts& f) { f.nodes[0].expired_zookeeper_sessions = 11; }, "11 ZooKeeper sessions"},
    {"zookeeper_port_cleartext", "",
     [](Facts& f) { f.zookeeper.servers[0].address = "0.0.0.0:2181"; }, "of s1 has no TLS"},
    {"zookeeper_port_missing", "", [](Facts& f) { f.zookeeper.servers[2].address = ""; },
     "over to s3."},

    {"backup_failing", "", [](Facts& f) { f.backups->error = "disk full"; },
     "failing: disk full. Losing all servers would lose the writes of the last 7 minutes."},
    {"backup_lagging", "", [](Facts& f) { f.backups->is_lagging = true; }, "last 7 minutes"},
    {"backup_lagging", "",
     [](Facts& f) { f.backups = api::BackupReport{.enabled = true, .is_lagging = true}; },
     "Nothing can be restored yet."},
    {"backup_overdue", "", [](Facts& f) { f.backups->is_overdue = true; }, "is 15 hours old"},
    {"backup_test_failed", "", [](Facts& f) { f.backups->test.emplace().error = "part 3 differs"; },
     "failed: part 3 differs."},
    {"recovery_unconfirmed", "", [](Facts& f) { f.backups->is_paused = true; },
     "its backups are paused"},
    {"backup_destination_unsafe", "s2",
     [](Facts& f) { f.nodes[1].is_backup_destination_unsafe = true; }, "s2 writes backups"},
    {"replicas_disagree", "",
     [](Facts& f) { f.verification->last->result = api::verification_result::disagreement; },
     "the same state. Summary. Advice."},
    {"replica_differed", "",
     [](Facts& f) { f.verification->last->result = api::verification_result::differed; },
     "differed. Summary. Advice."},
    {"verification_overdue", "", [](Facts& f) { f.verification->age_seconds += 2; },
     "has passed for 3 hours."},
};

TEST(PeerNotes, a_refusal_ends_when_its_peer_is_a_live_member) {
  Facts facts = healthy_facts();
  const std::size_t others = evaluate(facts).notes.size();
  facts.nodes[0].refused_callers["10.0.0.9"] = "why";
  facts.nodes[1].refused_calls["10.0.0.9:8300"] = "why";
  EXPECT_EQ(evaluate(facts).notes.size(), others + 2);
  facts.state.live_hosts = {"10.0.0.9"};
  EXPECT_EQ(evaluate(facts).notes.size(), others);
}

TEST(Rules, each_cause_gives_exactly_its_problem_until_it_ends) {
  Ledger ledger;
  const auto examine = [&](const Facts& facts, std::string now) {
    api::ProblemReport report = evaluate(facts);
    report.checked_at = std::move(now);
    ledger.date(report, true);
    return report.problems;
  };
  for (const Cause& cause : causes) {
    SCOPED_TRACE(cause.rule);
    Facts facts = healthy_facts();
    cause.happen(facts);
    examine(facts, "2030-01-01T00:00:00.5Z");
    const std::vector<api::Problem> found = examine(facts, "2030-01-01T00:00:05Z");
    ASSERT_EQ(found.size(), 1u) << (found.empty() ? "" : found.back().name);
    EXPECT_EQ(found[0].name, cause.rule);
    EXPECT_EQ(found[0].object, cause.object);
    EXPECT_EQ(found[0].since, "2030-01-01T00:00:00Z");
    EXPECT_TRUE(found[0].text().contains(cause.says)) << found[0].text();
    EXPECT_FALSE(found[0].command.empty());
    EXPECT_TRUE(examine(healthy_facts(), "2030-01-01T00:00:10Z").empty());
  }
}

TEST(Rules, each_has_a_cause_and_a_name_of_its_own) {
  std::set<std::string_view> caused;
  for (const Cause& cause : causes) caused.insert(cause.rule);
  for (const Rule& rule : all_rules()) EXPECT_EQ(caused.erase(rule.name), 1u) << rule.name;
}

TEST(Rules, ordinary_states_are_no_problem) {
  void (*const changes[])(Facts&) = {
      [](Facts& f) { f.backups = api::BackupReport{}; },
      [](Facts& f) {
        f.verification = {.interval = "0s", .is_available = true, .age_seconds = ~0u};
      },
      [](Facts& f) { f.verification = {.interval = "1h0m0s", .age_seconds = ~0u}; },
      [](Facts& f) { f.etcd = {.servers = {{"1", "s1"}}, .alarms = {{"NOSPACE"}}}; },
      [](Facts& f) { f.zookeeper = {.is_in_use = true, .servers = {{"1", "s1"}}}; },
      [](Facts& f) {
        f.has_access_control = false;
        f.zookeeper.servers[0].address = "0.0.0.0:2181";
      },
      [](Facts& f) { f.nodes[0].expired_zookeeper_sessions = 10; },
      [](Facts& f) {
        f.nodes[0].expired_zookeeper_sessions = 40;
        f.zookeeper.sessions = 900;
      },
      [](Facts& f) { f.state.queues = {{.name = "busy", .ready = 9, .taken = 1}}; },
      [](Facts& f) { f.nodes[0].free_bytes.reset(); },
      [](Facts& f) { f.nodes[0].keyring_unfinished_s = 45; },
      [](Facts& f) { f.nodes[0].authorities = {{.life = {600, 900}, .is_root = false}}; },
      [](Facts& f) { f.nodes[0].authorities = {{.life = {-1, 900, true}, .is_renewed = true}}; },
      [](Facts& f) { f.nodes[0].refused_callers["10.0.0.9"] = "why"; },
  };
  for (const auto& change : changes) {
    Facts facts = healthy_facts();
    change(facts);
    const std::vector<api::Problem> found = evaluate(facts).problems;
    EXPECT_TRUE(found.empty()) << found.front().evidence;
  }
}

TEST(Rules, a_new_server_may_await_its_vote_for_a_minute) {
  Facts facts = healthy_facts();
  facts.failure_tolerance = 0;
  facts.servers[2].is_voter = false;
  facts.servers[2].health = ServerHealth{.healthy = true, .stable_since = facts.now};
  EXPECT_TRUE(evaluate(facts).problems.empty());
  EXPECT_EQ(evaluate(facts).notes.back(), "Servers: s3 has just joined, and does not vote yet.");
  facts.now += std::chrono::minutes(1);
  EXPECT_EQ(evaluate(facts).problems.at(0).name, "no_failure_tolerance");
}

TEST(Rules, a_replaced_server_is_noted_while_its_certificate_is_valid) {
  Facts facts = healthy_facts();
  facts.security = api::SecurityReport{};
  facts.security->step = "closed";
  const std::vector<std::string> usual = evaluate(facts).notes;
  facts.state.dead_servers.emplace_back().name = "s9";
  EXPECT_TRUE(evaluate(facts).problems.empty());
  EXPECT_TRUE(evaluate(facts).notes.back().ends_with("with `conclave force-leave s9`."));
  facts.security->step = "open";
  EXPECT_EQ(evaluate(facts).notes, usual);
}

TEST(Rules, no_command_needs_systemd_on_nodes_without_a_unit) {
  for (const Cause& cause : causes) {
    Facts facts = healthy_facts();
    cause.happen(facts);
    if (facts.nodes.empty()) continue;
    for (NodeFacts& node : facts.nodes) node.own_config_dir = "/srv/a/config";
    const std::string command = evaluate(facts).problems.at(0).command;
    for (const char* word : {"systemctl", "journalctl", "/etc/conclave"}) {
      EXPECT_FALSE(command.contains(word)) << cause.rule << ": " << command;
    }
  }
}

TEST(Rules, failing_background_jobs_are_left_out_without_a_leader) {
  Facts facts = healthy_facts();
  facts.leader = "";
  facts.nodes[0].failing_jobs[0].failing_s = 600;
  EXPECT_EQ(evaluate(facts).problems.size(), 1u);
}

}  // namespace
}  // namespace conclave::daemon::problems
