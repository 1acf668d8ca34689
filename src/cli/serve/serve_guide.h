// The part of `dynamod serve` that runs beside its instance: it creates the models, and reports
// when they serve.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "cli/machine/start_narrator.h"
#include "cli/serve/checkpoint_follower.h"
#include "cli/serve/serve_preparation.h"

namespace dynamod::cli {

// Returns the indented lines that describe --adapters-from and --idle-after, if they are given.
[[nodiscard]] std::vector<std::string> folder_and_idle_lines(const ServeOptions& options,
                                                             const Files& files);

class ServeGuide {
 public:
  // All four outlive its use.
  ServeGuide(const ServeOptions& options, ServeSetup& setup, Instance& instance,
             InstanceScreen& screen);

  [[nodiscard]] Async<> declare_models();
  // Waits for the models, and starts --watch. A model that fails is named, and is no error.
  [[nodiscard]] Async<> report_serving();
  [[nodiscard]] std::string next_steps() const;
  Task<> stop();

  StartNarrator narrator;

 private:
  Async<> await_models();
  Task<> pause_for(ObjectKeys models, Duration limit);
  Task<> end_restoring(std::vector<std::string> objects);
  Async<> await_address();
  [[nodiscard]] Url origin() const;

  const ServeOptions& options_;
  ServeSetup& setup_;
  MachineDoors* doors_;
  const Instance& instance_;
  OneMachine& machine_;
  InstanceScreen& screen_;
  std::unique_ptr<CheckpointFollower> follower_;  // It exists only with --watch.
  std::vector<std::string> served_;
  std::vector<std::string> warnings_;  // about the answers of served adapters
  std::string suggested_;
};

}  // namespace dynamod::cli
