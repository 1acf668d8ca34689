// From vLLM's metrics and its machine to the warning about its kernels for CPUs.
#include "agent/engine/cpu_lora_check.h"

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace dynamod::engine {
namespace {

class MachineWithPath final : public Files {
 public:
  explicit MachineWithPath(std::string path) : path_(std::move(path)) {}

  [[nodiscard]] Result<std::string> read(const std::string& path,
                                         std::size_t /*size_bytes_max*/) const override {
    return fail(Error::Kind::kForbidden, path);
  }

  [[nodiscard]] Result<> write(const std::string& path, std::string_view /*data*/,
                               unsigned /*mode*/) override {
    return fail(Error::Kind::kForbidden, path);
  }

  [[nodiscard]] bool exists(const std::string& path) const override { return path == path_; }

 private:
  std::string path_;
};

TEST(CpuLoraCheck, WarnsOnlyOfTheDefaultBlocksOfCpusOnAMachineWithoutGpus) {
  struct Row {
    std::string_view labels;
    std::string driver;
    std::string host;
    bool warns;
  };

  constexpr std::string_view kCpu = R"(block_size="128",user_specified_block_size="False")";
  const std::vector<Row> rows{
      {kCpu, "", "127.0.0.1", true},
      {R"(block_size="128")", "", "localhost", true},
      {R"(block_size="128",dynamod_cpu_lora="True")", "", "127.0.0.1", false},
      {R"(block_size="128",user_specified_block_size="True")", "", "127.0.0.1", false},
      {R"(block_size="16",mamba_block_size="128")", "", "127.0.0.1", false},
      {kCpu, "/sys/module/nvidia", "127.0.0.1", false},
      {kCpu, "/sys/class/kfd", "127.0.0.1", false},
      {kCpu, "", "10.0.0.1", false}};
  for (const Row& row : rows) {
    const CpuLoraCheck check(MachineWithPath(row.driver), Url{"http", row.host, 8000, "/"});
    const worker::EngineSignals signals =
        worker::read_engine_signals(fmt::format("vllm:cache_config_info{{{}}} 1.0", row.labels));
    EXPECT_EQ(!check.warning("0.31.0", signals).empty(), row.warns)
        << row.labels << " " << row.driver << " " << row.host;
  }
}

}  // namespace
}  // namespace dynamod::engine
