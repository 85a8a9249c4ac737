#include "api/http/target.h"

#include <utility>
#include "base/core/percent.h"
#include "base/core/text.h"

namespace conclave::api {

namespace {

bool is_unreserved(char c) {
  return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '-' ||
         c == '_' || c == '.' || c == '~';
}

/// "http://host:port/path" as proxies send it: what follows the authority. Other forms unchanged.
std::string_view without_authority(std::string_view target) {
  if (target.starts_with('/')) return target;
  const std::size_t scheme = target.find("://");
  if (scheme == std::string_view::npos) return target;
  const std::size_t path = target.find_first_of("/?", scheme + 3);
  return path == std::string_view::npos ? std::string_view("/") : target.substr(path);
}

bool parse_query(std::string_view text, std::vector<QueryParameter>& query) {
  bool valid = true;
  while (!text.empty()) {
    const std::size_t end = text.find('&');
    const std::string_view piece = text.substr(0, end);
    text.remove_prefix(end == std::string_view::npos ? text.size() : end + 1);
    if (piece.empty()) continue;
    const std::size_t equals = piece.find('=');
    auto name = percent_decode(piece.substr(0, equals), true);
    auto value = equals == std::string_view::npos ? std::string()
                                                  : percent_decode(piece.substr(equals + 1), true);
    if (!name || !value || piece.find(';') != std::string_view::npos) {
      valid = false;
      continue;
    }
    query.push_back({std::move(*name), std::move(*value)});
  }
  return valid;
}

std::string encode_but(std::string_view text, std::string_view literal) {
  static constexpr char digits[] = "0123456789ABCDEF";
  std::string encoded;
  for (const char c : text) {
    if (is_unreserved(c) || literal.contains(c)) {
      encoded.push_back(c);
    } else {
      const auto byte = static_cast<unsigned char>(c);
      encoded.push_back('%');
      encoded.push_back(digits[byte >> 4]);
      encoded.push_back(digits[byte & 15]);
    }
  }
  return encoded;
}

}  // namespace

std::string percent_encode(std::string_view text) { return encode_but(text, ""); }

std::string percent_encode_path(std::string_view path) { return encode_but(path, "/$&+,:;=@"); }

bool parse_target(std::string_view target, Request& request) {
  target = without_authority(target);
  request.target = target;
  const std::size_t fragment = target.find('#');
  if (fragment != std::string_view::npos) target = target.substr(0, fragment);
  const std::size_t mark = target.find('?');
  auto path = percent_decode(target.substr(0, mark), false);
  if (!path) return false;
  request.path = path->empty() ? "/" : std::move(*path);
  // "*" is the target of a server-wide OPTIONS (RFC 9110 section 7.1).
  if (request.path != "*" && request.path.front() != '/') return false;
  request.query.clear();
  request.query_valid =
      mark == std::string_view::npos || parse_query(target.substr(mark + 1), request.query);
  return true;
}

void set_parameter(Request& request, std::string_view name, std::string_view value) {
  std::erase_if(request.query, [&](const QueryParameter& one) { return one.name == name; });
  request.query.push_back({std::string(name), std::string(value)});
  request.target = percent_encode_path(request.path);
  char separator = '?';
  for (const QueryParameter& one : request.query) {
    request.target.append(1, std::exchange(separator, '&')).append(percent_encode(one.name));
    if (!one.value.empty()) request.target.append(1, '=').append(percent_encode(one.value));
  }
}

Request make_request(Method method, std::string_view path) {
  constexpr const char* names[] = {"GET", "PUT", "POST", "DELETE", "HEAD", "OPTIONS", ""};
  Request request;
  request.method = method;
  request.method_text = names[static_cast<std::size_t>(method)];
  request.path = path;
  request.target = percent_encode_path(path);
  return request;
}

}  // namespace conclave::api
