#include "harness/measure/host/cgroup.hpp"

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>

namespace lockmark::run {
namespace {

class cgroups : public testing::Test {
 protected:
  void SetUp() override { ASSERT_NE(mkdtemp(root_.data()), nullptr); }
  void TearDown() override { std::filesystem::remove_all(root_); }

  void write(const std::string& name, const std::string& text) const {
    const std::filesystem::path file = root_ + name;
    std::filesystem::create_directories(file.parent_path());
    std::ofstream(file) << text << '\n';
  }

  std::string root_ = testing::TempDir() + "lockmark-cgroup-XXXXXX";
};

TEST_F(cgroups, v2_counts_the_quota_of_a_parent_slice) {
  write("/proc/self/cgroup", "0::/ci.slice/job:1.scope");
  write("/proc/self/mountinfo", "30 23 0:26 / /sys/fs/cgroup rw shared:4 - cgroup2 cgroup2 rw");
  write("/sys/fs/cgroup/other.slice/cpu.max", "1000 100000");
  write("/sys/fs/cgroup/ci.slice/cpu.max", "50000 100000");
  write("/sys/fs/cgroup/ci.slice/cpu.stat", "nr_periods 90\nnr_throttled 7");
  write("/sys/fs/cgroup/ci.slice/memory.max", "4096");
  write("/sys/fs/cgroup/ci.slice/job:1.scope/cpu.max", "200000 100000");
  write("/sys/fs/cgroup/ci.slice/job:1.scope/cpu.stat", "nr_throttled 1");
  write("/sys/fs/cgroup/ci.slice/job:1.scope/memory.max", "max");
  const control_groups groups(root_);
  EXPECT_EQ(groups.cpu_quota(), 0.5);
  EXPECT_EQ(groups.times_throttled(), 8u);
  EXPECT_EQ(groups.memory_limit(), 4096u);
  write("/sys/fs/cgroup/ci.slice/cpu.max", "max 100000");
  EXPECT_EQ(groups.cpu_quota(), 2.0);
}

TEST_F(cgroups, v1_is_found_beside_an_unused_v2_hierarchy) {
  write("/proc/self/cgroup", "5:cpuset:/\n4:cpu,cpuacct:/a.service\n0::/a.service");
  write("/proc/self/mountinfo",
        "31 30 0:27 / /sys/fs/cgroup/unified rw - cgroup2 cgroup2 rw\n"
        "32 30 0:28 / /sys/fs/cgroup/cpu,cpuacct rw - cgroup cgroup rw,cpu,cpuacct");
  write("/sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "-1");
  write("/sys/fs/cgroup/cpu,cpuacct/cpu.cfs_period_us", "100000");
  write("/sys/fs/cgroup/cpu,cpuacct/a.service/cpu.cfs_quota_us", "150000");
  write("/sys/fs/cgroup/cpu,cpuacct/a.service/cpu.cfs_period_us", "100000");
  write("/sys/fs/cgroup/cpu,cpuacct/a.service/cpu.stat", "nr_periods 9\nnr_throttled 3");
  EXPECT_EQ(control_groups(root_).cpu_quota(), 1.5);
  EXPECT_EQ(control_groups(root_).times_throttled(), 3u);
}

TEST_F(cgroups, a_container_mounts_only_its_own_group) {
  write("/proc/self/cgroup", "4:cpu:/docker/a b");
  write("/proc/self/mountinfo", "3 2 0:8 /docker/a\\040b /sys/fs/cgroup/cpu ro - cgroup x rw,cpu");
  write("/sys/fs/cgroup/cpu/cpu.cfs_quota_us", "25000");
  write("/sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000");
  EXPECT_EQ(control_groups(root_).cpu_quota(), 0.25);
}

TEST_F(cgroups, nothing_is_reported_without_them) {
  const control_groups groups(root_);
  EXPECT_FALSE(groups.cpu_quota());
  EXPECT_FALSE(groups.times_throttled());
  EXPECT_FALSE(groups.memory_limit());
}

}  // namespace
}  // namespace lockmark::run
