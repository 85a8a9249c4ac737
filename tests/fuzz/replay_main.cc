// Runs a target without libFuzzer on files, and on the files of directories, once each.

#include <cstdio>
#include <exception>
#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "base/run/file.h"
#include "tests/fuzz/input.h"

namespace {

std::vector<std::string> files_of(const std::string& path) {
  std::vector<std::string> files;
  if (!std::filesystem::is_directory(path)) return {path};
  for (const auto& entry : std::filesystem::directory_iterator(path)) {
    files.push_back(entry.path().string());
  }
  return files;
}

int run(int count, char** arguments) {
  if (count < 3 || !conclave::fuzz::targets().contains(arguments[1])) {
    std::fprintf(stderr, "usage: fuzz_replay TARGET PATH...\n");
    return 2;
  }
  const auto check = conclave::fuzz::targets().at(arguments[1]);
  int done = 0;
  for (int i = 2; i < count; ++i) {
    for (const std::string& path : files_of(arguments[i])) {
      const auto bytes = conclave::read_file(path);
      if (!bytes) {
        std::fprintf(stderr, "%s\n", bytes.error().message.c_str());
        return 1;
      }
      std::fprintf(stderr, "%s\n", path.c_str());  // The last one named is the one that failed.
      check(*bytes);
      ++done;
    }
  }
  std::printf("%d inputs\n", done);
  return done > 0 ? 0 : 1;
}

}  // namespace

int main(int count, char** arguments) {
  try {
    return run(count, arguments);
  } catch (const std::exception& error) {
    std::fprintf(stderr, "%s\n", error.what());
    return 1;
  }
}
