#include "daemon/operations/backup/destination_risk.h"

#include <filesystem>
#include <sstream>
#include <system_error>
#include <variant>

#include "api/cloud/object_store/destination.h"
#include "base/run/environment.h"
#include "base/run/file.h"
#include "daemon/operations/backup/mount_point.h"

namespace conclave::daemon::backup {
namespace {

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

}  // namespace

bool lies_within(std::string_view path, std::string_view directory) {
  if (directory.empty() || !path.starts_with(directory)) return false;
  return directory == "/" || path.size() == directory.size() || path[directory.size()] == '/';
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

DestinationRisk directory_risk(std::string_view directory, const UnsafePlaces& places) {
  const auto temporary = [](const std::string& place) {
    return DestinationRisk{
        "the destination is inside " + place +
            ", which systemd deletes whenever this server stops: use S3, or a directory such as "
            "/var/backups/conclave",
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

std::string directory_of(std::string_view destination) {
  const auto parsed = api::parse_destination(destination);
  const auto* directory = parsed ? std::get_if<api::DirectoryDestination>(&*parsed) : nullptr;
  return directory == nullptr ? "" : directory->path;
}

bool is_default_directory(std::string_view destination, const std::string& data_dir) {
  const auto path = std::filesystem::path(directory_of(destination) + "/").lexically_normal();
  std::error_code error;
  return path == "/var/backups/conclave/" ||
         path == std::filesystem::absolute(data_dir + "/../backups/", error).lexically_normal();
}

DestinationRisk destination_risk(std::string_view destination, const std::string& data_dir) {
  const std::string directory = canonical_or_same(directory_of(destination));
  if (directory.empty()) return {};
  const std::string point = unmounted_in_fstab(directory, read_file("/etc/fstab").value_or(""));
  if (!point.empty()) return {"/etc/fstab lists " + point + ", but it is not mounted"};
  return directory_risk(directory, {.data_dir = canonical_or_same(data_dir),
                                    .runtime_dir = canonical_or_same(variable("RUNTIME_DIRECTORY")),
                                    .mounts = read_file("/proc/self/mountinfo").value_or("")});
}

}  // namespace conclave::daemon::backup
