#include "tests/unit/daemon_state/consistency.h"

#include <gtest/gtest.h>

#include <map>
#include <set>

#include "base/core/text.h"
#include "daemon/core/tables/checks.h"
#include "daemon/core/tables/coordinates.h"
#include "daemon/core/tables/deadlines.h"
#include "daemon/core/tables/history/catalog_versions.h"
#include "daemon/core/tables/history/retention.h"
#include "daemon/core/tables/key.h"
#include "daemon/core/tables/kv.h"
#include "daemon/core/tables/locks.h"
#include "daemon/core/tables/meta.h"
#include "daemon/core/tables/nodes.h"
#include "daemon/core/tables/prepared_queries.h"
#include "daemon/core/tables/queues.h"
#include "daemon/core/tables/row.h"
#include "daemon/core/tables/services.h"
#include "daemon/core/tables/sessions.h"
#include "daemon/core/tables/topic_index.h"
#include "tests/unit/daemon_state/visit_checks.h"

namespace conclave::daemon {
namespace {

/// Returns the number of rows in a table.
std::size_t count(const ReadRows& rows, Table table) {
  std::size_t count = 0;
  rows.scan_prefix(table_key(table),
                   [&](std::string_view, std::string_view) { return ++count > 0; });
  return count;
}

void expect_kv_consistent(const ReadRows& rows, const Meta& meta) {
  std::size_t held = 0;
  std::string last;
  visit_kv(rows, "", [&](const KvView& entry) {
    EXPECT_LT(last, entry.key);
    last = entry.key;
    EXPECT_LE(entry.modify_index, meta.kv_index);
    EXPECT_LE(entry.fence, entry.modify_index);
    if (entry.session.empty()) return true;
    ++held;
    EXPECT_TRUE(rows.get(session_key(entry.session))) << "the holder of a lock lives";
    EXPECT_TRUE(rows.get(kv_by_session_key(entry.session, entry.key)));
    return true;
  });
  EXPECT_EQ(held, count(rows, Table::kv_by_session));
  EXPECT_EQ(count(rows, Table::tombstones), count(rows, Table::tombstone_revisions));
  EXPECT_EQ(count(rows, Table::lock_delays), count(rows, Table::lock_delay_ends));
}

void expect_sessions_consistent(const ReadRows& rows) {
  std::size_t checks = 0;
  visit_sessions(rows, [&](const api::Session& session) {
    EXPECT_TRUE(find_node(rows, session.node));
    EXPECT_TRUE(rows.get(session_by_node_key(session.node, session.id)));
    for (const std::string& check : session.node_checks) {
      ++checks;
      EXPECT_TRUE(rows.get(session_by_check_key(session.node, check, session.id)));
      const auto found = find_check(rows, session.node, check);
      EXPECT_TRUE(found && found->status != "critical");
    }
    return true;
  });
  EXPECT_EQ(count(rows, Table::sessions), count(rows, Table::sessions_by_node));
  EXPECT_EQ(checks, count(rows, Table::sessions_by_check));
}

void expect_catalog_consistent(const ReadRows& rows, const Meta& meta) {
  std::size_t ids = 0;
  std::size_t services = 0;
  std::size_t service_checks = 0;
  std::map<std::string, std::uint64_t> least;  // lower bound for each service's index
  visit_nodes(rows, [&](const api::Node& node) {
    EXPECT_LE(node.modify_index, meta.nodes_index);
    EXPECT_GE(node_index(rows, node.node), node.modify_index);
    if (!node.id.empty()) {
      ++ids;
      EXPECT_EQ(find_node_by_id(rows, node.id)->node, node.node);
    }
    visit_node_services(rows, node.node, [&](const api::NodeService& service) {
      ++services;
      EXPECT_TRUE(rows.get(service_by_name_key(service.service, node.node, service.id)));
      std::uint64_t& index = least[to_lower_ascii(service.service)];
      index = std::max({index, service.modify_index, node.modify_index});
      auto newer = [&](const api::HealthCheck& check) {
        index = std::max(index, check.modify_index);
        return true;
      };
      visit_service_checks(rows, node.node, service.id, newer);
      visit_service_checks(rows, node.node, "", newer);
      return true;
    });
    return true;
  });
  visit_checks(rows, [&](const api::HealthCheck& check) {
    EXPECT_LE(check.modify_index, meta.checks_index);
    EXPECT_TRUE(rows.get(check_by_service_key(check.node, check.service_id, check.check_id)));
    EXPECT_TRUE(rows.get(check_by_status_key(check.status, check.node, check.check_id)));
    if (check.service_id.empty()) return true;
    ++service_checks;
    const auto service = find_service(rows, check.node, check.service_id);
    EXPECT_TRUE(service && service->service == check.service_name);
    EXPECT_TRUE(rows.get(check_by_name_key(check.service_name, check.node, check.check_id)));
    return true;
  });
  for (const auto& [name, index] : least) EXPECT_GE(service_index(rows, name), index) << name;
  EXPECT_EQ(ids, count(rows, Table::node_ids));
  EXPECT_EQ(services, count(rows, Table::services));
  EXPECT_EQ(services, count(rows, Table::services_by_name));
  EXPECT_EQ(least.size(), count(rows, Table::service_indexes));
  EXPECT_EQ(count(rows, Table::nodes), count(rows, Table::node_indexes));
  EXPECT_EQ(count(rows, Table::checks), count(rows, Table::checks_by_service));
  EXPECT_EQ(count(rows, Table::checks), count(rows, Table::checks_by_status));
  EXPECT_EQ(service_checks, count(rows, Table::checks_by_name));
}

void expect_queries_consistent(const ReadRows& rows, const Meta& meta) {
  std::size_t named = 0;
  std::size_t bound = 0;
  visit_queries(rows, [&](const api::PreparedQuery& query) {
    EXPECT_LE(query.modify_index, meta.queries_index);
    if (has_name_row(query)) {
      ++named;
      EXPECT_EQ(find_query_name(rows, query.name)->id, query.id);
    }
    if (query.session.empty()) return true;
    ++bound;
    EXPECT_TRUE(rows.get(query_by_session_key(query.session, query.id)));
    EXPECT_TRUE(find_session(rows, query.session));
    return true;
  });
  EXPECT_EQ(named, count(rows, Table::query_names));
  EXPECT_EQ(bound, count(rows, Table::queries_by_session));
}

void expect_locks_consistent(const ReadRows& rows, const Meta& meta) {
  std::size_t by_lock = 0;
  std::size_t by_owner = 0;
  std::size_t by_session = 0;
  std::size_t by_end = 0;
  std::map<std::string, std::pair<std::uint64_t, std::uint64_t>> counts;  // holders, waiters
  visit_rows<LockRequest>(
      rows, table_key(Table::lock_requests), [&](const LockRequest& lock_request) {
        EXPECT_FALSE(lock_request.holds.empty());
        for (const std::string& lock : lock_request.locks) {
          ++by_lock;
          EXPECT_TRUE(
              rows.get(lock_request_by_lock_key(lock, lock_request.is_holder, lock_request.fence)));
          ++(lock_request.is_holder ? counts[lock].first : counts[lock].second);
          if (lock_request.owner.empty()) continue;
          ++by_owner;
          EXPECT_TRUE(rows.get(lock_request_by_owner_key(lock, lock_request.owner)));
        }
        for (const Hold& hold : lock_request.holds) {
          EXPECT_EQ(hold.end_ms != 0,
                    lock_request.is_holder && (hold.ttl_ms != 0 || lock_request.refill_us != 0));
          by_end += hold.end_ms != 0 ? 1 : 0;
          for (const std::string& session : {hold.session, hold.waits_by}) {
            if (session.empty()) continue;
            ++by_session;
            EXPECT_TRUE(can_keep_holds(rows, session))
                << "locks end with their sessions and carriers";
          }
        }
        return true;
      });
  visit_locks(rows, "", [&](const LockRow& lock) {
    std::uint64_t holders = 0;
    for (const HolderGroup& group : lock.holders) {
      holders += group.count;
      EXPECT_GT(group.count, 0u);
    }
    for (const HolderGroup& group : lock.holders) {
      EXPECT_TRUE(group.limit == 0 || holders <= group.limit);
    }
    EXPECT_EQ(std::pair(holders, lock.waiting), counts[lock.name]);
    EXPECT_LE(lock.modify_index, meta.locks_index);
    EXPECT_TRUE(holders > 0 || lock.waiting > 0);
    return true;
  });
  EXPECT_EQ(by_lock, count(rows, Table::requests_by_lock));
  EXPECT_EQ(by_owner, count(rows, Table::requests_by_owner));
  EXPECT_EQ(by_session, count(rows, Table::holds_by_session));
  EXPECT_EQ(by_end, count(rows, Table::holds_by_end));
  EXPECT_EQ(counts.size(), count(rows, Table::locks));
}

/// Checks that a task has the index row for its state.
void expect_task_indexed(const ReadRows& rows, const QueuedTask& task) {
  EXPECT_TRUE(rows.get(task_body_key(task.number)));
  EXPECT_TRUE(rows.get(task_by_state_key(task.queue, task.state, task.number)));
  const bool is_in_order = !task.order.empty() && task.state != TaskState::dead;
  EXPECT_EQ(is_in_order,
            rows.get(task_by_order_key(task.queue, task.order, task.number)).has_value());
  if (!task.has_deadline()) return;
  EXPECT_TRUE(rows.get(task_deadline_key(task.until_ms, task.number)));
}

void expect_queues_consistent(const ReadRows& rows, const Meta& meta) {
  std::map<std::string, QueueRow> counts;
  std::map<std::pair<std::string, std::string>, int> first;  // unblocked tasks per ordering key
  std::size_t tasks = 0;
  std::size_t ordered = 0;
  std::size_t deadlines = 0;
  visit_rows<QueuedTask>(rows, table_key(Table::tasks), [&](const QueuedTask& task) {
    ++tasks;
    ++counts[task.queue].in(task.state);
    expect_task_indexed(rows, task);
    deadlines += task.has_deadline() ? 1 : 0;
    if (task.order.empty() || task.state == TaskState::dead) return true;
    ++ordered;
    first[{task.queue, task.order}] += task.state == TaskState::behind ? 0 : 1;
    return true;
  });
  for (const auto& [order, count] : first) {
    EXPECT_EQ(count, 1) << order.first << " " << order.second;
  }
  visit_queues(rows, "", [&](const QueueRow& queue) {
    QueueRow expected = counts[queue.name];
    expected.name = queue.name;
    expected.modify_index = queue.modify_index;
    EXPECT_EQ(queue, expected);
    EXPECT_LE(queue.modify_index, meta.queues_index);
    EXPECT_GT(queue.tasks(), 0u);
    return true;
  });
  visit_kv(rows, "", [&](const KvView& entry) {
    EXPECT_EQ(entry.end_ms == 0, entry.ttl_ms == 0);
    if (entry.end_ms == 0) return true;
    ++deadlines;
    EXPECT_TRUE(rows.get(key_deadline_key(entry.end_ms, entry.key)));
    return true;
  });
  EXPECT_EQ(counts.size(), count(rows, Table::queues));
  EXPECT_EQ(tasks, count(rows, Table::task_bodies));
  EXPECT_EQ(tasks, count(rows, Table::tasks_by_state));
  EXPECT_EQ(ordered, count(rows, Table::tasks_by_order));
  EXPECT_EQ(deadlines, count(rows, Table::deadlines));
}

}  // namespace

void expect_consistent(const ReadRows& rows) {
  const Meta meta = read_meta(rows);
  expect_locks_consistent(rows, meta);
  expect_queues_consistent(rows, meta);
  expect_queries_consistent(rows, meta);
  visit_coordinates(rows, [&](const api::NodeCoordinate& one) {
    EXPECT_LE(one.modify_index, meta.coordinates_index);
    EXPECT_TRUE(find_node(rows, one.node));
    return true;
  });
  expect_kv_consistent(rows, meta);
  expect_sessions_consistent(rows);
  expect_catalog_consistent(rows, meta);
  EXPECT_EQ(count(rows, Table::changes), meta.changes_count);
  EXPECT_EQ(count(rows, Table::catalog_versions),
            read_versions_summary(rows).value_or(VersionsSummary{}).count);
  std::uint64_t moved = 0;
  for (const RetainedPrefix& retained : read_retained_prefixes(rows)) moved += retained.count;
  EXPECT_EQ(count(rows, Table::retained_changes), moved);
  EXPECT_EQ(count(rows, Table::requests), meta.requests_count);
  EXPECT_EQ(count(rows, Table::request_order), meta.requests_count);
}

}  // namespace conclave::daemon
