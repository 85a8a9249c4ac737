#include "daemon/operations/backup/destination_risk.h"

#include <filesystem>
#include <sstream>
#include <system_error>
#include <variant>

#include "api/cloud/object_store/destination.h"
#include "base/run/environment.h"
#include "base/run/file.h"

namespace conclave::daemon::backup {
namespace {

bool lies_within(std::string_view path, std::string_view directory) {
  if (directory.empty() || !path.starts_with(directory)) return false;
  return directory == "/" || path.size() == directory.size() || path[directory.size()] == '/';
}

struct Mount {
  std::string root;  ///< The directory of the file system that is mounted.
  std::string point;
};

/// Returns the innermost mount that contains `path`. A later mount hides an earlier one.
Mount mount_of(std::string_view path, const std::string& mounts) {
  Mount found;
  std::istringstream lines(mounts);
  for (std::string line; std::getline(lines, line);) {
    Mount mount;
    std::string skipped;
    std::istringstream(line) >> skipped >> skipped >> skipped >> mount.root >> mount.point;
    if (lies_within(path, mount.point) && mount.point.size() >= found.point.size()) found = mount;
  }
  return found;
}

std::string canonical_or_same(const std::string& path) {
  if (path.empty()) return path;
  std::error_code error;
  std::string canonical =
      std::filesystem::weakly_canonical(std::filesystem::absolute(path, error), error);
  if (error) return path;
  if (canonical.size() > 1 && canonical.ends_with('/')) canonical.pop_back();
  return canonical;
}

}  // namespace

DestinationRisk directory_risk(std::string_view directory, const UnsafePlaces& places) {
  const auto temporary = [](const std::string& place) {
    return DestinationRisk{
        "the destination is inside " + place +
            ", which systemd deletes whenever this server stops: use S3, or a directory that the "
            "unit lists in ReadWritePaths=",
        true};
  };
  const Mount mount = mount_of(directory, places.mounts);
  if (mount.root.contains("/systemd-private-"))
    return temporary("the unit's private " + mount.point);
  if (lies_within(directory, places.runtime_dir)) return temporary(places.runtime_dir);
  // A disk that is mounted below the data directory does not share its failures.
  const bool has_own_disk =
      mount.point != places.data_dir && lies_within(mount.point, places.data_dir);
  if (!lies_within(directory, places.data_dir) || has_own_disk) return {};
  return {"the destination is inside the data directory " + places.data_dir +
          ", so the backups are lost together with the data: use S3 or another disk"};
}

bool is_default_directory(const std::string& directory, const std::string& data_dir) {
  const std::string path = canonical_or_same(directory);
  const auto beside = std::filesystem::path(canonical_or_same(data_dir)).parent_path() / "backups";
  return path == canonical_or_same("/var/backups/conclave") || path == canonical_or_same(beside);
}

DestinationRisk destination_risk(std::string_view destination, const std::string& data_dir) {
  const auto parsed = api::parse_destination(destination);
  const auto* directory = parsed ? std::get_if<api::DirectoryDestination>(&*parsed) : nullptr;
  if (directory == nullptr) return {};
  return directory_risk(canonical_or_same(directory->path),
                        {.data_dir = canonical_or_same(data_dir),
                         .runtime_dir = canonical_or_same(variable("RUNTIME_DIRECTORY")),
                         .mounts = read_file("/proc/self/mountinfo").value_or("")});
}

}  // namespace conclave::daemon::backup
