#include "agent/acl/default_token.h"

#include <string>
#include <utility>

#include "api/rest/token.h"

namespace conclave::agent {
namespace {

/// True for every x-conclave-* header except the request ID, which clients may set.
bool is_internal_header(const api::Header& header) {
  return header.name.starts_with("x-conclave-") && header.name != "x-conclave-request-id";
}

}  // namespace

bool DefaultToken::is_for(const api::Request& request) const {
  return tokens_.is_on() && api::token_of(request).empty();
}

void DefaultToken::give_to(api::Request& request) const {
  std::string secret = tokens_.secret_for(TokenUse::standard);
  std::erase_if(request.headers,
                [](const api::Header& header) { return header.name == "x-consul-token"; });
  if (!secret.empty()) request.headers.push_back({"x-consul-token", std::move(secret)});
}

Task<api::Response> DefaultToken::handle(api::Request&& request) {
  std::erase_if(request.headers, is_internal_header);
  if (is_for(request)) give_to(request);
  return next_.handle(std::move(request));
}

/// Adds the default token here too, because permission to send a large body is checked before the
/// body arrives.
std::shared_ptr<api::BodySink> DefaultToken::body_sink(const api::Request& head) const {
  if (!is_for(head)) return next_.body_sink(head);
  api::Request with_token = head;
  give_to(with_token);
  return next_.body_sink(with_token);
}

}  // namespace conclave::agent
