// Tests which requests are audited, and the contents of an entry.

#include "api/audit/entry.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "api/codec/json_value.h"
#include "api/http/message.h"
#include "api/rest/audited.h"

namespace conclave::api {
namespace {

Request request(Method method, std::string method_text, std::string path) {
  Request made;
  made.method = method;
  made.method_text = std::move(method_text);
  made.path = std::move(path);
  made.client_address = "10.0.0.9";
  return made;
}

AuditResult response(int status, std::string body = {}) {
  Response made;
  made.status = status;
  made.body = std::move(body);
  return audit_result_of(made);
}

AuditEntry begin_audit_entry(const Request& asked, Nanos now) {
  const std::string endpoint = audited_path(asked.path);
  return audit_entry_of(call_of(asked, endpoint), now);
}

bool has_line(const Request& asked, int status) {
  return needs_audit_line(begin_audit_entry(asked, Nanos{}), response(status));
}

TEST(AuditEntry, writes_and_refusals_are_logged) {
  EXPECT_TRUE(has_line(request(Method::put, "PUT", "/v1/kv/a"), 200));
  EXPECT_TRUE(has_line(request(Method::del, "DELETE", "/v1/kv/a"), 500));
  EXPECT_TRUE(has_line(request(Method::post, "POST", "/v1/acl/login"), 403));
  EXPECT_TRUE(has_line(request(Method::get, "GET", "/v1/kv/a"), 403));
  EXPECT_FALSE(has_line(request(Method::get, "GET", "/v1/kv/a"), 200));
  EXPECT_FALSE(has_line(request(Method::get, "GET", "/v1/kv/a"), 404));
}

TEST(AuditEntry, heartbeats_are_logged_only_if_refused) {
  for (const char* path : {"/v1/session/renew/x", "/v1/agent/check/pass/x",
                           "/v1/agent/check/warn/x", "/v1/agent/check/fail/x",
                           "/v1/agent/check/update/x", "/v1/lock/a/b/renew", "/v1/queue/q/renew"}) {
    EXPECT_FALSE(has_line(request(Method::put, "PUT", path), 200)) << path;
    EXPECT_TRUE(has_line(request(Method::put, "PUT", path), 403)) << path;
  }
}

TEST(AuditEntry, entry_size_is_bounded_for_any_request) {
  AuditEntry entry = begin_audit_entry(request(Method::put, "PUT", "/v1/txn"), Nanos{});
  entry.path = std::string(60'000, '\x01');
  entry.changes.assign(128, {.action = "kv.set", .name = std::string(4000, '<')});
  const std::string line = audit_line(entry, response(403), "id", Nanos{});
  EXPECT_LT(line.size(), 64u << 10);
  EXPECT_TRUE(line.contains(R"("changes_omitted":123)")) << line.substr(line.size() - 80);
}

TEST(AuditEntry, authorizing_node_writes_the_entry) {
  AuditEntry entry = begin_audit_entry(request(Method::put, "PUT", "/v1/kv/a"), Nanos{});
  entry.is_forwarded = true;
  EXPECT_FALSE(needs_audit_line(entry, response(200)));
  EXPECT_FALSE(needs_audit_line(entry, response(403)));
}

TEST(AuditEntry, entry_has_the_consul_enterprise_format) {
  AuditEntry entry = begin_audit_entry(request(Method::put, "PUT", "/v1/kv/app/a"),
                                       std::chrono::seconds(1'767'225'600));
  entry.accessor_id = "accessor";
  entry.changes = {{.action = "kv.set", .name = "app/a"}};
  entry.revision = 42;
  const std::string line =
      audit_line(entry, response(200, "true"), "some-id", std::chrono::seconds(1'767'225'601));
  EXPECT_EQ(
      line,
      R"({"created_at":"2026-01-01T00:00:01Z","event_type":"audit","payload":{"id":"some-id",)"
      R"("version":"1","type":"HTTPEvent","timestamp":"2026-01-01T00:00:00Z",)"
      R"("auth":{"accessor_id":"accessor"},)"
      R"("request":{"operation":"PUT","endpoint":"/v1/kv/app/a","remote_addr":"10.0.0.9"},)"
      R"("response":{"status":"200"},"stage":"OperationComplete","allowed":true,)"
      R"("changes":[{"action":"kv.set","name":"app/a"}],"revision":42}})"
      "\n");
}

TEST(AuditEntry, refusal_has_a_one_line_reason) {
  Request asked = request(Method::get, "GET", "/v1/kv/a\nb");
  asked.client_certificate = "CN=web";
  const std::string line = audit_line(begin_audit_entry(asked, Nanos{}),
                                      response(403, "Permission denied\n{\"forged\":1}"), "id", {});
  EXPECT_EQ(std::ranges::count(line, '\n'), 1);
  const auto json = parse_json(line);
  ASSERT_TRUE(json.has_value());
  const JsonValue& payload = *json->find("payload");
  EXPECT_FALSE(*payload.find("allowed")->if_bool());
  EXPECT_EQ(*payload.find("reason")->if_string(), "Permission denied\n{\"forged\":1}");
  EXPECT_EQ(*payload.find("auth")->find("certificate")->if_string(), "CN=web");
  EXPECT_EQ(*payload.find("request")->find("endpoint")->if_string(), "/v1/kv/a\nb");
}

/// A refused transaction gets a 409.
TEST(AuditEntry, handler_may_mark_a_response_as_a_refusal) {
  AuditEntry entry = begin_audit_entry(request(Method::put, "PUT", "/v1/txn"), Nanos{});
  entry.is_refused = true;
  const std::string line = audit_line(entry, response(409, "why"), "id", {});
  EXPECT_NE(line.find(R"("allowed":false,"reason":"why")"), std::string::npos) << line;
}

TEST(AuditEntry, secrets_in_paths_are_redacted) {
  for (const char* path :
       {"/v1/acl/token/", "/v1/acl/info/", "/v1/acl/destroy/", "/v1/acl/clone/"}) {
    const AuditEntry entry =
        begin_audit_entry(request(Method::get, "GET", std::string(path) + "secret"), Nanos{});
    EXPECT_EQ(entry.path, std::string(path) + "<hidden>");
  }
  EXPECT_EQ(begin_audit_entry(request(Method::get, "GET", "/v1/acl/token/self"), Nanos{}).path,
            "/v1/acl/token/self");
}

}  // namespace
}  // namespace conclave::api
