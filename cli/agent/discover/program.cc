#include <fmt/format.h>
#include <sstream>

#include "base/run/process.h"
#include "cli/agent/discover/providers.h"

namespace conclave::cli::discover {
namespace {

constexpr Nanos program_timeout = std::chrono::seconds(30);
constexpr std::size_t program_output_max = 64 << 10;

}  // namespace

Task<Result<std::string>> output_of(Loop* loop, std::vector<std::string> command,
                                    std::vector<std::string> environment) {
  ProcessOptions options{.argv = std::move(command),
                         .environment = std::move(environment),
                         .capture_errors = false,
                         .output_max = program_output_max,
                         .timeout = program_timeout};
  CONCLAVE_CO_TRY_ASSIGN(auto ended, co_await run_process(*loop, std::move(options)));
  if (ended.timed_out) {
    co_return fail(ErrorCode::failed, "timed out after " + format_duration(program_timeout));
  }
  if (ended.exit_code != 0) {
    co_return fail(ErrorCode::failed, fmt::format("exit status {}", ended.exit_code));
  }
  if (ended.output_size > program_output_max) {
    co_return fail(ErrorCode::too_large, "printed more than 64 KiB");
  }
  co_return std::move(ended.output);
}

Task<Result<Hosts>> find_by_program(Loop* loop, Source source) {
  CONCLAVE_CO_TRY_ASSIGN(const auto output,
                         co_await output_of(loop, std::move(source.command), {}));
  Hosts hosts;
  std::istringstream words(output);
  for (std::string word; words >> word;) hosts.push_back(word);
  co_return hosts;
}

}  // namespace conclave::cli::discover
