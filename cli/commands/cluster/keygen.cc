#include "base/core/text.h"
#include "base/run/random.h"
#include "cli/commands/command.h"

namespace conclave::cli {
namespace {

constexpr std::size_t key_bytes = 32;  // AES-256

Result<int> run_keygen(const Invocation& call) {
  call.out << encode_base64(random_bytes(key_bytes)) << "\n";
  return exit_ok;
}

const DeclaredCommand keygen_command({
    .name = "keygen",
    .summary = "Generate an encryption key",
    .synopsis = "",
    .help = R"(
  Prints a new random key (32 bytes in base64) for `encrypt` in the configuration. All agents of a
  cluster need the same key.

      $ conclave keygen)",
    .arguments = any_arguments,
    .needs_client = false,
    .run = run_keygen,
});

}  // namespace
}  // namespace conclave::cli
