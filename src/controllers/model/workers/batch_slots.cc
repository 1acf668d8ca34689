#include "controllers/model/workers/batch_slots.h"

#include <algorithm>

#include "kinds/worker/dynamo_pod.h"
#include "protocol/engines/command_line.h"
#include "protocol/engines/engine_slots.h"

namespace dynamod::controllers::model {

namespace {

bool is_agent_of_vllm(const kube::Container& container) {
  std::string text;
  for (const auto* words : {&container.command, &container.args}) {
    for (const std::string& word : *words) text.append(word).append(" ");
  }
  return text.contains("--engine=vllm ") || text.contains("--engine vllm ");
}

}  // namespace

bool has_one_batch_slot(const kube::PodSpec& spec) {
  // If the image's entrypoint starts the engine, only the agent's flags name it.
  const bool is_vllm = std::ranges::any_of(spec.containers, is_agent_of_vllm) ||
                       std::ranges::any_of(spec.init_containers, is_agent_of_vllm);
  const auto assumed = is_vllm ? engines::EngineKind::kVllm : engines::EngineKind::kSglang;
  return std::ranges::any_of(spec.containers, [assumed](const kube::Container& container) {
    return engines::read_command_line(kinds::container_fields(container), assumed)
        .has_one_batch_slot();
  });
}

std::uint32_t stated_host_slots(const kube::PodSpec& spec) {
  for (const kube::Container& container : spec.containers) {
    const json::object fields = kinds::container_fields(container);
    // The engines' flags have different names, so a wrong assumption finds nothing.
    for (const auto assumed : {engines::EngineKind::kVllm, engines::EngineKind::kSglang}) {
      const std::uint32_t slots =
          engines::stated_slots(engines::read_command_line(fields, assumed)).host;
      if (slots != 0) return slots;
    }
  }
  return 0;
}

}  // namespace dynamod::controllers::model
