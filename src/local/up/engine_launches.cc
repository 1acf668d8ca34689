// Reads a container's files where its mounts have them on this machine.
#include "local/up/engine_launches.h"

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "adapter/sources/hub_access.h"
#include "adapter/sources/hub_layout.h"
#include "adapter/verify/adapter_config.h"
#include "adapter/verify/quantized_cache.h"
#include "base/async.h"
#include "base/result.h"
#include "base/system/env.h"
#include "base/system/folders.h"
#include "base/system/process_doors.h"
#include "base/system/processes.h"
#include "local/node/engine_hook.h"
#include "local/runtimes/catalog.h"
#include "local/runtimes/runtime_store.h"
#include "local/shim/protocol.h"
#include "local/up/engine_command.h"
#include "local/up/engine_facts.h"
#include "local/up/engine_start.h"
#include "local/up/gpus.h"
#include "protocol/engines/engine_options.h"
#include "ui/terminal_text.h"

namespace dynamod::cli {

namespace {

std::string machine_path(const node::ContainerLaunch& launch, const std::string& written) {
  const std::string path = (std::filesystem::path(launch.directory) / written).lexically_normal();
  std::string found = path;
  std::size_t longest = 0;
  for (const shim::Mount& mount : launch.mounts) {
    const std::size_t length = mount.target.find_last_not_of('/') + 1;
    if (length <= longest || !(path + "/").starts_with(mount.target.substr(0, length) + "/"))
      continue;
    longest = length;
    found = mount.source + path.substr(length);
  }
  return found;
}

}  // namespace

EngineLaunches::EngineLaunches(ProcessDoors& doors, const Env& env, std::set<std::string> known,
                               Announce announce)
    : doors_(doors),
      env_(env),
      known_(std::move(known)),
      announce_(std::move(announce)),
      folders_(make_real_folders()),
      processes_(make_real_processes(doors.executor, *doors.clock)),
      store_(*doors.files, *folders_, std::filesystem::absolute(local::runtime_root(env))) {}

Task<std::vector<std::int64_t>> EngineLaunches::preferred_gpus() {
  std::vector<std::int64_t> positions;
  if (store_.vllm_device() != local::Device::kCuda) co_return positions;
  const Gpus gpus = co_await find_gpus(processes_.get(), folders_.get(), env_);
  for (const std::size_t position : freest_gpus_first(gpus.visible))
    positions.push_back(static_cast<std::int64_t>(position));
  co_return positions;
}

Async<node::ContainerLaunch> EngineLaunches::fit(node::ContainerLaunch launch) {
  const std::string_view name = launch.virtualenv == store_.directory(local::kServeRuntime)
                                    ? local::kServeRuntime
                                    : local::kVllmRuntime;
  if (launch.virtualenv != store_.directory(name)) co_return launch;
  const auto runtime = store_.find(name);
  const EngineCommand command =
      read_engine_command(launch.words, launch.variables, [&](const std::string& path) {
        return read_config_file(*folders_, machine_path(launch, path));
      });
  // The same runtime also runs Dynamo's frontend. A script with GPUs is taken for an engine.
  if (!runtime || !(command.is_vllm || launch.has_assigned_gpus)) co_return launch;

  EngineMachine machine = co_await measure(&launch, &command, runtime->device);
  machine.runtime = name;
  CO_TRY(EngineStart start, plan_engine_start(machine, command, find_model(launch, command)));
  if (!start.flags.empty()) {
    auto words = add_engine_flags(launch.words, launch.variables, start.flags);
    if (words) {
      launch.words = *std::move(words);
    } else {
      EngineCommand fixed = command;
      fixed.takes_flags = false;
      CO_TRY(start, plan_engine_start(machine, fixed, find_model(launch, fixed)));
    }
  }
  launch.variables.merge(start.variables);
  for (const EngineNote& note : start.notes) {
    launch.notes.push_back(note.line);
    announce(launch.pod, note);
  }
  co_return launch;
}

Task<EngineMachine> EngineLaunches::measure(const node::ContainerLaunch* launch,
                                            const EngineCommand* command, local::Device device) {
  EnginePlace place{.device = device,
                    .variables = command->variables,
                    .shm_directory = machine_path(*launch, "/dev/shm")};
  const std::optional<std::string> devices = command->variable("CUDA_VISIBLE_DEVICES");
  if (device == local::Device::kCuda) {
    EngineVariables variables = env_.all();
    variables.erase("CUDA_VISIBLE_DEVICES");
    if (devices) variables["CUDA_VISIBLE_DEVICES"] = *devices;
    const Env selection(std::move(variables));
    place.gpus = co_await find_gpus(processes_.get(), folders_.get(), selection);
  }
  const MachineProbes probes{processes_.get(), doors_.files.get(), folders_.get()};
  EngineMachine machine = co_await measure_engine_machine(probes, std::move(place));
  machine.has_assigned_gpus = launch->has_assigned_gpus && !env_.find("CUDA_VISIBLE_DEVICES") &&
                              devices == launch->variables.at("CUDA_VISIBLE_DEVICES");
  co_return machine;
}

// A model that is not on this machine yet stays unknown.
EngineModel EngineLaunches::find_model(const node::ContainerLaunch& launch,
                                       const EngineCommand& command) const {
  const engines::OptionValue* name = command.options.find(engines::Option::kModel);
  if (name == nullptr || !name->word.is_known || name->word.text.empty()) return {};
  std::string directory = machine_path(launch, name->word.text);
  const bool is_local = folders_->status(directory).has_value();
  if (!is_local) {
    const std::string cache = adapter::hub_access(Env(command.variables), *doors_.files).cache;
    directory = adapter::HubLayout(machine_path(launch, cache), name->word.text)
                    .find_snapshot(*doors_.files);
  }
  const Result<std::string> config = read_config_file(*folders_, directory + "/config.json");
  if (!config) return {};
  const Result<adapter::BaseModel> base = adapter::parse_base_config(*config);
  if (!base) return {};
  // The files of an unfinished download are too few, which errs on the side of starting.
  const std::uint64_t file_bytes = checkpoint_bytes(directory);
  const bool is_listed = is_local || file_bytes != 0;
  EngineModel model =
      describe_engine_model(*base, is_listed ? std::optional(file_bytes) : std::nullopt);
  if (model.cache_bits == 0) {
    model.cache_bits = adapter::cache_bits_in_file(
        read_config_file(*folders_, directory + "/hf_quant_config.json").value_or(""));
  }
  return model;
}

void EngineLaunches::announce(const std::string& pod, const EngineNote& note) {
  const std::string& key = note.key();
  if (known_.contains(key) || !known_.insert(pod + "\n" + key).second) return;
  announce_(ui::terminal_line(fmt::format("pod/{}: {}", pod, note.line)));
}

}  // namespace dynamod::cli
