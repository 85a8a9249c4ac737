#include "base/run/sharing/resource_limits.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

namespace conclave::resource_limits_test {
namespace {

class Cgroups : public testing::Test {
 protected:
  ~Cgroups() override { std::filesystem::remove_all(root); }
  void put(const char* path, const char* text) const {
    const std::filesystem::path file = root + "/" + path;
    std::filesystem::create_directories(file.parent_path());
    std::ofstream(file) << text;
  }

  const std::string root = testing::TempDir() + "cgroups-" + std::to_string(::getpid());
};

TEST_F(Cgroups, the_memory_limit_is_the_lowest_of_the_group_and_its_parents) {
  EXPECT_GT(memory_limit(root), 256 << 20);
  put("proc/self/cgroup", "0::/system.slice/conclave.service\n");
  put("sys/fs/cgroup/system.slice/conclave.service/memory.max", "max\n");
  put("sys/fs/cgroup/system.slice/memory.max", "268435456\n");
  EXPECT_EQ(memory_limit(root), 256 << 20);
  put("sys/fs/cgroup/system.slice/conclave.service/memory.high", "209715200\n");
  EXPECT_EQ(memory_limit(root), 200 << 20);
  put("proc/self/cgroup", "5:cpu:/docker/1\n4:memory:/docker/1\n");
  put("sys/fs/cgroup/memory/memory.limit_in_bytes", "134217728\n");
  EXPECT_EQ(memory_limit(root), 128 << 20);
}

TEST_F(Cgroups, the_cores_are_the_lowest_quota_rounded_down) {
  EXPECT_GE(cores_by_affinity(), 1);
  EXPECT_EQ(core_limit(64, root), 64);
  put("proc/self/cgroup", "0::/kubepods/pod\n");
  put("sys/fs/cgroup/kubepods/pod/cpu.max", "max 100000\n");
  EXPECT_EQ(core_limit(64, root), 64);
  put("sys/fs/cgroup/kubepods/cpu.max", "450000 100000\n");
  EXPECT_EQ(core_limit(64, root), 4);
  EXPECT_EQ(core_limit(2, root), 2);
  put("sys/fs/cgroup/kubepods/pod/cpu.max", "10000 100000\n");
  EXPECT_EQ(core_limit(64, root), 1);

  put("proc/self/cgroup", "6:cpuset:/other\n5:cpu,cpuacct:/docker/1\n");
  put("sys/fs/cgroup/cpu/cpu.cfs_period_us", "50000\n");
  put("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "-1\n");
  EXPECT_EQ(core_limit(64, root), 64);
  put("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "400000\n");
  EXPECT_EQ(core_limit(64, root), 8);
}

}  // namespace
}  // namespace conclave::resource_limits_test
