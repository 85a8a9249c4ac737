// Tests the steps of securing a cluster, and which nodes get certificates.

#include <chrono>

#include "api/model/record.h"
#include "api/model/security_step.h"
#include "api/rpc/lasting_calls.h"
#include "base/net/tls/certificates.h"
#include "daemon/cluster/security/certification.h"
#include "daemon/cluster/security/enrolment.h"
#include "daemon/cluster/security/join_token.h"
#include "daemon/core/tables/acl.h"
#include "daemon/core/tables/single_rows.h"
#include "tests/unit/daemon_members/test_cluster.h"

namespace conclave::daemon {
namespace {

using std::chrono::hours;
using std::chrono::seconds;
using enum api::SecurityStep;

class SecurityTest : public MembershipTest {
 protected:
  /// Starts the servers with server 1 as leader.
  void start_servers(int count) {
    for (int n = 1; n <= count; ++n) {
      auto server = options(n);
      server.access.seal = Seal::open("").value();
      server.certifies_agents = certifies_agents;
      server.node_info.bootstrap = n == 1;
      if (n > 1) server.retry_join = {"10.0.0.1"};
      start(std::move(server));
    }
    run(seconds(15));
    ASSERT_EQ(voters(node(1)), static_cast<std::size_t>(count));
  }
  SecurityController& security(int n) {
    return node(static_cast<std::size_t>(n)).security->controller();
  }

  /// Server n reports its current step, as its certificate renewer would.
  Result<SecurityReply> report_step(int n, api::SecurityStep step,
                                    const std::string& certificate = "", bool has_token = false) {
    const NodeInfo& node_info = node(static_cast<std::size_t>(n)).options.node_info;
    return finish(security(n).tell({.id = node_info.node.id,
                                    .name = node_info.node.node,
                                    .step = step,
                                    .has_token = has_token,
                                    .public_key = public_key_of(key).value(),
                                    .certificate = certificate,
                                    .version = "1",
                                    .problem = {}}));
  }
  /// Returns the error, or "" on success.
  std::string change(api::SecurityStep step) {
    const auto done =
        finish(security(1).change_security({.step = std::string(api::step_text(step))}));
    return done ? "" : done.error().message;
  }
  /// Advances all servers through every step up to `last`.
  void close_up_to(api::SecurityStep last, int count) {
    for (int at = 0; at < static_cast<int>(last); ++at) {
      for (int n = 1; n <= count; ++n)
        ASSERT_TRUE(report_step(n, static_cast<api::SecurityStep>(at)));
      ASSERT_EQ(change(static_cast<api::SecurityStep>(at + 1)), "");
    }
  }
  api::SecurityReport report() { return finish(security(1).security_report()).value(); }

  EnrolCall newcomer(const std::string& token = "") {
    EnrolCall call{.id = "00000000-0000-0000-0000-000000000009",
                   .name = "new",
                   .address = "10.0.0.9",
                   .public_key = public_key_of(key).value()};
    if (token.empty()) return call;
    const JoinToken read = decode_join_token(token).value();
    call.pass = read.id;
    call.secret = read.secret;
    return call;
  }
  Result<EnrolReply> enrol(int n, EnrolCall call) {
    const std::string binding = "what both ends know";
    call.proof = {sign(key, binding)};
    const auto reply = finish(node(static_cast<std::size_t>(n))
                                  .security->enrolment()
                                  .on_unauthenticated(api::encode_record(call), binding));
    if (!reply) return std::unexpected(reply.error());
    return api::decode_record<EnrolReply>(*reply);
  }
  std::string pass(api::JoinTokenRequest wish = {}) {
    return finish(security(1).create_join_token(std::move(wish))).value().token;
  }

  const std::string key = make_key().value();
  bool certifies_agents = false;
};

TEST_F(SecurityTest, unsecured_cluster_sends_no_security_state) {
  start_servers(1);
  EXPECT_EQ(report_step(1, open)->security, NodeSecurity{});
  EXPECT_EQ(report().step, "open");
  EXPECT_FALSE(finish(security(1).create_join_token({})).has_value());
}

TEST_F(SecurityTest, each_step_waits_for_every_live_node) {
  start_servers(3);
  EXPECT_TRUE(change(certified).contains("3 of 3 nodes have not reached step open"));
  for (int n = 1; n <= 3; ++n) ASSERT_TRUE(report_step(n, open));
  EXPECT_TRUE(
      change(enclosed).contains("cannot move from security step open directly to enclosed"));
  EXPECT_EQ(change(certified), "");
  EXPECT_EQ(change(certified), "") << "a repetition";
  const auto told = report_step(2, open);
  ASSERT_TRUE(told) << told.error().message;
  EXPECT_EQ(told->security.step, certified);
  EXPECT_NE(told->certificate, "");
  ASSERT_TRUE(report_step(1, certified) && report_step(2, certified, told->certificate));
  EXPECT_TRUE(change(encrypted).contains("n3 (at step open)")) << change(encrypted);
  const api::SecurityReport now = report();
  EXPECT_FALSE(now.is_done);
  EXPECT_EQ(now.nodes[1].step, "certified");
  EXPECT_NE(now.nodes[1].certificate_ends, "");
  ASSERT_TRUE(report_step(3, certified));
  EXPECT_TRUE(report().is_done);
  EXPECT_EQ(change(encrypted), "");
  // Stepping back works even if one node has not taken the step.
  ASSERT_TRUE(report_step(1, encrypted) && report_step(2, encrypted));
  EXPECT_EQ(change(certified), "");
}

TEST_F(SecurityTest, any_server_renews_certificates_in_the_second_half_of_their_lifetime) {
  start_servers(3);
  close_up_to(certified, 3);
  const std::string first = report_step(2, certified)->certificate;
  const auto facts = read_certificate(first);
  ASSERT_TRUE(facts);
  EXPECT_EQ(facts->node->name, "n2");
  EXPECT_EQ(facts->node->id, node(2).id());
  const auto good = report_step(2, certified, first);
  EXPECT_EQ(good->certificate, "");
  EXPECT_LE(good->ask_again, hours(36));
  // Time passes without a leader.
  stop(node(1));
  node(2).shared->leader.clear();
  clock.now += hours(37);
  const std::string second = report_step(2, certified, first)->certificate;
  ASSERT_NE(second, "");
  EXPECT_GT(read_certificate(second)->until, facts->until);
  EXPECT_TRUE(is_issued_by(second, read_security(node(2).shared->rows)->ca_bundle,
                           public_key_of(key).value()));
}

TEST_F(SecurityTest, a_node_reports_a_new_certificate_at_once) {
  start_servers(1);
  close_up_to(certified, 1);
  const std::string first = report_step(1, certified)->certificate;
  clock.now += hours(71);
  const auto renewed = report_step(1, certified, first);
  ASSERT_NE(renewed->certificate, "");
  EXPECT_LT(renewed->ask_again, seconds(1)) << "until then, doctor sees the old certificate";
  EXPECT_EQ(report_step(1, certified, renewed->certificate)->ask_again, hours(1));
}

TEST_F(SecurityTest, a_name_is_certified_for_its_owner_only) {
  start_servers(1);
  close_up_to(certified, 1);
  SecurityCall call{.id = "other", .name = "n1", .public_key = public_key_of(key).value()};
  const auto refused = finish(security(1).tell(call));
  ASSERT_FALSE(refused);
  EXPECT_TRUE(refused.error().message.contains("the name n1 belongs to node"));
  const api::RpcPeer peer{.node_id = "other", .name = "agent", .address = {}};
  EXPECT_FALSE(finish(security(1).on_tell(peer, call)));
}

TEST_F(SecurityTest, certified_nodes_act_only_for_themselves) {
  const api::RpcPeer agent{
      .node_id = "a", .name = "one", .address = {}, .is_certified = true, .may_serve = false};
  const api::RpcPeer server{
      .node_id = "s", .name = "two", .address = {}, .is_certified = true, .may_serve = true};
  const api::RpcPeer anybody{.node_id = "x", .name = "three", .address = {}};
  EXPECT_TRUE(check_speaker(agent, "a", "ONE"));
  EXPECT_FALSE(check_speaker(agent, "a", "two"));
  EXPECT_FALSE(check_speaker(agent, "s", "one"));
  EXPECT_TRUE(check_speaker(server, "a", "one"));
  EXPECT_TRUE(check_speaker(anybody, "a", "one"));
}

TEST_F(SecurityTest, only_servers_and_operators_remove_other_nodes) {
  start_servers(3);
  const api::RpcPeer server{.node_id = "s", .name = "server", .address = {}};
  const api::RpcPeer agent{
      .node_id = "a", .name = "agent", .address = {}, .is_certified = true, .may_serve = false};
  const auto ask = [&](const api::RpcPeer& peer, const std::string& token) {
    const LeaveRequest request{
        .name = "nobody", .id = {}, .forced = true, .relay = true, .token = token};
    const auto done =
        finish(node(1).handlers[api::RpcMethod::leave](peer, api::encode_record(request)));
    return done ? "" : done.error().message;
  };
  const std::string unknown = "agent: No node found with name 'nobody'";
  EXPECT_EQ(ask(server, ""), unknown);
  EXPECT_EQ(ask(agent, ""), "only a server can remove nobody: send the request to a server");
  operator_token = "operator's";
  node(1).membership->set_access_control(true);
  EXPECT_EQ(ask(agent, ""), "not an operator");
  EXPECT_EQ(ask(agent, operator_token), unknown);
}

TEST_F(SecurityTest, removed_agent_cannot_rejoin_on_its_open_connection) {
  start_servers(1);
  close_up_to(enclosed, 1);
  JoinRequest request{.node_info = options(2).node_info};
  request.node_info.server = false;
  const auto join = [&](std::uint64_t certified_at) {
    const api::RpcPeer agent{.node_id = request.node_info.node.id,
                             .name = "n2",
                             .address = {},
                             .is_certified = true,
                             .certified_at = certified_at,
                             .may_serve = false};
    const auto done =
        finish(node(1).handlers[api::RpcMethod::join](agent, api::encode_record(request)));
    return done ? "" : done.error().message;
  };
  ASSERT_EQ(join(1), "");
  const api::RpcPeer server{.node_id = "s", .name = "server", .address = {}};
  const LeaveRequest removal{.name = "n2", .id = {}, .forced = true};
  ASSERT_TRUE(finish(node(1).handlers[api::RpcMethod::leave](server, api::encode_record(removal))));
  EXPECT_EQ(join(1), "the certificate of n2 was revoked");
  EXPECT_EQ(join(security(1).read().revoked.at(0).before), "") << "it has enrolled again";
}

TEST_F(SecurityTest, removed_node_loses_its_token) {
  start_servers(1);
  close_up_to(known, 1);
  const std::string secret = report_step(1, enclosed)->security.token;
  ASSERT_TRUE(find_acl_token_by_secret(node(1).shared->rows, secret));
  EXPECT_EQ(report_step(1, enclosed, "", true)->security.token, secret)
      << "it may have been replaced";
  ASSERT_TRUE(finish(security(1).revoke("n1")));
  EXPECT_FALSE(find_acl_token_by_secret(node(1).shared->rows, secret));
  const std::string other = report_step(1, enclosed, "", true)->security.token;
  EXPECT_TRUE(find_acl_token_by_secret(node(1).shared->rows, other)) << "it was let in again";
}

// docs/internals/protocol.md 5.1: earlier versions cannot read the new field of a lease renewal.
TEST_F(SecurityTest, renewal_announces_updates_only_to_nodes_that_have_reported) {
  start_servers(1);
  close_up_to(certified, 1);
  run(seconds(1));
  const auto renew = [&](const std::string& id) {
    const api::RpcPeer peer{.node_id = id, .name = "agent", .address = {}};
    const LeaseRenewal renewal{.id = id, .name = "agent"};
    return finish(node(1).handlers[api::RpcMethod::renew_node](peer, api::encode_record(renewal)))
        .value();
  };
  const std::string earlier = renew("an earlier agent");
  LeaseReply reply = api::decode_record<LeaseReply>(earlier).value();
  EXPECT_EQ(reply.security, 0u);
  // The field is last, so when unset it adds no bytes.
  reply.security = 1;
  EXPECT_TRUE(api::encode_record(reply).starts_with(earlier));
  EXPECT_EQ(security(1).version_for("an earlier agent"), 0u);
  const std::uint64_t number = read_security(node(1).shared->rows)->modify_index;
  EXPECT_EQ(api::decode_record<LeaseReply>(renew(node(1).id()))->security, number);
}

TEST_F(SecurityTest, join_token_admits_only_its_intended_node) {
  start_servers(3);
  close_up_to(certified, 3);
  const std::string once = pass({.uses = 1});
  // Send the request to a follower.
  const auto reply = enrol(3, newcomer(once));
  ASSERT_TRUE(reply) << reply.error().message;
  EXPECT_EQ(reply->step, certified);
  EXPECT_EQ(read_certificate(reply->certificate)->node->name, "new");
  EXPECT_TRUE(enrol(3, newcomer(once)).error().message.contains("invalid or expired"));
  EnrolCall wrong = newcomer(pass());
  wrong.secret.data.back() ^= 1;
  EXPECT_EQ(enrol(1, wrong).error().code, ErrorCode::denied);
  EnrolCall server = newcomer(pass());
  server.server = true;
  EXPECT_TRUE(enrol(1, server).error().message.contains("not for servers"));
  server = newcomer(pass({.for_servers = true}));
  server.server = true;
  EXPECT_TRUE(enrol(1, server));
  EnrolCall thief = newcomer(pass());
  thief.name = "n2";
  EXPECT_TRUE(enrol(1, thief).error().message.contains("belongs to another node"));
  const std::string late = pass({.ttl = "1h"});
  clock.now += hours(2);
  EXPECT_FALSE(enrol(1, newcomer(late)));
}

TEST_F(SecurityTest, offline_node_can_return_unless_it_was_removed) {
  start_servers(1);
  close_up_to(certified, 1);
  EnrolCall call = newcomer(pass());
  const std::string certificate = enrol(1, call)->certificate;
  call = newcomer();
  call.certificate = certificate;
  clock.now += hours(24 * 5);
  ASSERT_TRUE(enrol(1, call)) << enrol(1, call).error().message;
  EnrolCall other = call;
  other.name = "n1";
  EXPECT_FALSE(enrol(1, other));
  ASSERT_TRUE(finish(security(1).revoke("new")));
  EXPECT_TRUE(enrol(1, call).error().message.contains("was revoked"));
  EXPECT_EQ(report().revoked, std::vector<std::string>{"new"});
  // With a join token the node is admitted again.
  EXPECT_TRUE(enrol(1, newcomer(pass())));
  clock.now += hours(24 * 60);
  ASSERT_TRUE(finish(security(1).revoke("somebody")));
  EXPECT_EQ(report().revoked, std::vector<std::string>{"somebody"});
}

TEST_F(SecurityTest, a_server_that_autopilot_removed_is_revoked_only_by_force_leave) {
  start_servers(3);
  permit_two_voters();
  close_up_to(enclosed, 3);
  stop(node(3));
  run(seconds(90));
  ASSERT_EQ(node(3).status(), "left");
  EXPECT_TRUE(report().revoked.empty());
  ASSERT_TRUE(finish(node(1).membership->force_leave("n3", false)));
  EXPECT_EQ(report().revoked, std::vector<std::string>{"n3"});
}

TEST_F(SecurityTest, a_token_ends_when_autopilot_removes_its_server) {
  start_servers(3);
  permit_two_voters();
  close_up_to(known, 3);
  const std::string staying = report_step(2, known)->security.token;
  const std::string leaving = report_step(3, known)->security.token;
  stop(node(3));
  run(seconds(40));
  EXPECT_TRUE(find_acl_token_by_secret(node(1).shared->rows, leaving)) << "it has only failed";
  run(seconds(60));
  EXPECT_FALSE(find_acl_token_by_secret(node(1).shared->rows, leaving));
  EXPECT_TRUE(find_acl_token_by_secret(node(1).shared->rows, staying));
}

TEST_F(SecurityTest, the_token_of_a_forgotten_node_is_deleted) {
  start_servers(1);
  close_up_to(known, 1);
  NodeTokens tokens(node(1).membership->deps());
  ASSERT_TRUE(finish(tokens.secret_of("forgotten")));
  run(seconds(15));
  EXPECT_FALSE(find_acl_token(node(1).shared->rows, node_token_id("forgotten")));
}

TEST_F(SecurityTest, a_token_ends_when_another_host_takes_the_name) {
  start_servers(3);
  close_up_to(known, 3);
  const std::string secret = report_step(3, known)->security.token;
  stop(node(3));
  run(seconds(30));
  ASSERT_TRUE(find_acl_token_by_secret(node(1).shared->rows, secret));
  EnrolCall call = newcomer(pass());
  call.name = "n3";
  ASSERT_TRUE(enrol(1, call));
  EXPECT_FALSE(find_acl_token_by_secret(node(1).shared->rows, secret));
}

TEST_F(SecurityTest, a_certificate_from_a_clock_that_was_ahead_is_replaced) {
  start_servers(1);
  close_up_to(certified, 1);
  clock.now += hours(50);
  const std::string early = report_step(1, certified).value().certificate;
  EXPECT_EQ(report_step(1, certified, early).value().certificate, "");
  clock.now -= hours(50);
  const auto facts = read_certificate(report_step(1, certified, early).value().certificate);
  ASSERT_TRUE(facts);
  EXPECT_LE(facts->from, clock.now);
}

TEST_F(SecurityTest, auto_encrypt_certifies_agents_but_not_names_in_use) {
  certifies_agents = true;
  start_servers(3);
  const auto reply = enrol(3, newcomer());
  ASSERT_TRUE(reply) << reply.error().message;
  EXPECT_EQ(reply->step, open);
  EXPECT_EQ(read_certificate(reply->certificate)->node->name, "new");
  EnrolCall call = newcomer();
  call.server = true;
  EXPECT_TRUE(enrol(1, call).error().message.contains("auto_encrypt is for agents"));
  call = newcomer();
  call.name = "n2";
  EXPECT_TRUE(enrol(1, call).error().message.contains("n2 is alive"));
  call.name = "new";
  call.id = node(2).id();
  EXPECT_TRUE(enrol(1, call).error().message.contains("n2 is alive"));
}

TEST_F(SecurityTest, nodes_may_ask_for_any_name_but_the_clusters_own) {
  for (const char* name : {"web.example.com", "*.example.com", "web", "server.dc1.consul.test"}) {
    EXPECT_TRUE(may_ask_for(name, "consul")) << name;
  }
  for (const char* name :
       {"server.dc1.consul", "SERVER.dc1.Consul", "*.dc1.consul", "s*.dc1.consul", "*.consul",
        "consul", "server.dc1.consul.", "", "*", "*.", ".example.com", "a b", "a\nb"}) {
    EXPECT_FALSE(may_ask_for(name, "consul")) << name;
  }
}

TEST_F(SecurityTest, join_tokens_are_parsed_or_refused_without_being_echoed) {
  const JoinToken token{.servers = {"10.0.0.1:8300"}, .ca = {"a"}, .id = "i", .secret = {"s"}};
  EXPECT_EQ(decode_join_token(encode_join_token(token) + "\n").value(), token);
  for (const char* text : {"", "secret", "c2VjcmV0", "c2VjcmV0!"}) {
    const auto read = decode_join_token(text);
    ASSERT_FALSE(read) << text;
    EXPECT_EQ(read.error().message,
              "this is not a join token: create one with `conclave cluster join-token`");
  }
}

}  // namespace
}  // namespace conclave::daemon
