// The part of `dynamod serve` before anything runs. All checks come before the first large
// download.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cli/serve/adapter_checker.h"
#include "cli/serve/base_model.h"
#include "cli/serve/serve_options.h"
#include "local/serve/adapter_tracker.h"
#include "local/serve/serve_manifests.h"
#include "local/up/worker_starts.h"

namespace dynamod::cli {

// What the preparation has found out.
struct ServeSetup {
  serve::ServePlan plan = {};
  std::vector<serve::AdapterArgument> arguments = {};
  adapter::Expected expected = {};
  std::optional<serve::ModelManifests> manifests = {};
  std::vector<json::object> models = {};   // Each adapter that passed has a manifest here.
  serve::AdapterTracker tracker = {};      // knows which files were checked
  std::vector<std::string> refusals = {};  // Each adapter that did not pass has a line here.
  std::vector<std::pair<serve::FoundAdapter, Error>> refused = {};
  std::set<std::string> notes = {};  // Each note about an adapter is printed once.
};

// "NAME: what is wrong, and the fix"
[[nodiscard]] std::string refusal_text(const serve::FoundAdapter& adapter, const Error& error);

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
  Async<> check_adapters(ServeSetup* setup);
  Async<std::optional<CheckedAdapter>> check_adapter(serve::FoundAdapter* adapter,
                                                     CheckDepth depth);
  Async<> check_start(ServeSetup* setup);
  [[nodiscard]] bool may_choose_slots(const serve::ServePlan& plan) const;
  Async<> fit_slots(ServeSetup* setup);
  Result<int> count_gpus(const serve::ServePlan& plan, const local::RuntimeSpec& runtime);
  void say(const std::string& line) const;

  ProcessDoors& doors_;
  const Env& env_;
  const ServeOptions& options_;
  std::string cache_dir_;
  RuntimeTools tools_;
  ModelHub hub_;
  std::string engine_version_{serve::kVllmVersion};
  std::unique_ptr<AdapterChecker> checker_;
  // check_start() sets these two.
  local::Device device_ = local::Device::kCpu;
  WorkerStarts engines_;
  // What the adapters that passed need.
  unsigned needed_rank_ = 0;
  std::set<std::string> needed_targets_;
};

}  // namespace dynamod::cli
