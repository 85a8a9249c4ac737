#include "base/core/reason_text.h"

namespace conclave {
namespace {

struct RefusalText {
  std::string_view begins;
  std::string_view contains;
  std::string_view ends;
  Reason reason;
};

constexpr RefusalText refusal_texts[] = {
    {"", "", "index is stale", Reason::index_mismatch},
    {"", "", "doesn't exist", Reason::key_not_found},
    {"lock ", "", "", Reason::lock_not_held},
    {"invalid session ", "", "", Reason::session_not_found},
    {"write refused: not every server", "", "", Reason::feature_level_too_low},
    {"write refused: ", "", "", Reason::no_space},
    {"No path to datacenter", "", "", Reason::no_such_datacenter},
    {"queue ", "", "", Reason::queue_rejected},
    {"", "No cluster leader", "", Reason::no_leader},
    {"", "No known Consul servers", "", Reason::no_leader},
    {"", "is reserved by node", "", Reason::node_name_taken},
    {"", "still counts as alive", "", Reason::node_still_alive},
    {"", "ACL not found", "", Reason::token_not_found},
    {"", "ACL support disabled", "", Reason::acls_disabled},
    {"", "not all agents have the key", "", Reason::key_not_distributed},
    {"", "no import is under way", "", Reason::no_import},
    {"", "rpc error calling", "", Reason::peer_unreachable},
    {"", "larger than max", "", Reason::value_too_large},
};

}  // namespace

Reason reason_of_text(std::string_view text) {
  for (const auto& [begins, contains, ends, reason] : refusal_texts) {
    if (text.starts_with(begins) && text.contains(contains) && text.ends_with(ends)) return reason;
  }
  return Reason::none;
}

}  // namespace conclave
