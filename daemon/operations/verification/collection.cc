#include "daemon/operations/verification/collection.h"

#include <utility>

#include "base/core/uuid.h"

namespace conclave::daemon {

DigestWait::DigestWait(std::string id, std::string name, Nanos now)
    : result_{.id = std::move(id), .name = std::move(name)},
      began_(now),
      answered_at_(now),
      progressed_at_(now) {}

void DigestWait::note(Result<DigestAnswer> answer, Nanos now) {
  if (answer && answer->node_id != result_.id) {
    answer = fail(ErrorCode::io, "another server has its address");
  }
  if (!answer) {
    if (now - answered_at_ >= digest_silence_max) {
      result_.problem = "it does not answer: " + answer.error().message;
    }
    return;
  }
  answered_at_ = now;
  if (std::exchange(progress_, answer->progress) != answer->progress) progressed_at_ = now;
  percent_ = answer->percent;
  result_.incarnation = parse_uuid(answer->incarnation).value_or(UuidBytes{});
  result_.version = std::move(answer->version);
  result_.digest = std::move(answer->digest);
  result_.problem = std::move(answer->problem);
  if (is_over()) return;
  if (now - progressed_at_ >= digest_stall_max) result_.problem = "it makes no progress";
  if (now - began_ >= digest_wait_max) result_.problem = "it did not finish in time";
}

}  // namespace conclave::daemon
