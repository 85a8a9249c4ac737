#include "base/run/rotated_files.h"

#include <algorithm>
#include <vector>

#include "base/core/text.h"
#include "base/run/file.h"

namespace conclave {
namespace {

/// Length of the name before its last dot, where the timestamp is inserted.
std::size_t stem_size(std::string_view name) {
  const std::size_t dot = name.rfind('.');
  return dot == std::string_view::npos || dot == 0 ? name.size() : dot;
}

}  // namespace

std::string rotated_name(std::string_view name, Nanos time) {
  const std::size_t stem = stem_size(name);
  std::string file(name.substr(0, stem));
  file.append(1, '-').append(std::to_string(time.count())).append(name.substr(stem));
  return file;
}

Nanos rotated_time(std::string_view name, std::string_view file) {
  const std::size_t stem = stem_size(name);
  const std::string_view extension = name.substr(stem);
  const std::size_t around = stem + 1 + extension.size();
  if (file.size() <= around || !file.starts_with(name.substr(0, stem)) || file[stem] != '-' ||
      !file.ends_with(extension)) {
    return Nanos{};
  }
  return Nanos(parse_i64(file.substr(stem + 1, file.size() - around)).value_or(0));
}

Result<void> remove_rotated(const std::string& directory, std::string_view name, Nanos until,
                            std::int64_t kept) {
  if (kept == 0) return {};
  CONCLAVE_TRY_ASSIGN(const std::vector<std::string> files, list_directory(directory));
  std::vector<std::pair<Nanos, std::string>> old;
  for (const std::string& file : files) {
    const Nanos time = rotated_time(name, file);
    if (time > Nanos{} && time < until) old.emplace_back(time, file);
  }
  std::ranges::sort(old);
  old.resize(old.size() -
             static_cast<std::size_t>(std::clamp<std::int64_t>(kept, 0, std::ssize(old))));
  for (const auto& [time, file] : old) CONCLAVE_TRY(remove_file(directory + "/" + file));
  return {};
}

}  // namespace conclave
