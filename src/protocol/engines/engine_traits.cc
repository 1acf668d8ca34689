// The table of engines.
#include "protocol/engines/engine_traits.h"

#include <algorithm>
#include <array>

namespace dynamod::engines {

namespace {

// The rank is vLLM's own default, stated so that the agent knows it too.
constexpr std::array kVllmFlags{Flag{"--enable-lora", ""}, Flag{"--max-lora-rank", "16"}};
// SGLang does not start with LoRA and no adapter unless it is told the rank and the modules.
constexpr std::array kSglangFlags{Flag{"--enable-lora", ""}, Flag{"--max-lora-rank", "16"},
                                  Flag{"--lora-target-modules", "all"}};

// tests/e2e/engines compares these with the engines' own loaders.
constexpr std::array kVllmChanges{Change{{0, 31}, Behavior::kCachesByPath},
                                  Change{{0, 32}, Behavior::kReadsPeftOptions},
                                  Change{{0, 33}, Behavior::kTakesTextOnlyNames},
                                  Change{{0, 34}, Behavior::kAssumesClassifier},
                                  Change{{0, 35}, Behavior::kSkipsEmbeddings},
                                  Change{{0, 36}, Behavior::kTakesShortEmbedding},
                                  Change{{0, 36}, Behavior::kIgnoresPreClassifier}};
constexpr std::array kSglangChanges{Change{{1, 0}, Behavior::kSkipsUnknownWeights}};
// tests/engine_rules/dynamo compares these with Dynamo's own runtime and frontend.
constexpr std::array kDynamoChanges{
    Change{{1, 0}, Behavior::kDelaysAbort},         Change{{1, 3}, Behavior::kRoutesToHolders},
    Change{{1, 3}, Behavior::kPassesSalt},          Change{{1, 4}, Behavior::kHostsMetadata},
    Change{{1, 5}, Behavior::kRefusesUnknownNames}, Change{{1, 5}, Behavior::kRefusesUnknownPins},
    Change{{1, 5}, Behavior::kRejectsOtherCards},   Change{{1, 5}, Behavior::kMayForgetHolders},
    Change{{1, 5}, Behavior::kChecksHealth},        Change{{1, 6}, Behavior::kSglangTakesSalt},
    Change{{1, 6}, Behavior::kLimitsPrefix}};

constexpr std::array kEngines{
    EngineTraits{.kind = EngineKind::kVllm,
                 .name = "vllm",
                 .port = 8000,
                 .is_standalone = true,
                 .lora_flags = kVllmFlags,
                 .dynamo_flag_count = 1,
                 .cache_report_flag = "--enable-prompt-tokens-details",
                 .lora_variable = "VLLM_ALLOW_RUNTIME_LORA_UPDATING",
                 .routes = {"/v1/load_lora_adapter", "/v1/unload_lora_adapter", "cannot be found"},
                 .adapter_field = "model",
                 .reads_after_unload = std::chrono::hours(1),
                 .versions = {.route = "/version",
                              .image = "vllm/vllm-openai",
                              .assumed = {0, 31},
                              .newest = {0, 36},
                              .changes = kVllmChanges}},
    EngineTraits{.kind = EngineKind::kSglang,
                 .name = "sglang",
                 .port = 30000,
                 .is_standalone = true,
                 .lora_flags = kSglangFlags,
                 .dynamo_flag_count = kSglangFlags.size(),
                 .cache_report_flag = "--enable-cache-report",
                 .listens_on_loopback = true,
                 .health_fails_when_busy = true,
                 .finishes_on_sigterm = true,
                 .routes = {"/load_lora_adapter", "/unload_lora_adapter", "does not exist"},
                 .adapter_field = "lora_path",  // it ignores `model`
                 .versions = {.route = "/server_info",
                              .image = "lmsysorg/sglang",
                              .assumed = {0, 5},
                              .newest = {1, 0},
                              .changes = kSglangChanges}},
    // A stock worker behind the agent, which has taken its usual port.
    EngineTraits{.kind = EngineKind::kDynamo,
                 .name = "dynamo",
                 .port = kSystemPort + 1,
                 .versions = {.assumed = {1, 3}, .newest = {1, 7}, .changes = kDynamoChanges}},
    // It runs inside the agent.
    EngineTraits{.kind = EngineKind::kMock, .name = "mock", .port = kSystemPort}};

}  // namespace

std::span<const EngineTraits> all_engines() {
  return kEngines;
}

const EngineTraits& traits_of(EngineKind kind) {
  const auto* found = std::ranges::find(kEngines, kind, &EngineTraits::kind);
  DYN_ASSERT(found != kEngines.end());
  return *found;
}

const EngineTraits* find_engine(std::string_view name) {
  const auto* found = std::ranges::find(kEngines, name, &EngineTraits::name);
  return found == kEngines.end() ? nullptr : found;
}

bool has_behavior(EngineKind kind, std::optional<EngineVersion> version, Behavior behavior) {
  const VersionHistory& history = traits_of(kind).versions;
  const auto change = std::ranges::find(history.changes, behavior, &Change::behavior);
  return change != history.changes.end() && version.value_or(history.assumed) >= change->since;
}

EngineVersion first_version_with(Behavior behavior) {
  std::optional<EngineVersion> first;
  for (const EngineTraits& engine : kEngines) {
    for (const Change& change : engine.versions.changes) {
      if (change.behavior == behavior) first = change.since;
    }
  }
  DYN_ASSERT(first.has_value());
  return *first;
}

bool is_newer_than_known(EngineKind kind, std::optional<EngineVersion> version) {
  return version > traits_of(kind).versions.newest;
}

std::vector<std::string> engine_names() {
  std::vector<std::string> names;
  for (const EngineTraits& engine : kEngines) names.emplace_back(engine.name);
  return names;
}

std::vector<std::string> standalone_engine_names() {
  std::vector<std::string> names = engine_names();
  std::erase_if(names, [](const std::string& name) { return !find_engine(name)->is_standalone; });
  return names;
}

}  // namespace dynamod::engines
