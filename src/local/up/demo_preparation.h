// The part of `dynamod demo` before anything runs: checks the machine, downloads what is missing,
// and writes the demo's files.
#pragma once

#include <string>

#include "base/system/unique_fd.h"
#include "local/demo/scenario.h"
#include "local/up/demo_download.h"
#include "local/up/machine_settings.h"
#include "local/up/runtime_tools.h"

namespace dynamod::cli {

class DemoPreparation {
 public:
  // Both outlive the object.
  DemoPreparation(ProcessDoors& doors, const Env& env)
      : doors_(doors), env_(env), tools_(doors, env), download_(doors, env, tools_) {}

  // Downloads nothing if the machine cannot run the scenario; the error says why not.
  [[nodiscard]] Async<local::DemoSetup> prepare(const local::Scenario& scenario,
                                                std::string data_dir, bool on_demand);
  // Decides on the fixed port, and writes the demo's files. No other demo takes the port while the
  // result is open. `adopts_pods` says whether the pods of a killed demo still run.
  [[nodiscard]] Async<UniqueFd> finish(local::DemoSetup* setup, bool adopts_pods);

  // Sets the images and GPUs of `dynamod up`, after prepare().
  void equip(const local::DemoSetup& setup, UpOptions& up);

  void end_line() { tools_.end_line(); }

 private:
  Async<> write_files(local::DemoSetup setup);

  ProcessDoors& doors_;
  const Env& env_;
  RuntimeTools tools_;
  DemoDownload download_;
};

}  // namespace dynamod::cli
