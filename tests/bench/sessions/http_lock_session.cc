#include <charconv>

#include "tests/bench/lock_sessions.h"

namespace conclave::bench {

namespace {

class HttpLockSession final : public Session {
 public:
  void begin(const Operation& operation, std::string& out) override {
    target_ = "/v1/lock/" + operation.key;
    is_releasing_ = false;
    ask("PUT", "?ttl=1m&wait=10m", out);
  }

  int consume(std::string_view bytes, std::string& out) override {
    input_.append(bytes);
    const std::size_t end = input_.find("\r\n\r\n");
    if (end == std::string::npos) return 0;
    const std::size_t length = length_of(std::string_view(input_).substr(0, end + 2));
    if (input_.size() < end + 4 + length) return 0;
    std::string body = input_.substr(end + 4, length);
    if (!input_.starts_with("HTTP/1.1 200")) failure_ = input_;
    input_.clear();
    if (!failure_.empty() || is_releasing_) return 1;
    is_releasing_ = true;
    while (body.ends_with('\n')) body.pop_back();
    ask("DELETE", "?fence=" + body, out);
    return 0;
  }

  const std::string& failure() const override { return failure_; }

 private:
  void ask(const char* method, const std::string& query, std::string& out) const {
    out.append(method).append(" ").append(target_).append(query);
    out.append(" HTTP/1.1\r\nHost: b\r\nContent-Length: 0\r\n\r\n");
  }

  static std::size_t length_of(std::string_view head) {
    constexpr std::string_view name = "\r\nContent-Length: ";
    const std::size_t at = head.find(name);
    std::size_t length = 0;
    if (at != std::string_view::npos) {
      std::from_chars(head.data() + at + name.size(), head.data() + head.size(), length);
    }
    return length;
  }

  std::string target_;
  std::string input_;
  std::string failure_;
  bool is_releasing_ = false;
};

}  // namespace

std::unique_ptr<Session> make_http_lock_session() { return std::make_unique<HttpLockSession>(); }

}  // namespace conclave::bench
