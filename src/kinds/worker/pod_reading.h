// Reads what a worker's pod runs: its agent, its engine and its place in Dynamo. Pure. The
// verdicts on single containers are in container_reading.h.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "kube/pod.h"
#include "protocol/engines/command_line.h"
#include "protocol/engines/engine_traits.h"

namespace dynamod::kinds {

struct PodReading {
  struct Agent {
    const kube::Container* container = nullptr;
    std::optional<engines::EngineKind> engine = {};  // See driven_engine().
  };

  struct Engine {
    const kube::Container* container = nullptr;
    engines::CommandLine line = {};
    // The command or the agent names the engine. Otherwise `line.engine` is inferred from the
    // flags, and its defaults prove nothing.
    bool is_named = false;
  };

  struct Dynamo {
    std::string name_space = {};    // See dynamo_namespace_of().
    std::string suffix = {};        // See worker_suffix_of().
    std::string_view backend = {};  // See mentioned_backend().
    // The container that names the backend states this version.
    std::optional<engines::EngineVersion> version = {};
  };

  // The agent may be a native sidecar. One that a script starts is known only by its engine.
  std::optional<Agent> agent = {};
  // A container counts if its command starts an engine or has flags for adapters. Those flags are
  // the stronger evidence, because an engine's package also has tools. The first of equals wins.
  std::optional<Engine> engine = {};
  Dynamo dynamo = {};  // All of its members are empty in a pod without Dynamo.
  // This has the images, the model arguments and the flags for LoRA. It is only for comparing pods.
  std::string adapter_settings = {};

  // Returns true only if it is certain that the engine runs one adapter per batch.
  [[nodiscard]] bool has_one_batch_slot() const;
  // Returns the host slots that the engine's command line states, or 0 if it states none.
  [[nodiscard]] std::uint32_t stated_host_slots() const;
  // Returns the highest rank that the engine takes, or 0 if that is unknown.
  [[nodiscard]] std::int32_t rank_limit() const;
};

// The result points into `spec`. Every command line is parsed, so a caller that visits many
// replicas should read equal containers once.
[[nodiscard]] PodReading read_pod(const kube::PodSpec& spec);

}  // namespace dynamod::kinds
