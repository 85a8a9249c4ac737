// Validation of lock commands that does not depend on the state of the locks.

#include <string>

#include "base/core/printable.h"
#include "daemon/core/state/locks/lock.h"
#include "daemon/core/tables/locks.h"

namespace conclave::daemon {
namespace {

std::string too_long(const char* what, std::size_t size, std::size_t most) {
  return std::string(what) + " is too long (" + std::to_string(size) + " > " +
         std::to_string(most) + " bytes)";
}

std::string ttl_error(std::uint64_t ttl_ms) {
  if (ttl_ms == 0 || (ttl_ms >= lock_ttl_ms_min && ttl_ms <= lock_ttl_ms_max)) return {};
  return "A lock's time must be between 1 second and 366 days";
}

}  // namespace

std::string lock_error(const TakeLock& command) {
  if (command.locks.empty()) return "Must name a lock";
  if (command.locks.size() > request_locks_max) {
    return "At most " + std::to_string(request_locks_max) + " locks can be taken at a time";
  }
  for (const std::string& name : command.locks) {
    if (name.empty()) return "Must name a lock";
    if (name.size() > lock_name_bytes_max) {
      return too_long("The name of the lock", name.size(), lock_name_bytes_max);
    }
  }
  if (command.owner.size() > lock_name_bytes_max) {
    return too_long("The owner's name", command.owner.size(), lock_name_bytes_max);
  }
  if (command.label.size() > lock_name_bytes_max) {
    return too_long("The label", command.label.size(), lock_name_bytes_max);
  }
  if (command.text.size() > lock_text_bytes_max) {
    return too_long("The holder's text", command.text.size(), lock_text_bytes_max);
  }
  if (std::string error = bucket_error(command); !error.empty()) return error;
  if (command.refill_us == 0 && command.session.empty() == (command.ttl_ms == 0)) {
    return "A lock lasts either as long as a session or for a time";
  }
  return ttl_error(command.ttl_ms);
}

std::string lock_error(const RenewLock& command) {
  if (std::string error = ttl_error(command.ttl_ms); !error.empty()) return error;
  if (!command.text || command.text->size() <= lock_text_bytes_max) return {};
  return too_long("The holder's text", command.text->size(), lock_text_bytes_max);
}

std::string invalid_session_text(const std::string& session) {
  return "invalid session " + in_quotes(session);
}

std::string bucket_error(const TakeLock& command) {
  if (command.refill_us == 0) return {};
  if (command.refill_us < refill_us_min || command.refill_us > refill_us_max) {
    return "A bucket's refill time must be between 100 microseconds and 24 hours";
  }
  const bool is_plain = command.locks.size() == 1 && command.limit != 0 && command.ttl_ms == 0 &&
                        command.session.empty() && command.owner.empty();
  return is_plain ? "" : "?refill cannot be used with ?ttl, ?session, ?owner, ?shared or ?with";
}

}  // namespace conclave::daemon
