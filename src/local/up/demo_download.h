// Checks that this machine can run a demo's engine, and downloads the engine and its model. It
// needs little of the rest of dynamod, so `make run` can use it while the rest is being built.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "local/demo/scenario.h"
#include "local/up/runtime_tools.h"

namespace dynamod::cli {

class DemoDownload {
 public:
  // All arguments must outlive the object.
  DemoDownload(ProcessDoors& doors, const Env& env, RuntimeTools& tools)
      : doors_(doors), env_(env), tools_(tools) {}

  // Downloads what `setup->scenario` lacks, and sets the number of workers that fit. If the machine
  // cannot run the scenario, it downloads and prints nothing, and the error says why.
  [[nodiscard]] Async<> run(local::DemoSetup* setup);

  // Returns the runtime that the last run() has chosen. It is empty if the scenario needs none.
  [[nodiscard]] const local::RuntimeSpec& runtime() const { return runtime_; }

  [[nodiscard]] std::string hub_cache() const;

  // The notes about the engine's settings that run() has printed; see EngineLaunches.
  [[nodiscard]] const std::set<std::string>& printed_notes() const { return printed_notes_; }

 private:
  [[nodiscard]] bool needs_model(const local::Scenario& scenario) const;
  Result<int> count_workers();
  Async<> check_start(local::DemoSetup* setup);
  Async<> download(local::Scenario scenario);
  void print_notes();

  ProcessDoors& doors_;
  const Env& env_;
  RuntimeTools& tools_;
  local::RuntimeSpec runtime_;
  std::vector<std::string> notes_;  // They wait until all checks have passed.
  std::set<std::string> printed_notes_;
};

}  // namespace dynamod::cli
