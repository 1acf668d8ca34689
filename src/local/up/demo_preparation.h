// The part of `dynamod demo` before anything runs: checks the machine, downloads what is missing,
// and writes the demo's files.
#pragma once

#include <string>

#include "local/demo/scenario.h"
#include "local/up/runtime_tools.h"

namespace dynamod::cli {

class DemoPreparation {
 public:
  // Both outlive the object.
  DemoPreparation(ProcessDoors& doors, const Env& env)
      : doors_(doors), env_(env), tools_(doors, env) {}

  // Downloads nothing if the machine cannot run the scenario; the error says why not.
  [[nodiscard]] Async<local::DemoSetup> prepare(const local::Scenario& scenario,
                                                std::string data_dir, bool on_demand);

  // For `dynamod up`, after prepare().
  [[nodiscard]] std::vector<node::ImageMapping> images(const local::DemoSetup& setup);
  [[nodiscard]] int gpus(const local::DemoSetup& setup);

  void end_line() { tools_.end_line(); }

 private:
  [[nodiscard]] local::RuntimeSpec runtime_of(const local::Scenario& scenario);
  Result<int> count_workers(const local::Scenario& scenario);
  Async<> download(const local::Scenario& scenario);
  Async<> write_files(local::DemoSetup setup);

  ProcessDoors& doors_;
  const Env& env_;
  RuntimeTools tools_;
};

}  // namespace dynamod::cli
