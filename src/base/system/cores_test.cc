// CPU quotas as the kernel shows them.
#include "base/system/cores.h"

#include <map>

#include <gtest/gtest.h>

namespace dynamod::base {
namespace {

class KernelFiles final : public Files {
 public:
  explicit KernelFiles(std::map<std::string, std::string> files) : files_(std::move(files)) {}

  [[nodiscard]] Result<std::string> read(const std::string& path, std::size_t) const override {
    if (!exists(path)) return fail(Error::Kind::kNotFound, path);
    return files_.at(path);
  }

  Result<> write(const std::string& path, std::string_view, unsigned) override {
    return fail(Error::Kind::kForbidden, path);
  }

  [[nodiscard]] bool exists(const std::string& path) const override {
    return files_.contains(path);
  }

 private:
  std::map<std::string, std::string> files_;
};

TEST(CgroupCores, RoundsTheQuotaUp) {
  const std::pair<const char*, std::optional<unsigned>> cases[] = {
      {"200000 100000\n", 2},         {"250000 100000\n", 3},  {"10000 100000\n", 1},
      {"max 100000\n", std::nullopt}, {"1 0\n", std::nullopt}, {"", std::nullopt}};
  for (const auto& [text, cores] : cases) {
    const KernelFiles files({{"/proc/self/cgroup", "0::/\n"}, {"/sys/fs/cgroup/cpu.max", text}});
    EXPECT_EQ(cgroup_cores(files), cores) << text;
  }
}

TEST(CgroupCores, TakesTheLowestQuotaOfAllAncestors) {
  const KernelFiles files({{"/proc/self/cgroup", "0::/a/b/c\n"},
                           {"/sys/fs/cgroup/a/b/c/cpu.max", "max 100000\n"},
                           {"/sys/fs/cgroup/a/b/cpu.max", "800000 100000\n"},
                           {"/sys/fs/cgroup/a/cpu.max", "400000 100000\n"}});
  EXPECT_EQ(cgroup_cores(files), 4U);
}

TEST(CgroupCores, ReadsVersionOneInAContainer) {
  const KernelFiles files({{"/proc/self/cgroup", "5:cpuset:/x\n4:cpu,cpuacct:/kubepods/p\n"},
                           {"/sys/fs/cgroup/cpu/cpu.cfs_quota_us", "300000\n"},
                           {"/sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000\n"}});
  EXPECT_EQ(cgroup_cores(files), 3U);
}

TEST(CgroupMemory, IsTheLowestRealLimitInEitherVersion) {
  EXPECT_EQ(cgroup_memory(KernelFiles({{"/proc/self/cgroup", "0::/a/b\n"},
                                       {"/sys/fs/cgroup/a/b/memory.max", "max\n"},
                                       {"/sys/fs/cgroup/a/memory.max", "536870912\n"}})),
            536'870'912U);
  const auto of_version_one = [](const char* limit) {
    return cgroup_memory(KernelFiles({{"/proc/self/cgroup", "4:memory:/kubepods/p\n"},
                                      {"/sys/fs/cgroup/memory/memory.limit_in_bytes", limit}}));
  };
  EXPECT_EQ(of_version_one("1073741824\n"), 1'073'741'824U);
  EXPECT_EQ(of_version_one("9223372036854771712\n"), std::nullopt);
}

TEST(UsableCores, IsAtLeastOneAndAtMostTheQuota) {
  EXPECT_GE(usable_cores(KernelFiles({})), 1U);
  const KernelFiles files({{"/proc/self/cgroup", "0::/\n"}, {"/sys/fs/cgroup/cpu.max", "1 100\n"}});
  EXPECT_EQ(usable_cores(files), 1U);
}

}  // namespace
}  // namespace dynamod::base
