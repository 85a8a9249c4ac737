#include "api/http/url.h"

#include <algorithm>

#include "api/http/target.h"
#include "base/core/percent.h"
#include "base/core/text.h"

namespace conclave::api {

namespace {

bool is_control(char c) { return static_cast<unsigned char>(c) < ' ' || c == '\x7f'; }

/// "http" of "http://host"; "" when the text does not begin with one: "://" may well come later, in
/// a query (RFC 3986 section 3.1).
std::string_view scheme_of(std::string_view text) {
  const auto* const end = std::ranges::find_if_not(text, [](char c) {
    return is_letter(c) || is_digit(c) || std::string_view("+-.").contains(c);
  });
  if (end == text.begin() || end == text.end() || *end != ':' || !is_letter(text.front())) {
    return {};
  }
  return text.substr(0, static_cast<std::size_t>(end - text.begin()));
}

std::string encode(std::string_view text, bool (*stands)(char)) {
  std::string encoded;
  for (const char& c : text) {
    if (stands(c)) {
      encoded += c;
    } else {
      encoded += percent_encode({&c, 1});
    }
  }
  return encoded;
}

bool is_word(char c) {
  return is_letter(c) || is_digit(c) || std::string_view("-_.~$&+,/:;=@").contains(c);
}

/// As Go sends it: a path that could be right is left as it is, any other one encoded anew.
std::string encode_path(std::string_view path) {
  const auto may_stand = [](char c) {
    return is_word(c) || std::string_view("!'()*[]%").contains(c);
  };
  if (std::ranges::all_of(path, may_stand)) return std::string(path);
  const auto decoded = percent_decode(path, false);
  return decoded ? encode(*decoded, is_word) : encode(path, may_stand);
}

/// Go leaves these to the server, most of which refuse them.
std::string encode_query(std::string_view query) {
  return encode(query,
                [](char c) { return c > ' ' && c <= '~' && c != '"' && c != '<' && c != '>'; });
}

std::string encode_target(std::string_view target) {
  const std::size_t mark = std::min(target.find('?'), target.size());
  const std::string path = encode_path(target.substr(0, mark));
  return (path.starts_with('/') ? "" : "/") + path + encode_query(target.substr(mark));
}

/// RFC 3986 section 5.2.4, for a path that begins with '/'.
std::string without_dot_segments(std::string_view path) {
  std::string kept;
  while (!path.empty()) {
    const std::string_view segment = path.substr(0, path.find('/', 1));
    path.remove_prefix(segment.size());
    if (segment != "/." && segment != "/..") {
      kept += segment;
      continue;
    }
    if (segment == "/..") kept.erase(std::min(kept.rfind('/'), kept.size()));
    if (path.empty()) kept += '/';
  }
  return kept;
}

/// "[::1]:80", "host:80", "host".
Result<void> parse_authority(std::string_view text, Url& url) {
  std::string_view port;
  if (text.starts_with('[')) {
    const std::size_t close = text.find(']');
    if (close == std::string_view::npos) return refuse("missing ']' in host");
    url.host = text.substr(1, close - 1);
    const std::string_view after = text.substr(close + 1);
    if (!after.empty() && after.front() != ':') {
      return refuse("invalid port \"" + std::string(after) + "\" after host");
    }
    if (!after.empty()) port = after.substr(1);
  } else {
    const std::size_t colon = text.rfind(':');
    url.host = text.substr(0, colon);
    if (colon != std::string_view::npos) port = text.substr(colon + 1);
  }
  if (url.host.empty()) return refuse("no Host in request URL");
  if (port.empty()) return {};
  const auto number = parse_u64(port);
  if (!number || *number > 65535)
    return refuse("invalid port \":" + std::string(port) + "\" after host");
  url.port = static_cast<std::uint16_t>(*number);
  return {};
}

}  // namespace

Result<Url> parse_url(std::string_view text) {
  Url url;
  // What could end the request line early is not sent.
  if (std::ranges::any_of(text, is_control)) {
    return refuse("net/url: invalid control character in URL");
  }
  url.scheme = to_lower_ascii(scheme_of(text));
  std::string_view rest = text.substr(std::min(url.scheme.size() + 1, text.size()));
  if (url.scheme.empty() || !rest.starts_with("//")) {
    return refuse("unsupported protocol scheme \"" + url.scheme + "\"");
  }
  rest.remove_prefix(2);
  if (url.scheme == "unix") {
    url.host = rest;
    url.authority = "localhost";
    url.target = "/";
    if (url.host.empty()) return refuse("no path in unix URL");
    return url;
  }
  if (url.scheme != "http" && url.scheme != "https") {
    return refuse("unsupported protocol scheme \"" + url.scheme + "\"");
  }
  url.port = url.scheme == "https" ? 443 : 80;
  rest = rest.substr(0, rest.find('#'));
  const std::size_t path = rest.find_first_of("/?");
  std::string_view authority = rest.substr(0, path);
  url.target = encode_target(path == std::string_view::npos ? "" : rest.substr(path));
  const std::size_t at = authority.rfind('@');
  if (at != std::string_view::npos) {
    url.user_info = percent_decode(authority.substr(0, at), false).value_or(std::string());
    authority.remove_prefix(at + 1);
  }
  url.authority = authority;
  CONCLAVE_TRY(parse_authority(authority, url));
  if (authority.contains(' ')) return refuse("invalid character \" \" in host name");
  return url;
}

std::string without_password(std::string_view url) {
  const std::size_t slashes = url.find("//");
  if (slashes == url.npos) return std::string(url);
  const std::string_view before_path = url.substr(0, url.find_first_of("/?#", slashes + 2));
  const std::size_t colon = before_path.find(':', slashes);
  const std::size_t at = before_path.rfind('@');
  if (at == url.npos || colon > at) return std::string(url);
  return std::string(url.substr(0, colon)) + ":***" + std::string(url.substr(at));
}

std::string resolve_location(const Url& base, std::string_view location) {
  std::string text(location.substr(0, location.find('#')));
  if (text.empty()) return base.scheme + "://" + base.authority + base.target;
  const std::string_view base_path = std::string_view(base.target).substr(0, base.target.find('?'));
  if (text.starts_with("//")) {
    text.insert(0, base.scheme + ":");
  } else if (scheme_of(text).empty()) {
    if (text.front() == '?') text.insert(0, base_path);
    if (text.front() != '/') text.insert(0, base_path.substr(0, base_path.rfind('/') + 1));
    text.insert(0, base.scheme + "://" + base.authority);
  }
  const std::size_t authority = text.find("//");
  if (authority == std::string::npos) return text;
  const std::size_t path = std::min(text.find_first_of("/?", authority + 2), text.size());
  const std::size_t query = std::min(text.find('?', path), text.size());
  return text.substr(0, path) + without_dot_segments(text.substr(path, query - path)) +
         text.substr(query);
}

}  // namespace conclave::api
