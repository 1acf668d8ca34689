// Machines of several sizes.
#include "local/demo/capacity.h"

#include <map>

#include <gmock/gmock.h>

#include "local/demo/model_cache.h"

namespace dynamod::local {
namespace {

using ::testing::HasSubstr;

constexpr std::uint64_t kGb = 1'000'000'000;

class MapFiles final : public Files {
 public:
  [[nodiscard]] Result<std::string> read(const std::string& path,
                                         std::size_t /*max*/) const override {
    if (!exists(path)) return fail(Error::Kind::kNotFound, path);
    return texts.at(path);
  }

  Result<> write(const std::string& path, std::string_view data, unsigned /*mode*/) override {
    texts[path] = data;
    return {};
  }

  [[nodiscard]] bool exists(const std::string& path) const override { return texts.contains(path); }

  std::map<std::string, std::string> texts;
};

TEST(PlanWorkers, FollowsMemoryAndGpus) {
  const std::pair<Capacity, int> rows[] = {{{8 * kGb, 0}, 2},
                                           {{8 * kGb - 1, 0}, 1},
                                           {{5 * kGb, 0}, 1},
                                           {{64 * kGb, 1}, 1},
                                           {{64 * kGb, 8}, 2}};
  for (const auto& [capacity, workers] : rows) EXPECT_EQ(plan_workers(capacity), workers);
  EXPECT_THAT(plan_workers({3 * kGb, 0}).error().message,
              HasSubstr("needs 5.0 GB of memory, and 3.0 GB are available"));
}

TEST(CheckDisk, AsksForSpaceOnlyIfSomethingIsDownloaded) {
  EXPECT_TRUE(check_disk({"/d", 0, 0}));
  EXPECT_TRUE(check_disk({"/d", 6 * kGb, 7 * kGb}));
  EXPECT_THAT(check_disk({"/d", 6 * kGb, 6 * kGb}).error().message,
              HasSubstr("need 6.5 GB on the disk of /d, and 6.0 GB are free"));
}

TEST(AvailableMemory, IsTheLowestOfTheKernelsAndAllCgroups) {
  MapFiles files;
  EXPECT_FALSE(available_memory(files));
  files.texts = {{"/proc/meminfo", "MemTotal: 9 kB\nMemAvailable:      8 kB\n"}};
  EXPECT_EQ(available_memory(files), 8192U);
  files.texts["/proc/self/cgroup"] = "3:cpu:/x\n0::/a/b\n";
  files.texts["/sys/fs/cgroup/a/b/memory.max"] = "max\n";
  files.texts["/sys/fs/cgroup/a/memory.max"] = "7000\n";
  EXPECT_EQ(available_memory(files), 7000U);
  files.texts["/proc/self/cgroup"] = "4:memory:/docker/abc\n";
  files.texts["/sys/fs/cgroup/memory/memory.limit_in_bytes"] = "6000\n";
  EXPECT_EQ(available_memory(files), 6000U);
}

TEST(ModelCache, IsWhereTheHubsLibraryLooks) {
  const MapFiles files;
  EXPECT_EQ(demo_hub(Env(), files).cache,
            demo_hub(Env({{"HOME", "/root"}, {"HF_HOME", ""}}), files).cache);
  EXPECT_EQ(demo_hub(Env({{"HF_HOME", "~/hf"}, {"HOME", "/u"}}), files).cache, "/u/hf/hub");
  EXPECT_EQ(demo_hub(Env({{"HUGGINGFACE_HUB_CACHE", "/old"}, {"HOME", "/u"}}), files).cache,
            "/old");
}

TEST(ModelCache, APartialDownloadIsNotCached) {
  MapFiles files;
  const std::string cache = demo_hub(Env({{"HF_HOME", "/hf"}, {"HOME", "/home/u"}}), files).cache;
  files.texts["/hf/hub/models--org--m/refs/main"] = "abc";
  for (const char* file :
       {"config.json", "generation_config.json", "tokenizer.json", "tokenizer_config.json",
        "special_tokens_map.json", "model.safetensors"}) {
    EXPECT_FALSE(is_model_cached(files, cache, "org/m"));
    files.texts[std::string("/hf/hub/models--org--m/snapshots/abc/") + file] = "";
  }
  EXPECT_TRUE(is_model_cached(files, cache, "org/m"));
}

}  // namespace
}  // namespace dynamod::local
