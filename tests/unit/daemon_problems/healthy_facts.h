#pragma once

#include <chrono>
#include <string>

#include "daemon/core/command/feature_level.h"
#include "daemon/operations/problems/facts.h"

namespace conclave::daemon::problems {

/// Three servers, which use every feature and have no problem. The time is 1970-01-02.
inline Facts healthy_facts() {
  Facts facts{.now = std::chrono::days(1), .self = "s1", .leader = "s1", .failure_tolerance = 1};
  facts.security = api::SecurityReport{.step = "closed", .certificate_ttl = "72h0m0s"};
  for (const std::string n : {"1", "2", "3"}) {
    const ServerHealth health{.status = "alive",
                              .leader = n == "1",
                              .healthy = true,
                              .last_contact = std::chrono::seconds(4),
                              .last_index = 90};
    facts.servers.push_back({.name = "s" + n,
                             .address = "10.0.0." + n + ":8300",
                             .health = health,
                             .clock_ahead = Nanos{}});
    facts.nodes.push_back({.name = "s" + n,
                           .free_bytes = 5e9,
                           .state_bytes = 10,
                           .quota_bytes = 100,
                           .elections_won = 1,
                           .check_changes = {{"web", 5}},
                           .failing_jobs = {{"backups", 59}},
                           .certificates = {{1860, 3600, true}},
                           .bootstrap_expect = 3,
                           .settings = {{"max_query_time", "10m0s"}}});
    facts.security->nodes.push_back(
        {.name = "s" + n, .server = true, .status = "alive", .version = "1.0.0"});
  }
  facts.security->nodes.push_back(
      {.name = "a1", .status = "alive", .certificate_ends = "1970-01-04T00:00:00Z"});
  facts.state = {.feature_level = supported_feature_level, .agents = 1, .services = 2};
  facts.state.queues = {{.name = "mails", .ready = 1, .oldest_ready_at = facts.now}};
  facts.state.locks = {{.name = "standby", .waiting = 2}};
  facts.has_access_control = true;
  facts.federation = {.datacenter = "dc1", .primary = "dc2"};
  facts.federation.datacenters = {
      {.name = "dc2", .is_up = true, .servers = 3, .servers_up = 3, .primary = "dc2"},
      {.name = "dc3", .is_up = true, .primary = "dc2"}};
  facts.federation.mirrors = {{.datacenter = "dc2", .status = "following", .age_ms = 90'000}};
  facts.backups = api::BackupReport{.enabled = true,
                                    .last = api::BackupSummary{},
                                    .age_seconds = 54'000,
                                    .restorable_until = "1970-01-01T23:53:00Z",
                                    .lag_seconds = 420};
  facts.verification = api::VerificationReport{.interval = "1h0m0s",
                                               .is_available = true,
                                               .last = api::Verdict{},
                                               .summary = "Summary.",
                                               .advice = "Advice.",
                                               .passed_at = "1970-01-01T21:00:00Z",
                                               .age_seconds = 3 * 3600};
  facts.etcd = {.is_enabled = true,
                .is_in_use = true,
                .servers = {{"1", "s1", "https://10.0.0.1:2379"},
                            {"2", "s2", "http://127.0.0.1:2379"},
                            {"3", "s3", "http://[::1]:2379"}}};
  facts.zookeeper = {.is_enabled = true,
                     .is_in_use = true,
                     .servers = {{"1", "s1", "", "10.0.0.1:2281"},
                                 {"2", "s2", "127.0.0.1:2181"},
                                 {"3", "s3", "[::1]:2181"}},
                     .sessions = 50};
  return facts;
}

}  // namespace conclave::daemon::problems
