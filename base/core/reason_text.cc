#include "base/core/reason_text.h"

namespace conclave {
namespace {

constexpr std::pair<Reason, std::string_view> reason_names[] = {
    {Reason::no_leader, "no_leader"},
    {Reason::no_such_datacenter, "no_such_datacenter"},
    {Reason::rate_limited, "rate_limited"},
    {Reason::overloaded, "overloaded"},
    {Reason::no_space, "no_space"},
    {Reason::feature_level_too_low, "feature_level_too_low"},
    {Reason::token_not_found, "token_not_found"},
    {Reason::acls_disabled, "acls_disabled"},
    {Reason::session_not_found, "session_not_found"},
    {Reason::lock_not_held, "lock_not_held"},
    {Reason::mirrored, "mirrored"},
    {Reason::node_name_taken, "node_name_taken"},
    {Reason::key_not_distributed, "key_not_distributed"},
    {Reason::no_import, "no_import"},
    {Reason::queue_empty, "queue_empty"},
    {Reason::cancelled, "cancelled"},
    {Reason::cut_off, "no_leader"},
};

struct RefusalText {
  std::string_view begins;
  std::string_view contains;
  std::string_view ends;
  Reason reason;
};

constexpr RefusalText refusal_texts[] = {
    {"failed to set key ", "", "index is stale", Reason::index_mismatch},
    {"failed to delete key ", "", "index is stale", Reason::index_mismatch},
    {"key ", "", "doesn't exist", Reason::key_not_found},
    {"key", " mirrored from datacenter ", "", Reason::mirrored},
    {"lock ", " is not held with fence ", "", Reason::lock_not_held},
    {"invalid session ", "", "", Reason::session_not_found},
    {"write refused: not every server", "", "", Reason::feature_level_too_low},
    {"", "the leader cannot decode this command", "", Reason::feature_level_too_low},
    {"write refused: ", "", "", Reason::no_space},
    {"There are ", " jobs already", "", Reason::no_space},
    {"No path to datacenter", "", "", Reason::no_such_datacenter},
    {"queue ", "", "", Reason::queue_empty},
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

std::string_view reason_name(Reason reason) {
  for (const auto& [known, name] : reason_names) {
    if (known == reason) return name;
  }
  return {};
}

Reason reason_named(std::string_view name) {
  for (const auto& [reason, known] : reason_names) {
    if (known == name) return reason;
  }
  return Reason::none;
}

Reason reason_of_text(std::string_view text) {
  for (const auto& [begins, contains, ends, reason] : refusal_texts) {
    if (text.starts_with(begins) && text.contains(contains) && text.ends_with(ends)) return reason;
  }
  return Reason::none;
}

}  // namespace conclave
