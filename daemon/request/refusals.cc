#include "daemon/request/refusals.h"

namespace conclave::daemon {
namespace {

struct RefusalText {
  std::string_view begins;
  std::string_view ends;
  Reason reason;
};

constexpr RefusalText refusal_texts[] = {
    {"", "index is stale", Reason::index_mismatch},
    {"", "doesn't exist", Reason::key_not_found},
    {"lock ", "", Reason::lock_not_held},
    {"invalid session ", "", Reason::session_not_found},
    {"write refused: not every server", "", Reason::feature_level_too_low},
    {"write refused: ", "", Reason::no_space},
};

}  // namespace

Reason reason_of_refusal(std::string_view text) {
  for (const auto& [begins, ends, reason] : refusal_texts) {
    if (text.starts_with(begins) && text.ends_with(ends)) return reason;
  }
  return Reason::none;
}

}  // namespace conclave::daemon
