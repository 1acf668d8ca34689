// What nvidia-smi and CUDA_VISIBLE_DEVICES can say, and machines without an answer.
#include "local/up/gpus.h"

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>

#include "testing/sim_loop.h"

namespace dynamod::cli {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

constexpr const char* kFourGpus =
    "0, GPU-aa11, 580.95.05, 81559, NVIDIA H100 80GB HBM3, 9.0, Disabled\n"
    "1, GPU-aa22, 580.95.05, 23034, NVIDIA L4, 8.9, [N/A]\r\n"
    "Unable to determine the device handle for GPU4: 0000:3B:00.0: Unknown Error\n"
    "2, GPU-bb33, 580.95.05, 40960, NVIDIA A100, 8.0, Enabled\n"
    "3, GPU-cc44, 580.95.05, [N/A], NVIDIA GB10, 12.1, [N/A]\n";
constexpr const char* kMigListing =
    "GPU 1: NVIDIA L4 (UUID: GPU-aa22)\n"
    "GPU 2: NVIDIA A100 (UUID: GPU-bb33)\n"
    "  MIG 3g.20gb     Device  0: (UUID: MIG-dd55)\n"
    "  MIG 1c.2g.10gb  Device  1: (UUID: MIG-ee66)\n";

std::vector<Gpu> selected_of_four(const std::optional<std::string>& variable) {
  std::vector<ListedGpu> listed = parse_gpu_table(kFourGpus);
  add_mig_instances(kMigListing, listed);
  return select_gpus(listed, variable);
}

TEST(SelectGpus, TakesEveryGpuAndInstanceWithoutTheVariable) {
  EXPECT_THAT(selected_of_four(std::nullopt),
              ElementsAre(Gpu{"0", "NVIDIA H100 80GB HBM3", 81559ULL << 20U, 90},
                          Gpu{"1", "NVIDIA L4", 23034ULL << 20U, 89},
                          Gpu{"MIG-dd55", "NVIDIA A100 MIG 3g.20gb", 20'000'000'000, 80},
                          Gpu{"MIG-ee66", "NVIDIA A100 MIG 1c.2g.10gb", 10'000'000'000, 80},
                          Gpu{"3", "NVIDIA GB10", 0, 121}));
}

TEST(SelectGpus, ReadsTheVariableAsCudaDoes) {
  const std::pair<const char*, const char*> rows[] = {{"3,0", "3,0"},
                                                      {" 1 , 03,", "1,3"},
                                                      {"", ""},
                                                      {"-1", ""},
                                                      {"NoDevFiles", ""},
                                                      {"0,3,-1,1", "0,3"},
                                                      {"1,4,0", "1"},
                                                      {"1,,0", "1"},
                                                      {"0,1,0", ""},
                                                      {"99999999999999999999", ""},
                                                      {"GPU-cc44,GPU-aa2", "GPU-cc44,GPU-aa22"},
                                                      {"GPU-c,GPU-aa,0", "GPU-cc44"},
                                                      {"GPU-ff", ""},
                                                      {"MIG-ee", "MIG-ee66"},
                                                      {"MIG-GPU-bb33/1/0", "MIG-GPU-bb33/1/0"},
                                                      {"MIG-GPU-aa11/1/0", ""}};
  for (const auto& [variable, ids] : rows) {
    const Gpus gpus{.visible = selected_of_four(variable)};
    EXPECT_EQ(offered_devices(gpus, gpus.visible.size()), ids) << variable;
  }
  EXPECT_EQ(selected_of_four("2").front().memory_bytes, 20'000'000'000) << "its first instance";
}

TEST(ParseGpuTable, KnowsFreeMemoryOnlyOfWholeGpusThatReportIt) {
  std::vector<std::optional<std::uint64_t>> free;
  for (const ListedGpu& listed : parse_gpu_table("0, GPU-a, 580, 23034, L4, 8.9, [N/A], 9\n"
                                                 "1, GPU-b, 580, 23034, L4, 8.9, [N/A], 0\n"
                                                 "2, GPU-c, 580, 40960, A100, 8.0, Enabled, 9\n"
                                                 "3, GPU-d, 580, [N/A], GB10, 12.1, [N/A], [N/A]"))
    free.push_back(listed.gpu.free_bytes);
  EXPECT_THAT(free, ElementsAre(9U << 20U, 0U, std::nullopt, std::nullopt));
}

TEST(OfferedDevices, NeverNameAHiddenGpu) {
  EXPECT_EQ(offered_devices({.visible = {{"6"}, {"7"}}, .installed = 8}, 4), "6,7,10,11");
  EXPECT_EQ(offered_devices({.installed = 8}, 2), "8,9");
}

Exited printing(const char* output, int code = 0) {
  return {code, output, ""};
}

class FindGpusTest : public ::testing::Test, public Processes, public Folders {
 protected:
  Gpus find(std::map<std::string, std::string> variables = {}) {
    return loop.await(find_gpus(this, this, Env(std::move(variables))));
  }

  Async<Exited> run(Command command) override {
    commands.push_back(std::move(command));
    if (answers.empty()) co_return printing("", 127);
    Result<Exited> answer = std::move(answers.front());
    answers.pop_front();
    co_return answer;
  }

  [[nodiscard]] Result<std::vector<std::string>> list(const std::string& path) const override {
    return path == "/dev" ? devices : std::vector<std::string>{"0000:3b:00.0"};
  }

  [[nodiscard]] std::optional<FileStatus> status(const std::string& path) const override {
    return contents.contains(path) ? std::optional(FileStatus()) : std::nullopt;
  }

  [[nodiscard]] Result<std::string> read_at(const std::string& path, std::uint64_t /*offset*/,
                                            std::size_t /*size_bytes_max*/) const override {
    if (!contents.contains(path)) return fail(Error::Kind::kNotFound, path);
    return contents.at(path);
  }

  [[nodiscard]] std::uint64_t size_bytes(const std::string& /*path*/) const override { return 0; }

  Result<> make(const std::string& path, unsigned /*mode*/) override { return remove(path); }

  Result<> link(const std::string& /*target*/, const std::string& path) override {
    return remove(path);
  }

  Result<> fill(const std::string& path, std::string_view /*data*/, unsigned /*mode*/) override {
    return remove(path);
  }

  Result<> remove(const std::string& path) override { return fail(Error::Kind::kForbidden, path); }

  testing::SimLoop loop;
  std::deque<Result<Exited>> answers;
  std::vector<Command> commands;
  std::vector<std::string> devices;
  std::map<std::string, std::string> contents;
};

TEST_F(FindGpusTest, AsksTheDriverAlsoWhereWslHasIt) {
  answers = {printing(kFourGpus), printing(kMigListing)};
  const Gpus gpus = find({{"PATH", "/bin"}});
  EXPECT_EQ(gpus.visible.size(), 5U);
  EXPECT_EQ(gpus.installed, 4U);
  EXPECT_EQ(gpus.driver_version, "580.95.05");
  EXPECT_EQ(commands.front().environment.at("PATH"), "/bin:/usr/lib/wsl/lib");
}

TEST_F(FindGpusTest, AsksAnOldDriverForFewerFields) {
  answers = {printing("Field \"compute_cap\" is not a valid field to query.", 2),
             printing("0, GPU-a, 470.82.01, 15109, Tesla T4\n")};
  EXPECT_EQ(find().driver_version, "470.82.01");
}

TEST_F(FindGpusTest, CountsDevicesWithoutAnAnswer) {
  devices = {"null", "nvidia-uvm", "nvidia2", "nvidia5", "nvidiactl"};
  contents["/proc/driver/nvidia/version"] =
      "NVRM version: NVIDIA UNIX Open Kernel Module for x86_64  550.127.05  Release Build";
  EXPECT_THAT(find().visible, ElementsAre(Gpu{"0"}, Gpu{"1"}));
  EXPECT_EQ(find().driver_version, "550.127.05");
  EXPECT_EQ(find().driver_failure, "");
  EXPECT_THAT(find({{"CUDA_VISIBLE_DEVICES", "GPU-a"}}).visible, ElementsAre(Gpu{"GPU-a"}));
  answers = {fail(Error::Kind::kTimeout, "killed")};
  EXPECT_EQ(find().driver_failure, "nvidia-smi did not answer within 20 s");
}

TEST_F(FindGpusTest, SaysWhyNoneIsVisible) {
  EXPECT_EQ(find().why_none, "");
  answers = {printing(kFourGpus)};
  EXPECT_THAT(find({{"CUDA_VISIBLE_DEVICES", ""}}).why_none, HasSubstr("=\"\" hides every GPU"));
  answers = {printing("Failed to initialize NVML: Driver/library version mismatch\nNVML 580", 18)};
  EXPECT_THAT(find().why_none, HasSubstr("version mismatch\""));
  contents = {{"/sys/bus/pci/devices/0000:3b:00.0/vendor", "0x10de\n"},
              {"/sys/bus/pci/devices/0000:3b:00.0/class", "0x030200\n"}};
  EXPECT_THAT(find().why_none, HasSubstr("has no driver"));
  contents = {{"/dev/dxg", ""}};
  EXPECT_THAT(find().why_none, HasSubstr("WSL 2"));
  contents = {{"/dev/kfd", ""}};
  EXPECT_THAT(find().why_none, HasSubstr("AMD GPU"));
}

}  // namespace
}  // namespace dynamod::cli
