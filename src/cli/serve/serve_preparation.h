// The part of `dynamod serve` before anything runs. All checks come before the first large
// download.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "cli/serve/adapter_intake.h"
#include "cli/serve/base_model.h"
#include "cli/serve/serve_options.h"
#include "cli/serve/source_survey.h"
#include "local/serve/engine_room.h"
#include "local/up/worker_starts.h"

namespace dynamod::cli {

class ServePreparation {
 public:
  // All outlive the object. A dry run reports on standard error.
  ServePreparation(ProcessDoors& doors, const Env& env, const ServeOptions& options,
                   std::string cache_dir);

  // Finds the base model and the engine, checks the adapters, and derives the rank limit and the
  // slots. It fails if adapters were named and none can be served.
  [[nodiscard]] Async<> plan(ServeSetup* setup);

  // Installs the runtime and downloads the base model, if the plan starts vLLM. Sets the images and
  // GPUs of `up`.
  [[nodiscard]] Async<> equip(ServeSetup* setup, UpOptions* up);

  // Required after plan(), also if that was cancelled.
  Async<> stop();

 private:
  Async<> find_running_engine(ServeSetup* setup);
  Async<> find_base(ServeSetup* setup);
  Async<> choose_vllm(ServeSetup* setup);
  Async<> check_adapters(ServeSetup* setup);
  void fit_vocabulary(ServeSetup& setup) const;
  Task<> survey_sources(ServeSetup* setup);
  Result<> offer_rooms(ServeSetup& setup) const;
  Async<> check_start(ServeSetup* setup);
  [[nodiscard]] bool may_choose_slots(const serve::ServePlan& plan) const;
  Async<> fit_slots(ServeSetup* setup);
  Async<> ensure_runtime(local::RuntimeSpec runtime);
  Result<int> count_gpus(const serve::ServePlan& plan, const local::RuntimeSpec& runtime);
  void say(const std::string& line) const;

  ProcessDoors& doors_;
  const Env& env_;
  const ServeOptions& options_;
  std::string cache_dir_;
  RuntimeTools tools_;
  ModelHub hub_;
  std::string engine_version_{local::kVllmVersion};
  std::unique_ptr<AdapterChecker> checker_;
  local::Device device_ = local::Device::kCpu;  // choose_vllm() sets it.
  WorkerStarts engines_;                        // check_start() sets it.
  AdapterNeeds needed_;
  serve::Growth growth_;
  std::optional<SourceSurvey> survey_;
};

}  // namespace dynamod::cli
