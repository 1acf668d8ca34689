// The slots that each engine's flags state.
#include "protocol/engines/engine_slots.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "base/document/yaml.h"

namespace dynamod::engines {
namespace {

TEST(StatedSlots, AreThoseOfTheFlags) {
  struct Row {
    const char* command;
    std::uint32_t host;
    std::uint32_t batch;
  };

  const Row rows[] = {
      {"vllm, serve, m", 0, 0},
      {"vllm, serve, m, --max-loras=4", 0, 4},
      {"vllm, serve, m, --max_cpu_loras, '32', --max-loras, '8'", 32, 8},
      {"vllm, serve, m, --max-cpu-loras=$(UNKNOWN), --max-loras=-1", 0, 0},
      {"vllm, serve, m, --max-cpu-loras=4, $(UNKNOWN)", 0, 0},
      {"vllm, serve, m, --max-cpu-loras=99999999999", kSlotsMax, 0},
      {"sh, -c, 'vllm serve m --max-cpu-loras 6'", 6, 0},
      {"python3, -m, dynamo.vllm, --max-cpu-loras=16, --max-loras=2", 16, 2},
      {"sglang, serve, m", 0, 0},
      {"sglang, serve, m, --max-host-loras=32, --max-device-loras=9", 32, 8},
      {"sglang, serve, m, --max-loaded-loras=32, --max-loras-per-batch=2", 32, 1},
      {"sglang, serve, m, --attn-dp-size=2", 7, 7},
      {"sglang, serve, m, --attn-dp-size=2, --max-host-loras=32, --max-device-loras=9", 8, 8},
      {"python3, -m, dynamo.sglang, --max-loaded-loras=4, --max-device-loras=1", 4, 1}};
  for (const auto& [command, host, batch] : rows) {
    const auto container = decode_yaml(fmt::format("{{command: [{}]}}", command));
    const placement::Slots slots =
        stated_slots(read_command_line(container->as_object(), EngineKind::kVllm));
    EXPECT_EQ(slots.host, host) << command;
    EXPECT_EQ(slots.batch, batch) << command;
  }
}

}  // namespace
}  // namespace dynamod::engines
