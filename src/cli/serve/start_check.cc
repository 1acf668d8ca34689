// Asks the hub for the size of the weights only if their estimate does not fit.
#include "cli/serve/start_check.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/async.h"
#include "base/result.h"
#include "base/system/folders.h"
#include "local/serve/engine_flags.h"
#include "local/serve/serve_manifests.h"
#include "local/up/engine_command.h"
#include "local/up/engine_facts.h"
#include "local/up/engine_start.h"
#include "local/up/runtime_tools.h"
#include "local/up/worker_starts.h"

namespace dynamod::cli {

namespace {

EngineCommand users_command(RuntimeTools& tools, const serve::EngineFlags& flags,
                            EngineVariables variables) {
  std::vector<std::string> words{"vllm", "serve", "model"};
  words.insert(words.end(), flags.words.begin(), flags.words.end());
  return read_engine_command(words, std::move(variables), [&tools](const std::string& path) {
    return read_config_file(tools.folders(), path);
  });
}

WorkerStarts plan_starts(const StartCheck& check, const EngineMachine& machine,
                         std::optional<std::uint64_t> file_bytes) {
  const serve::ServePlan& plan = *check.plan;
  const EngineCommand command =
      users_command(*check.tools, plan.engine_flags, serve::inherited_variables(*check.env));
  const EngineModel model =
      check.base ? describe_engine_model(*check.base, file_bytes) : EngineModel();
  if (plan.workers > 1) {
    return plan_worker_starts(machine, command, model,
                              {.workers = static_cast<std::size_t>(plan.workers),
                               .gpus = static_cast<std::size_t>(plan.engine_flags.gpus)});
  }
  Result<EngineStart> start = plan_engine_start(machine, command, model);
  if (!start) return {.refusal = std::move(start).error()};
  return {.starts = {*std::move(start)}};
}

}  // namespace

void read_engine_config(RuntimeTools& tools, serve::EngineFlags& flags) {
  if (flags.config_file == serve::ConfigFile::kNone) return;
  const EngineCommand command = users_command(tools, flags, {});
  if (command.takes_flags) serve::add_config_file(flags, command.options);
}

Task<WorkerStarts> check_engine_starts(StartCheck check) {
  EngineMachine machine = co_await check.tools->measure(check.device);
  machine.runtime = check.plan->vllm.runtime;
  const std::string& directory = check.plan->base_path;
  if (!directory.empty()) co_return plan_starts(check, machine, checkpoint_bytes(directory));
  WorkerStarts planned = plan_starts(check, machine, std::nullopt);
  if (!std::ranges::any_of(planned.starts, &EngineStart::may_lack_memory)) co_return planned;
  const std::optional<std::uint64_t> file_bytes =
      co_await check.hub->weight_bytes(check.plan->base_name);
  co_return plan_starts(check, machine, file_bytes);
}

}  // namespace dynamod::cli
