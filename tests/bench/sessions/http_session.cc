/// Hand-written HTTP/1.1, because the load generator shares the machine with the server and should
/// use little CPU.

#include <charconv>
#include <optional>

#include "tests/bench/session.h"

namespace conclave::bench {

namespace {

/// The value of a header in a head, by its canonical or any other capitalisation; "" when absent.
std::string_view header_value(std::string_view head, std::string_view lower_name) {
  for (std::size_t at = head.find("\r\n"); at != std::string_view::npos;
       at = head.find("\r\n", at + 2)) {
    const std::string_view line = head.substr(at + 2, lower_name.size() + 2);
    if (line.size() < lower_name.size() + 2 || line[lower_name.size()] != ':') continue;
    bool equal = true;
    for (std::size_t i = 0; equal && i < lower_name.size(); ++i) {
      const char c = line[i];
      equal = (c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c) == lower_name[i];
    }
    if (!equal) continue;
    const std::size_t begin = at + 2 + lower_name.size() + 2;
    return head.substr(begin, head.find("\r\n", begin) - begin);
  }
  return {};
}

std::uint64_t number(std::string_view text) {
  std::uint64_t value = 0;
  std::from_chars(text.data(), text.data() + text.size(), value);
  return value;
}

/// How long the body is that begins there, with all that frames it; nullopt: it is not whole yet.
std::optional<std::size_t> body_size(std::string_view head, std::string_view rest) {
  const std::string_view length = header_value(head, "content-length");
  if (!length.empty() || header_value(head, "transfer-encoding") != "chunked") {
    return number(length) <= rest.size() ? std::optional(number(length)) : std::nullopt;
  }
  for (std::size_t at = 0;;) {
    const std::size_t line = rest.find("\r\n", at);
    if (line == std::string_view::npos) return std::nullopt;
    std::size_t chunk = 0;
    std::from_chars(rest.data() + at, rest.data() + line, chunk, 16);
    at = line + 2 + chunk + 2;
    if (at > rest.size()) return std::nullopt;
    if (chunk == 0) return at;
  }
}

class HttpSession final : public Session {
 public:
  explicit HttpSession(const std::string& token)
      : headers_(" HTTP/1.1\r\nHost: b\r\n" +
                 (token.empty() ? "" : "X-Consul-Token: " + token + "\r\n")) {}

  void begin(const Operation& operation, std::string& out) override {
    operation_ = operation;
    append_request(out);
  }

  int consume(std::string_view bytes, std::string& out) override {
    input_.append(bytes);
    if (operation_.kind == Operation::Kind::follow) return take_events();
    int completed = 0;
    while (failure_.empty() && take_response()) {
      ++completed;
      if (operation_.kind == Operation::Kind::watch) append_request(out);
    }
    return completed;
  }

  const std::string& failure() const override { return failure_; }

 private:
  void append_request(std::string& out) {
    switch (operation_.kind) {
      case Operation::Kind::create:
      case Operation::Kind::put:
        out.append("PUT /v1/kv/").append(operation_.key);
        out.append(headers_).append("Content-Length: ");
        out.append(std::to_string(operation_.value.size())).append("\r\n\r\n");
        out.append(operation_.value);
        break;
      case Operation::Kind::get:
        out.append("GET /v1/kv/").append(operation_.key).append(headers_).append("\r\n");
        break;
      case Operation::Kind::get_stale:
        out.append("GET /v1/kv/").append(operation_.key);
        out.append("?stale").append(headers_).append("\r\n");
        break;
      case Operation::Kind::ask:
        out.append("GET ").append(operation_.key).append(headers_).append("\r\n");
        break;
      case Operation::Kind::watch:
        out.append("GET /v1/kv/").append(operation_.key).append("?wait=10m&index=");
        out.append(std::to_string(index_)).append(headers_).append("\r\n");
        break;
      case Operation::Kind::follow:
        out.append("GET /v1/stream?on=kv:").append(operation_.key).append(headers_).append("\r\n");
        break;
      default:
        failure_ = "this workload is only for etcd's API";
    }
  }

  /// How many changes are among the lines that are there. What frames the chunks are lines, too.
  int take_events() {
    if (!is_following_) {
      const std::size_t end = input_.find("\r\n\r\n");
      if (end == std::string::npos) return 0;
      if (!input_.starts_with("HTTP/1.1 200")) failure_ = input_;
      input_.erase(0, end + 4);
      is_following_ = true;
    }
    int events = 0;
    std::size_t begin = 0;
    for (std::size_t end = 0; (end = input_.find('\n', begin)) != std::string::npos;
         begin = end + 1) {
      const std::string_view line = std::string_view(input_).substr(begin, end - begin);
      if (line.find(R"("Kind":"kv")") != std::string_view::npos) ++events;
    }
    input_.erase(0, begin);
    return events;
  }

  bool take_response() {
    const std::size_t end = input_.find("\r\n\r\n");
    if (end == std::string::npos) return false;
    const std::string_view head(input_.data(), end + 2);
    const auto body = body_size(head, std::string_view(input_).substr(end + 4));
    if (!body) return false;
    const std::size_t length = *body;
    if (!head.starts_with("HTTP/1.1 200")) {
      failure_ =
          std::string(head.substr(0, head.find("\r\n"))) + ": " + input_.substr(end + 4, length);
    } else if (operation_.is_write() && std::string_view(input_).substr(end + 4, 4) != "true") {
      failure_ = "PUT answered " + input_.substr(end + 4, length);
    }
    if (operation_.kind == Operation::Kind::watch) {
      index_ = number(header_value(head, "x-consul-index"));
    }
    input_.erase(0, end + 4 + length);
    return true;
  }

  const std::string headers_;  ///< From the end of the target on.
  Operation operation_;
  std::string input_;
  std::string failure_;
  std::uint64_t index_ = 1;
  bool is_following_ = false;
};

}  // namespace

std::unique_ptr<Session> make_http_session(const std::string& token) {
  return std::make_unique<HttpSession>(token);
}

}  // namespace conclave::bench
