#include <fmt/format.h>

#include "tests/simulation/sim/client.h"

/// Counter clients: they increment counters, let them expire unless touched, and start over.

namespace conclave::sim {

using daemon::KvVerb;

void NumberClient::act() {
  const std::string key = fmt::format("number/{}", rng().below(2));
  const std::uint64_t choice = rng().below(8);
  if (choice < 2) return look(key);
  daemon::KvOp one = op(KvVerb::add, key);
  one.value.data = std::to_string(rng().between(1, 9));
  if (choice == 2) one.verb = KvVerb::set;
  if (choice > 5) {
    one.verb = KvVerb::touch;
    one.index = rng().chance(1, 3) ? 0 : rng().between(1000, 4000);
  }
  daemon::Command command{.body = one};
  if (rng().chance(2, 3)) command.request_id = fmt::format("{}-{}", name_, one.flags);
  write(std::move(command), [this](const Told&) { act_within(seconds); });
}

void NumberClient::look(const std::string& key) {
  read(
      Consistency::standard,
      [this, key](SimReplica& server, raft::Index) {
        const Answer answer = server.look_up(key);
        outside_.truth.check_read(key, answer.at, answer.entry, answer.index, "28: a number");
      },
      [this] { act_within(seconds); });
}

}  // namespace conclave::sim
