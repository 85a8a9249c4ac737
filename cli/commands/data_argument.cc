#include "cli/commands/data_argument.h"

#include <fmt/format.h>

#include <array>
#include <fstream>
#include <istream>

namespace conclave::cli {

Result<std::string> read_file_or_input(const std::string& name, Terminal& terminal,
                                       std::size_t bytes_max) {
  std::filebuf file;
  // A stream without a buffer fails at once.
  std::istream in(name == "-" ? terminal.in.rdbuf() : file.open(name, std::ios::in));
  std::string data;
  for (std::array<char, 16'384> block{}; in;) {
    in.read(block.data(), block.size());
    data.append(block.data(), static_cast<std::size_t>(in.gcount()));
    if (data.size() > bytes_max) {
      return fail(ErrorCode::too_large,
                  fmt::format("{} is too large: it has more than {} MiB",
                              name == "-" ? "The input" : name, bytes_max >> 20));
    }
  }
  if (!in.eof()) return fail(ErrorCode::io, "Failed to read file: " + name);
  return data;
}

std::string key_argument(const Invocation& call) {
  if (call.arguments.empty()) return "";
  return call.arguments.front().substr(call.arguments.front().starts_with('/') ? 1 : 0);
}

Result<std::string> read_data_argument(const std::string& word, Terminal& terminal,
                                       std::size_t bytes_max) {
  if (word == "-") return read_file_or_input(word, terminal, bytes_max);
  if (!word.starts_with('@')) return word;
  return read_file_or_input(word.substr(1), terminal, bytes_max);
}

}  // namespace conclave::cli
