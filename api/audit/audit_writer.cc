#include "api/audit/audit_writer.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/run/log.h"

namespace conclave::api {
namespace {

constexpr auto try_again_after = std::chrono::seconds(1);

/// The leading complete lines that fit into `bytes_max`; always at least one line.
std::string_view first_lines(std::string_view lines, std::size_t bytes_max) {
  const std::size_t end = lines.rfind('\n', bytes_max - 1);
  return lines.substr(0, (end != lines.npos ? end : lines.find('\n')) + 1);
}

}  // namespace

AuditWriter::AuditWriter(std::string name, bool enforced, std::unique_ptr<AuditSink> sink,
                         AuditCounters counters)
    : name_(std::move(name)),
      enforced_(enforced),
      sink_(std::move(sink)),
      counters_(counters),
      thread_([this] { run(); }) {}

AuditWriter::~AuditWriter() {
  {
    const std::scoped_lock lock(mutex_);
    is_ending_ = true;
  }
  more_.notify_one();
  thread_.join();
}

std::uint64_t AuditWriter::add(const std::string& line) {
  const std::scoped_lock lock(mutex_);
  if (!enforced_ && waiting_.size() + line.size() > waiting_bytes_max) {
    counters_.lost.add();
    return added_;
  }
  waiting_ += line;
  added_ += line.size();
  more_.notify_one();
  return added_;
}

bool AuditWriter::is_settled(std::uint64_t added) const {
  return !enforced_ || is_failing_.load() || written_.load() >= added;
}

std::optional<std::string> AuditWriter::obstacle() const {
  if (!enforced_ || !is_failing_.load()) return std::nullopt;
  const std::scoped_lock lock(mutex_);
  return "the audit log \"" + name_ + "\" cannot be written: " + failure_;
}

void AuditWriter::run() {
  std::unique_lock lock(mutex_);
  while (true) {
    more_.wait(lock, [this] { return is_ending_ || !waiting_.empty(); });
    if (waiting_.empty()) return;
    const std::string lines(first_lines(waiting_, batch_bytes_));
    lock.unlock();
    const Result<std::size_t> settled = deliver(lines);
    lock.lock();
    if (settled) {
      waiting_.erase(0, *settled);
      written_ += *settled;
      continue;
    }
    if (is_ending_) return;
    more_.wait_for(lock, try_again_after, [this] { return is_ending_; });
  }
}

Result<std::size_t> AuditWriter::deliver(std::string_view lines) {
  const Result<void> written = sink_->write(lines);
  const auto count = static_cast<std::uint64_t>(std::ranges::count(lines, '\n'));
  if (written || written.error().code != ErrorCode::too_large) {
    note(written, count);
    if (!written) return std::unexpected(written.error());
    return lines.size();
  }
  if (count > 1) {
    batch_bytes_ = lines.size() / 2;
    return 0;
  }
  // Drop this line: it can never be delivered, and would block all later lines.
  counters_.lost.add();
  log_error("audit",
            "the audit log \"{}\" rejected a line of {} bytes ({}); logging it here instead: {}",
            name_, lines.size(), written.error().message, lines.substr(0, lines.size() - 1));
  return lines.size();
}

/// Records the result of a write. Logs only when the sink starts failing and when it recovers.
void AuditWriter::note(const Result<void>& written, std::uint64_t lines) {
  if (written) {
    counters_.written.add(lines);
    if (!is_failing_.exchange(false)) return;
    counters_.is_failing.set(0);
    log_info("audit", "the audit log \"{}\" is writable again", name_);
    return;
  }
  {
    const std::scoped_lock lock(mutex_);
    failure_ = written.error().message;
  }
  if (is_failing_.exchange(true)) return;
  counters_.is_failing.set(1);
  log_error("audit", "the audit log \"{}\" cannot be written: {}", name_, written.error().message);
}

}  // namespace conclave::api
