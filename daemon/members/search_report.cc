#include "daemon/members/discovery.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace conclave::daemon {
namespace {

/// Maximum number of failures to report, so that a long join list is not repeated in full.
constexpr std::size_t failures_shown_max = 8;

std::string found_text(const Search& search) {
  if (search.wanted < 2 && search.found.empty()) return "no other server found";
  if (search.wanted < 2) return fmt::format("found {}", fmt::join(search.found, ", "));
  std::vector<std::string> names = search.found;
  names.insert(names.begin(), search.self);
  return fmt::format("{} of {} servers found ({})", names.size(),
                     std::max(names.size(), search.wanted), fmt::join(names, ", "));
}

}  // namespace

std::string describe(const Search& search) {
  std::string text = search.has_cluster  ? "No cluster leader: "
                     : search.wanted > 1 ? "Waiting to bootstrap a cluster: "
                                         : "Waiting to join a cluster: ";
  text += found_text(search);
  if (!search.missing.empty()) {
    text += fmt::format("; missing: {}", fmt::join(search.missing, ", "));
  }
  std::vector<std::string> tried = search.failures;
  if (tried.size() > failures_shown_max) tried.resize(failures_shown_max);
  if (!tried.empty()) text += fmt::format("; tried {}", fmt::join(tried, "; "));
  if (tried.size() < search.failures.size()) text += "; and others";
  return text;
}

}  // namespace conclave::daemon
