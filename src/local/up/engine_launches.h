// Applies plan_engine_start() to every container that starts the runtime's vLLM, with the facts of
// that moment. `demo`, `serve` and `up` all start their engines this way.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/async.h"
#include "base/system/env.h"
#include "base/system/folders.h"
#include "base/system/process_doors.h"
#include "base/system/processes.h"
#include "local/node/engine_hook.h"
#include "local/runtimes/runtime_store.h"
#include "local/up/engine_command.h"
#include "local/up/engine_start.h"

namespace dynamod::cli {

class EngineLaunches final : public node::EngineHook {
 public:
  using Announce = std::function<void(std::string line)>;

  // `doors` and `env` outlive the object. `announce` gets each note of a pod once, unless the user
  // has seen it: `known` has the keys of the notes that were printed before.
  EngineLaunches(ProcessDoors& doors, const Env& env, std::set<std::string> known,
                 Announce announce);

  Task<std::vector<std::int64_t>> preferred_gpus() override;
  Async<node::ContainerLaunch> fit(node::ContainerLaunch launch) override;

 private:
  Task<EngineMachine> measure(const node::ContainerLaunch* launch, const EngineCommand* command,
                              local::Device device);
  [[nodiscard]] EngineModel find_model(const node::ContainerLaunch& launch,
                                       const EngineCommand& command) const;
  void announce(const std::string& pod, const EngineNote& note);

  ProcessDoors& doors_;
  const Env& env_;
  std::set<std::string> known_;
  Announce announce_;
  std::unique_ptr<Folders> folders_;
  std::unique_ptr<Processes> processes_;
  local::RuntimeStore store_;
};

}  // namespace dynamod::cli
