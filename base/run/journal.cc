#include "base/run/journal.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <utility>

#include "base/run/environment.h"

namespace conclave {
namespace {

/// The syslog priority of each LogLevel.
constexpr std::string_view journal_prefixes[] = {"<7>", "<7>", "<6>", "<4>", "<3>"};

bool is_journal(int descriptor) {
  const std::string stream = variable("JOURNAL_STREAM");
  struct stat status{};
  return !stream.empty() && ::fstat(descriptor, &status) == 0 &&
         stream == fmt::format("{}:{}", status.st_dev, status.st_ino);
}

}  // namespace

std::string with_journal_priority(int descriptor, LogLevel level, std::string_view lines) {
  if (!is_journal(descriptor)) return std::string(lines);
  std::string marked;
  for (const char c : lines) {
    const bool begins_line = marked.empty() || marked.back() == '\n';
    if (begins_line && c != '\n') marked += journal_prefixes[std::to_underlying(level)];
    marked += c;
  }
  return marked;
}

}  // namespace conclave
