#include "kinds/worker/pod_reading.h"

#include <string>
#include <utility>

#include "base/text/number.h"
#include "kinds/worker/container_reading.h"
#include "kinds/worker/dynamo_pod.h"
#include "protocol/engines/dynamo_runtime.h"
#include "protocol/engines/engine_slots.h"
#include "protocol/engines/slot_rules.h"

namespace dynamod::kinds {

namespace {

std::optional<PodReading::Agent> read_agent(const kube::PodSpec& spec) {
  std::optional<PodReading::Agent> likely;
  for (const auto* containers : {&spec.containers, &spec.init_containers}) {
    for (const kube::Container& container : *containers) {
      PodReading::Agent agent{.container = &container};
      if (const auto* engine = driven_engine(container_fields(container)))
        agent.engine = engine->kind;
      // Another product's sidecar may pass for the agent, or have a flag --engine, but not both.
      if (is_agent(container) && agent.engine) return agent;
      if (!likely && (is_agent(container) || agent.engine)) likely = agent;
    }
  }
  return likely;
}

// Each sign outweighs all later ones.
int engine_score(const engines::CommandLine& line) {
  return (engines::stated_slots(line).host != 0 ? 4 : 0) +
         (line.options.has(engines::Option::kEnableLora) ? 2 : 0) +
         (line.launcher != engines::Launcher::kUnnamed ? 1 : 0);
}

// If the image's entrypoint starts the engine, only the agent names it. Without that name, every
// engine's flags are tried.
std::optional<PodReading::Engine> read_engine(const kube::PodSpec& spec,
                                              std::optional<engines::EngineKind> driven) {
  const bool is_driven = driven && engines::traits_of(*driven).is_standalone;
  std::optional<PodReading::Engine> best;
  for (const kube::Container& container : spec.containers) {
    const json::object fields = container_fields(container);
    for (const engines::EngineTraits& assumed : engines::all_engines()) {
      if (!assumed.is_standalone || (is_driven && assumed.kind != driven)) continue;
      engines::CommandLine line = engines::read_command_line(fields, assumed.kind);
      const bool is_named = is_driven || line.launcher != engines::Launcher::kUnnamed;
      if (engine_score(line) > (best ? engine_score(best->line) : 0))
        best = {.container = &container, .line = std::move(line), .is_named = is_named};
      if (is_named) break;
    }
  }
  return best;
}

PodReading::Dynamo read_dynamo(const kube::PodSpec& spec) {
  PodReading::Dynamo dynamo{.name_space = dynamo_namespace_of(spec),
                            .suffix = worker_suffix_of(spec)};
  for (const kube::Container& container : spec.containers) {
    dynamo.backend = mentioned_backend(container);
    if (dynamo.backend.empty()) continue;
    dynamo.version = engines::dynamo_version(container_fields(container));
    break;
  }
  return dynamo;
}

std::string read_adapter_settings(const kube::PodSpec& spec) {
  std::string settings;
  for (const kube::Container& container : spec.containers) {
    settings += container.image;
    for (const auto* words : {&container.command, &container.args}) {
      bool counts = true;
      for (const std::string& word : *words) {
        if (word.starts_with("--"))
          counts =
              word.contains("lora") || word.starts_with("--model") || word.contains("revision");
        if (counts) settings.append(" ").append(word);
      }
    }
  }
  return settings;
}

}  // namespace

bool PodReading::has_one_batch_slot() const {
  return engine && engine->is_named && engine->line.has_one_batch_slot();
}

std::uint32_t PodReading::stated_host_slots() const {
  return engine ? engines::stated_slots(engine->line).host : 0;
}

std::int32_t PodReading::rank_limit() const {
  for (const kube::Container* container :
       {engine ? engine->container : nullptr, agent ? agent->container : nullptr}) {
    if (container == nullptr) continue;
    const auto word =
        engines::read_flag(container_fields(*container), {"--max-lora-rank", "--max_lora_rank"});
    if (word) return word->is_known ? parse_number<std::int32_t>(word->text).value_or(0) : 0;
  }
  const bool has_default = engine && engine->line.engine == engines::EngineKind::kVllm &&
                           engine->line.is_complete() &&
                           engine->line.launcher != engines::Launcher::kUnnamed;
  return has_default ? static_cast<std::int32_t>(engines::kDefaultRankLimit) : 0;
}

PodReading read_pod(const kube::PodSpec& spec) {
  PodReading reading{.agent = read_agent(spec),
                     .dynamo = read_dynamo(spec),
                     .adapter_settings = read_adapter_settings(spec)};
  reading.engine = read_engine(spec, reading.agent ? reading.agent->engine : std::nullopt);
  return reading;
}

}  // namespace dynamod::kinds
