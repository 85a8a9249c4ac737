#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "api/audit/sink.h"
#include "base/run/file.h"

namespace conclave::api {
namespace {

/// Formats a journald entry: one datagram, with one field per line. The message is JSON, so it
/// contains no newline.
std::string journal_entry(std::string_view line) {
  std::string entry = "PRIORITY=5\nSYSLOG_IDENTIFIER=conclave-audit\nMESSAGE=";
  entry.append(line).push_back('\n');
  return entry;
}

class JournalSink final : public AuditSink {
 public:
  explicit JournalSink(std::string path) : path_(std::move(path)) {}

  Result<void> write(std::string_view lines) override {
    if (!socket_) CONCLAVE_TRY(connect());
    // Skip the lines that an earlier attempt has already sent.
    for (std::string_view rest = lines.substr(std::min(sent_, lines.size())); !rest.empty();) {
      const std::size_t end = rest.find('\n');
      const std::string entry = journal_entry(rest.substr(0, end));
      if (::send(socket_.get(), entry.data(), entry.size(), MSG_NOSIGNAL) < 0) {
        const int error = errno;
        socket_.close();
        return fail_errno("write to the journal at", path_, error);
      }
      sent_ += end + 1;
      rest.remove_prefix(end + 1);
    }
    sent_ = 0;
    return {};
  }

 private:
  Result<void> connect() {
    sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
    if (path_.size() >= sizeof address.sun_path) {
      return fail_errno("connect to the journal at", path_, ENAMETOOLONG);
    }
    std::memcpy(address.sun_path, path_.data(), path_.size());
    Descriptor socket(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    if (!socket ||
        ::connect(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) {
      return fail_errno("connect to the journal at", path_, errno);
    }
    socket_ = std::move(socket);
    return {};
  }

  const std::string path_;
  Descriptor socket_;
  std::size_t sent_ = 0;  ///< Bytes of the current batch already sent; skipped on retry.
};

}  // namespace

std::unique_ptr<AuditSink> make_journal_sink(std::string socket) {
  return std::make_unique<JournalSink>(std::move(socket));
}

}  // namespace conclave::api
