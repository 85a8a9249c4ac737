// Fuzzes what a ZooKeeper client sends. The input is one frame without its length, which is read
// both as a handshake and as a request.

#include <functional>

#include "api/zookeeper/acl.h"
#include "api/zookeeper/passwords.h"
#include "api/zookeeper/path.h"
#include "api/zookeeper/request.h"
#include "base/core/assert.h"
#include "tests/fuzz/input.h"

namespace conclave::fuzz::zookeeper_request_target {
namespace {

using namespace api::zookeeper;  // NOLINT: a target is one file

void check_borrowed(std::string_view part, std::string_view frame) {
  const std::less_equal<> not_after;
  CONCLAVE_ASSERT(part.empty() ||
                  (not_after(frame.data(), part.data()) && not_after(&part.back(), &frame.back())));
}

void check_path(std::string_view path) {
  if (!is_valid_path(path) || path == "/") return;
  CONCLAVE_ASSERT(is_valid_path(parent_of(path)));
  CONCLAVE_ASSERT(child_path(parent_of(path), name_of(path)) == path);
  CONCLAVE_ASSERT(locator_of(path).starts_with(children_locator(parent_of(path))));
}

void check_op(const NodeOp& op) {
  check_path(op.path);
  CONCLAVE_ASSERT(!op.is_null || op.data.data.empty());
  const Credentials client{.ids = {{"ip", "127.0.0.1"}, {"sasl", "carol"}}};
  const auto stored = stored_acl(op.acl, client);
  if (!stored) return;
  CONCLAVE_ASSERT(stored->size() <= acl_entries_max);
  CONCLAVE_ASSERT(permits(*stored, perm::read, client) || !permits(*stored, perm::read, {}));
  CONCLAVE_ASSERT(!shown_acl(*stored, client).empty());
}

}  // namespace

void check(std::string_view bytes) {
  if (const auto handshake = decode_handshake(bytes)) check_borrowed(handshake->password, bytes);
  const auto request = decode_request(bytes);
  CONCLAVE_ASSERT(request.has_value() == (bytes.size() >= 8));
  if (!request || request->problem != Code::ok) return;
  CONCLAVE_ASSERT(!opcode_name(request->opcode).empty());
  for (const std::string_view part : {request->path, request->scheme, request->credential})
    check_borrowed(part, bytes);
  check_path(request->path);
  for (const ReadPart& read : request->reads) check_borrowed(read.path, bytes);
  for (const auto& paths : request->restored.paths) {
    for (const std::string_view path : paths) check_borrowed(path, bytes);
  }
  for (const NodeOp& op : request->ops) check_op(op);
  CONCLAVE_ASSERT(request->ops.empty() || is_write(request->opcode));
  if (request->opcode == OpCode::multi)
    CONCLAVE_ASSERT(request->parts.size() == request->ops.size());
  if (request->opcode == OpCode::sasl) {
    const std::string secret = sasl_secret(sasl_user(request->credential), "password");
    CONCLAVE_ASSERT(!verify_sasl(request->credential, "nonce", secret));
  }
}

const bool is_registered = register_target("zookeeper_request", check);

}  // namespace conclave::fuzz::zookeeper_request_target
