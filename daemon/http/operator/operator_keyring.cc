#include <map>
#include <string>
#include <utility>
#include <vector>

#include "api/codec/reader.h"
#include "api/codec/writer.h"
#include "api/model/operator.h"
#include "base/core/text.h"
#include "daemon/http/handlers.h"
#include "daemon/http/read.h"
#include "daemon/http/write.h"

namespace conclave::daemon {

namespace {

constexpr std::string_view not_encrypted = "keyring is empty (encryption not enabled)";

/// How many nodes have which key.
using KeyCounts = std::map<std::string, std::uint64_t>;

KeyCounts in_base64(const KeyCounts& raw) {
  KeyCounts shown;
  for (const auto& [key, count] : raw) shown[encode_base64(key)] = count;
  return shown;
}

/// The key that a request names, raw, if it is one and there is a keyring.
Result<std::string> named_key(const ServerContext& context, const api::Request& request) {
  CONCLAVE_TRY_ASSIGN(const auto body,
                      api::decode_body<api::KeyringKey>(request.body, api::request_rules));
  if (context.keyring == nullptr) return fail(ErrorCode::failed, std::string(not_encrypted));
  auto raw = decode_base64(body.key);
  if (!raw || (raw->size() != 16 && raw->size() != 24 && raw->size() != 32)) {
    return fail(ErrorCode::failed, "key size must be 16, 24 or 32 bytes");
  }
  return std::move(*raw);
}

using Change = Task<Result<void>> (KeyringOperations::*)(std::string key);

Task<api::Response> change_keys(ServerContext* context, api::Request request, Change change) {
  auto key = named_key(*context, request);
  if (!key) co_return api::error_response(key.error());
  const auto done = co_await (context->keyring->*change)(std::move(*key));
  co_return done ? api::empty_response() : api::error_response(done.error());
}

}  // namespace

Task<api::Response> keyring::list(ServerContext* context, Requester, api::Request, std::string) {
  KeyringOperations* keyring = context->keyring;
  if (keyring == nullptr) co_return api::text_response(500, std::string(not_encrypted));
  const KeyringReport report = co_await keyring->list_keys();
  std::vector<api::Keyring> rings;
  for (const bool wan : {true, false}) {
    rings.push_back({.wan = wan,
                     .datacenter = context->settings->datacenter,
                     .messages = report.messages,
                     .keys = in_base64(report.keys),
                     .primary_keys = in_base64(report.primary_keys),
                     .num_nodes = report.servers});
  }
  co_return api::json_response(api::to_json(rings));
}

Task<api::Response> keyring::install(ServerContext* context, Requester, api::Request request,
                                     std::string) {
  return change_keys(context, std::move(request), &KeyringOperations::install_key);
}

Task<api::Response> keyring::use(ServerContext* context, Requester, api::Request request,
                                 std::string) {
  return change_keys(context, std::move(request), &KeyringOperations::use_key);
}

Task<api::Response> keyring::remove(ServerContext* context, Requester, api::Request request,
                                    std::string) {
  return change_keys(context, std::move(request), &KeyringOperations::remove_key);
}

}  // namespace conclave::daemon
