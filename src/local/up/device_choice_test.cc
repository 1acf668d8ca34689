// Machines, and the device that vLLM gets on each.
#include "local/up/device_choice.h"

#include <map>
#include <optional>
#include <string>
#include <utility>

#include <fmt/format.h>
#include <gmock/gmock.h>

namespace dynamod::cli {
namespace {

using local::Device;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::StartsWith;

GpuMachine machine_with(std::string driver, int capability = 89) {
  return {{.visible = {{"0", "L4", 24'000'000'000, capability}},
           .installed = 1,
           .driver_version = std::move(driver)}};
}

std::string choice_text(const GpuMachine& machine, std::optional<Device> fixed = {},
                        UnusableGpus unusable = UnusableGpus::kRefuse) {
  const Result<DeviceChoice> choice = choose_device(machine, fixed, unusable);
  if (!choice) return "refused: " + choice.error().message;
  return fmt::format("{}: {}", to_string(choice->device), choice->line);
}

TEST(ChooseDevice, TakesGpusThatCanRunTheRuntime) {
  EXPECT_EQ(choice_text(machine_with("580.65.06", 75)), "cuda: vLLM runs on L4 (24.0 GB).");
  EXPECT_THAT(choice_text(machine_with("", 0)), StartsWith("cuda: vLLM runs"));
  GpuMachine machine = machine_with("550.127.05", 61);
  machine.has_forward_compatibility = true;
  machine.gpus.visible.push_back({.capability = 90});
  EXPECT_EQ(choice_text(machine), "cuda: vLLM can run on L4 (24.0 GB) and 1 more.");
}

TEST(ChooseDevice, NamesAllThatTheGpusLack) {
  GpuMachine machine = machine_with("575.57.08");
  machine.has_c_compiler = false;
  machine.gpus.driver_failure = "nvidia-smi hangs";
  const auto causes = AllOf(HasSubstr("driver is 575.57.08, and CUDA 13 needs 580"),
                            HasSubstr("C compiler"), HasSubstr("nvidia-smi hangs"));
  EXPECT_THAT(choice_text(machine), AllOf(StartsWith("refused"), causes, HasSubstr("device cpu")));
  EXPECT_THAT(choice_text(machine, {}, UnusableGpus::kUseCpus), AllOf(StartsWith("cpu"), causes));
  EXPECT_THAT(choice_text(machine, Device::kCpu), AllOf(StartsWith("cpu"), causes));
  EXPECT_THAT(choice_text(machine, Device::kCuda), AllOf(StartsWith("cuda: warning"), causes));
  EXPECT_THAT(choice_text(machine_with("580.65.06", 70)),
              AllOf(StartsWith("refused"), HasSubstr("capability 7.0, and CUDA 13 needs 7.5")));
}

TEST(ChooseDevice, SaysWhyItFallsBackToTheCpu) {
  EXPECT_EQ(choice_text({}), "cpu: vLLM runs on the CPU: no NVIDIA GPU was found.");
  EXPECT_EQ(choice_text({{.why_none = "it is AMD's"}}), "cpu: vLLM runs on the CPU: it is AMD's.");
}

TEST(ChooseDevice, WarnsOfARuntimeForTheOtherDevice) {
  EXPECT_THAT(choice_text(machine_with("580.65.06"), Device::kCpu),
              AllOf(StartsWith("cpu: warning"), HasSubstr("L4"), HasSubstr("--device cuda")));
  EXPECT_THAT(choice_text({}, Device::kCuda),
              AllOf(StartsWith("cuda: warning"), HasSubstr("--device cpu")));
}

TEST(CudaNeeds, AreThoseOfThePinnedCuda) {
  // From the release notes of the CUDA toolkit: the oldest driver and GPU of each major version.
  const std::map<int, std::pair<int, int>> oldest{{12, {525, 50}}, {13, {580, 75}}};
  const local::CudaNeeds needs = local::kCudaNeeds;
  for (const auto name : {local::kVllmRuntime, local::kServeRuntime}) {
    EXPECT_THAT(std::string(local::runtime_spec(name, Device::kCuda).requirements),
                HasSubstr(fmt::format("\nnvidia-cuda-runtime=={}.", needs.cuda)));
  }
  EXPECT_EQ(std::pair(needs.driver, needs.capability), oldest.at(needs.cuda));
}

TEST(GlibcWarning, IsForVersionsWithoutWheels) {
  EXPECT_THAT(glibc_warning("2.28"), HasSubstr("2.31 or newer"));
  EXPECT_EQ(glibc_warning("2.31"), "");
  EXPECT_EQ(glibc_warning("3.0"), "");
}

}  // namespace
}  // namespace dynamod::cli
