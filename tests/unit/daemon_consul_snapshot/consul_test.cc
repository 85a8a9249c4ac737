// Converts Consul state to native rows and back. tests/e2e/cluster/consul_snapshot_test.py covers
// snapshots from a real Consul.

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "api/model/record.h"
#include "base/core/bytes.h"
#include "base/core/utc.h"
#include "base/run/file.h"
#include "base/run/seal.h"
#include "daemon/core/command/command.h"
#include "daemon/core/consul_snapshot/export.h"
#include "daemon/core/consul_snapshot/import.h"
#include "daemon/core/consul_snapshot/layouts.h"
#include "daemon/core/snapshot/restamped_rows.h"
#include "daemon/core/snapshot/snapshot_reader.h"
#include "daemon/core/tables/acl.h"
#include "daemon/core/tables/checks.h"
#include "daemon/core/tables/kv.h"
#include "daemon/core/tables/nodes.h"
#include "daemon/core/tables/services.h"
#include "daemon/core/tables/sessions.h"
#include "tests/unit/daemon_state/visit_checks.h"

namespace conclave::daemon {
namespace {

const std::string session_id = "f9a7a50f-c282-e1f4-647b-708f05021691";

template <class T>
std::string record(ConsulType type, const T& value) {
  std::string out;
  append_u8(out, static_cast<std::uint8_t>(type));
  api::write_msgpack(out, value);
  return out;
}

ConsulRegistration node(const std::string& name) {
  ConsulRegistration registration;
  registration.node = name;
  registration.address = "10.0.0.1";
  registration.create_index = 11;
  return registration;
}

std::vector<std::string> records() {
  ConsulRegistration with_service = node("db1");
  with_service.service = api::NodeService{.id = "pg-1", .service = "Postgres", .port = 5432};
  ConsulRegistration with_check = node("db1");
  with_check.check =
      api::HealthCheck{.node = "db1", .check_id = "up", .status = "critical", .service_id = "pg-1"};
  const api::Session session{
      .id = session_id, .node = "db1", .behavior = "release", .create_index = 12};
  const api::KvEntry locked{.lock_index = 3,
                            .key = "lock",
                            .flags = 42,
                            .value = {"held"},
                            .session = session_id,
                            .create_index = 13};
  return {record(ConsulType::registration, node("db1")),
          record(ConsulType::registration, with_service),
          record(ConsulType::registration, with_check),
          record(ConsulType::registration, node("web")),
          record(ConsulType::session, session),
          record(ConsulType::acl_token, ConsulIndex{"any value", 1}),
          record(ConsulType::kv, api::KvEntry{.key = "a", .value = {std::string(100'000, 'x')}}),
          record(ConsulType::kv, locked),
          record(ConsulType::index, ConsulIndex{"acl-token-bootstrap", 5}),
          record(ConsulType::index, ConsulIndex{"kvs", 13})};
}

std::string state(const std::vector<std::string>& of) {
  std::string out;
  api::write_msgpack(out, ConsulHeader{331});
  for (const std::string& one : of) out += one;
  return out;
}

class ConsulState : public testing::Test {
 protected:
  /// Installs the state as a restore would.
  Result<void> restore(std::string_view bytes, std::size_t piece = 1000) {
    ConsulImport import(path_, {}, seal_);
    for (std::size_t at = 0; at < bytes.size(); at += piece) {
      CONCLAVE_TRY(import.feed(bytes.substr(at, piece)));
    }
    CONCLAVE_TRY(import.begin_snapshot());
    for (bool whole = false; !whole;) {
      CONCLAVE_TRY_ASSIGN(whole, import.step());
    }
    CONCLAVE_TRY_ASSIGN(SnapshotReader reader, SnapshotReader::open(path_));
    RestampedRows restored(std::make_unique<SnapshotReader>(std::move(reader)), {});
    for (;;) {
      CONCLAVE_TRY_ASSIGN(const bool more, restored.next());
      if (!more) return {};
      rows_.put(restored.key(), restored.row());
    }
  }

  /// Returns the state in Consul's format.
  std::string written() {
    struct Impl final : ReadSnapshot::Impl {
      explicit Impl(const ReadRows& of) : rows_of(of) {}
      const ReadRows& rows() const override { return rows_of; }
      AppliedPosition applied() const override { return {}; }
      const ReadRows& rows_of;
    };
    GenerationStore::Frozen frozen{.snapshot = ReadSnapshot(std::make_unique<Impl>(rows_)),
                                   .applied = {}};
    const auto output = ConsulExport::begin(path_, std::move(frozen), seal_).value();
    while (!output->step().value()) continue;
    return read_file(path_).value();
  }

  MemoryRows rows_;
  std::shared_ptr<Seal> seal_;  ///< Set if access control is enabled.
  const std::string path_ = testing::TempDir() + "conclave-consul-state";
};

/// Tokens come before the objects they link to, and one link is dangling.
std::vector<std::string> access_records() {
  // 2026-12-18T04:25:46.522060246Z, as Go writes it.
  const std::string time("\x01\x00\x00\x00\x0e\xe2\xb6\xac\xca\x1f\x1e\x01\xd6\x00\x00", 15);
  const ConsulToken token{
      .accessor_id = "t",
      .create_index = 5,
      .create_time = {time},
      .policies = {{"p", "old-name"}, {"gone", "gone"}},
      .secret_id = "secret",
      .templated_policies = {{.template_name = "builtin/node", .variables = {{.name = "n1"}}}}};
  const api::AclPolicy policy{.id = "p", .name = "ops", .create_index = 4, .modify_index = 9};
  return {record(ConsulType::acl_token, token), record(ConsulType::acl_policy, policy),
          record(ConsulType::index, ConsulIndex{"acl-token-bootstrap", 5}),
          record(ConsulType::index, ConsulIndex{"acl-tokens", 9})};
}

TEST_F(ConsulState, with_access_control_its_tokens_work) {
  seal_ = Seal::open("").value();
  const auto done = restore(state(access_records()));
  ASSERT_TRUE(done.has_value()) << done.error().message;
  const auto token = find_acl_token_by_secret(rows_, "secret");
  ASSERT_TRUE(token);
  EXPECT_EQ(token->accessor_id, "t");
  EXPECT_EQ(token->create_index, 5u);
  EXPECT_EQ(format_utc(token->created_at), "2026-12-18T04:25:46.522060246Z");
  ASSERT_EQ(token->policies.size(), 1u);
  ASSERT_EQ(token->templated_policies.size(), 1u);
  EXPECT_EQ(token->templated_policies[0].variables->name, "n1");
  EXPECT_EQ(seal_->reveal(token->sealed_secret.data), "secret");
  EXPECT_EQ(read_meta(rows_).acl_bootstrap_index, 5u);
  EXPECT_EQ(read_meta(rows_).feature_level, access_control_level);

  const std::string saved = written();
  EXPECT_NE(saved.find("\xa6secret"), saved.npos);
  EXPECT_NE(saved.find("\xa3ops"), saved.npos);
  EXPECT_EQ(saved.find("old-name"), saved.npos);
}

TEST_F(ConsulState, without_access_control_its_tokens_are_stored_unchanged) {
  ASSERT_TRUE(restore(state(access_records())).has_value());
  EXPECT_FALSE(find_acl_token_by_secret(rows_, "secret"));
  EXPECT_EQ(read_meta(rows_).feature_level, first_feature_level);
  EXPECT_NE(written().find("old-name"), std::string::npos);
}

TEST_F(ConsulState, becomes_rows_with_their_indexes) {
  ASSERT_TRUE(restore(state(records())).has_value());
  EXPECT_EQ(find_node(rows_, "DB1")->create_index, 11u);
  EXPECT_EQ(find_service(rows_, "db1", "pg-1")->port, 5432);
  std::vector<std::string> found;
  visit_instances(rows_, "postgres", [&](const ServiceRef& ref) {
    found.push_back(ref.node);
    return true;
  });
  visit_checks_by_status(rows_, "critical", [&](const api::HealthCheck& check) {
    found.push_back(check.check_id + " of " + check.service_name);
    return true;
  });
  visit_node_sessions(rows_, "db1", [&](const api::Session& session) {
    found.push_back(session.id);
    return true;
  });
  EXPECT_EQ(found, (std::vector<std::string>{"db1", "up of Postgres", session_id}));
  const auto lock = find_kv(rows_, "lock");
  ASSERT_TRUE(lock.has_value());
  EXPECT_EQ(lock->session, session_id);
  EXPECT_EQ(lock->lock_index, 3u);
  EXPECT_EQ(lock->flags, 42u);
  EXPECT_EQ(lock->create_index, 13u);
  EXPECT_EQ(lock->fence, lock->modify_index) << "the holder that is restored is the only one";
  EXPECT_TRUE(rows_.get(kv_by_session_key(session_id, "lock")).has_value());
}

TEST_F(ConsulState, gives_the_same_rows_with_any_chunking) {
  ASSERT_TRUE(restore(state(records())).has_value());
  const MemoryRows expected = std::exchange(rows_, {});
  for (const std::size_t piece : {1u, 7u, 1'000'000u}) {
    ASSERT_TRUE(restore(state(records()), piece).has_value());
    EXPECT_TRUE(std::exchange(rows_, {}) == expected) << piece;
  }
}

TEST_F(ConsulState, is_written_again_record_for_record) {
  ASSERT_TRUE(restore(state(records())).has_value());
  std::vector<std::string> types;
  ConsulRecordStream stream([&](const ConsulRecord& one) -> Result<void> {
    types.push_back(consul_type_name(one.type));
    return {};
  });
  const std::string bytes = written();
  ASSERT_TRUE(stream.feed(bytes).has_value());
  EXPECT_TRUE(stream.finish().has_value());
  EXPECT_GT(stream.last_index(), restore_revision_step);
  // The indexes: acl-token-bootstrap, checks ... tombstones, service.postgres.
  std::vector<std::string> expected = {"Register", "Register", "Register", "Register",
                                       "Session",  "ACLToken", "KVS",      "KVS"};
  expected.insert(expected.end(), 10, "Index");
  expected.emplace_back("ChunkingState");
  EXPECT_EQ(types, expected);

  const std::vector<std::string> before = records();
  EXPECT_NE(bytes.find(before[5]), std::string::npos) << "byte for byte";
  const MemoryRows once = std::exchange(rows_, {});
  ASSERT_TRUE(restore(bytes).has_value());
  EXPECT_EQ(rows_.size(), once.size());
}

TEST_F(ConsulState, truncation_is_refused_except_at_a_record_boundary) {
  std::vector<std::string> all = records();
  all.erase(all.begin() + 6);  // Drop the long record.
  const std::string whole = state(all);
  std::size_t good = 0;
  for (std::size_t size = 0; size <= whole.size(); ++size) {
    if (restore(whole.substr(0, size))) ++good;
  }
  EXPECT_EQ(good, all.size() + 1);
}

TEST_F(ConsulState, errors_name_the_record) {
  std::vector<std::string> twice = records();
  twice.push_back(twice[6]);
  EXPECT_FALSE(restore(state(twice)).has_value());
  const auto result = restore(state({records()[0], record(ConsulType::kv, api::KvEntry{})}));
  ASSERT_FALSE(result.has_value());
  EXPECT_EQ(result.error().message,
            "the snapshot's record 2 (KVS): a key must be 1 to 65536 bytes long");
}

TEST_F(ConsulState, input_that_would_exhaust_memory_is_refused) {
  const auto error_of = [&](const auto& record_of) -> std::string {
    ConsulImport import(path_, {.node_bytes_max = 4000, .names_bytes_max = 4000});
    EXPECT_TRUE(import.feed(state({})));
    for (int i = 0; i < 100; ++i) {
      if (const auto fed = import.feed(record_of(std::to_string(i))); !fed) {
        return fed.error().message;
      }
    }
    return "";
  };
  const std::string one_node = error_of([](const std::string& name) {
    ConsulRegistration registration = node("db1");
    registration.service = api::NodeService{.id = name, .service = "many"};
    return record(ConsulType::registration, registration);
  });
  EXPECT_TRUE(one_node.contains("the services and checks of node db1 exceed")) << one_node;
  const std::string names = error_of([](const std::string& name) {
    return record(ConsulType::session, api::Session{.id = name, .node = "db1"});
  });
  EXPECT_TRUE(names.contains("(Session): the snapshot has too many sessions")) << names;
  EXPECT_EQ(error_of([](const std::string& name) {
              return record(ConsulType::registration, node(name));
            }),
            "");
}

}  // namespace
}  // namespace conclave::daemon
