/// The summary that `conclave doctor` prints for a healthy cluster.

#include <fmt/format.h>

#include <algorithm>
#include <string_view>

#include "api/model/member.h"
#include "cli/commands/diagnose/doctor_rules.h"

namespace conclave::cli {
namespace {

std::string number_of(std::size_t count, std::string_view thing) {
  return fmt::format("{} {}{}", count, thing, count == 1 ? "" : "s");
}

}  // namespace

std::string summary_of(const DoctorFacts& facts) {
  const std::size_t servers = count_servers(facts);
  const std::int64_t tolerated = facts.servers ? facts.servers->failure_tolerance : 0;
  const auto present =
      static_cast<std::size_t>(std::ranges::count_if(facts.members, [](const auto& member) {
        return member.status != static_cast<std::uint64_t>(api::MemberStatus::left);
      }));
  const std::size_t agents = present - std::min(servers, present);
  return fmt::format("{} ({} may fail), {}, {}", number_of(servers, "server"), tolerated,
                     number_of(agents, "agent"), number_of(facts.services.size(), "service"));
}

}  // namespace conclave::cli
