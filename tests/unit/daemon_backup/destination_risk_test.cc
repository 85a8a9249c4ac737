#include "daemon/operations/backup/destination_risk.h"

#include <gtest/gtest.h>

#include "daemon/operations/backup/mount_point.h"

namespace conclave::daemon::backup::destination_risk_test {
namespace {

TEST(DestinationRisk, follows_the_innermost_mount_and_the_data_directory) {
  const UnsafePlaces places{
      .data_dir = "/var/lib/conclave",
      .runtime_dir = "/run/conclave",
      .mounts =
          "1 0 8:1 / / ro - ext4 /dev/sda1 rw\n"
          "2 1 8:1 /var/tmp/systemd-private-1-conclave-server.service-a/tmp /var/tmp rw - ext4\n"
          "3 2 8:2 / /var/tmp/disk rw - ext4 /dev/sda2 rw\n"
          "4 1 8:1 /var/lib/conclave /var/lib/conclave rw - ext4 /dev/sda1 rw\n"
          "5 4 0:9 / /var/lib/conclave/nfs rw - nfs4 filer:/ rw\n"};
  const struct {
    std::string_view directory;
    bool is_unsafe;
    bool is_temporary;
  } cases[] = {{"/var/tmp", true, true},
               {"/var/tmp/backups", true, true},
               {"/run/conclave/backups", true, true},
               {"/var/lib/conclave", true, false},
               {"/var/lib/conclave/backups", true, false},
               {"/var/tmp/disk/backups", false, false},
               {"/var/lib/conclave/nfs/backups", false, false},
               {"/var/lib/conclave-backups", false, false},
               {"/tmp/backups", false, false}};
  for (const auto& one : cases) {
    const DestinationRisk risk = directory_risk(one.directory, places);
    EXPECT_EQ(!risk.reason.empty(), one.is_unsafe) << one.directory;
    EXPECT_EQ(risk.is_temporary, one.is_temporary) << one.directory;
  }
}

TEST(DefaultBackupDirectory, is_that_of_the_package_or_beside_the_data) {
  for (const char* directory :
       {"/var/backups/conclave", "/var/backups/conclave/", "/srv/c/backups"})
    EXPECT_TRUE(is_default_directory(directory, "/srv/c/data/")) << directory;
  for (const char* directory : {"/var/backups/conclave2", "/mnt/backups", "/srv/c/data/backups"})
    EXPECT_FALSE(is_default_directory(directory, "/srv/c/data/")) << directory;
}

TEST(BackupMount, is_missing_if_fstab_lists_it_and_nothing_is_mounted) {
  const std::string fstab =
      "/dev/sda1 / ext4 defaults 0 1\n"
      "proc /proc proc defaults\n"
      "#filer:/ /absent/old nfs defaults\n"
      "/srv /absent/bound none bind\n"
      "filer:/\t/absent/nas/ nfs nofail\n";
  EXPECT_EQ(unmounted_in_fstab("/absent/nas/conclave", fstab), "/absent/nas");
  for (const char* directory : {"/proc/1", "/absent/old", "/absent/bound", "/absent/nas2"})
    EXPECT_EQ(unmounted_in_fstab(directory, fstab), "") << directory;
}

}  // namespace
}  // namespace conclave::daemon::backup::destination_risk_test
