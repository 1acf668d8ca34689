// `dynamod serve --watch`: turns what a trainer saves into updates of DynamoModels, and reports
// each checkpoint in one line.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include "cli/serve/between_saves.h"
#include "cli/serve/serve_preparation.h"
#include "local/up/instance_screen.h"

namespace dynamod::cli {

class CheckpointFollower {
 public:
  // Both outlive it.
  CheckpointFollower(MachineDoors& doors, ServeSetup& setup, const std::string& data_dir);

  // Until it is cancelled.
  [[nodiscard]] Async<> run(OneMachine& machine, InstanceScreen& screen);

  // Required before destruction.
  Task<> stop() { return checker_.stop(); }

 private:
  struct Load {
    std::string object;
    std::string digest;
  };

  Task<> follow_directories(serve::AdapterSearch search);
  Task<> park(std::string name);
  Task<> delete_expired();
  Async<> take_settled(serve::FoundAdapter adapter);
  Async<> take_between_saves(serve::FoundAdapter adapter);
  Async<> update_model(serve::FoundAdapter adapter, CheckedAdapter checked);
  Task<> refuse(serve::FoundAdapter adapter, Error error);
  Task<> report_loads();
  void report(const std::string& line);

  MachineDoors& doors_;
  ServeSetup& setup_;
  AdapterChecker checker_;
  BetweenSaves between_saves_;
  client::KubeClient* client_ = nullptr;
  InstanceScreen* screen_ = nullptr;
  std::set<std::string> search_problems_;  // The last search found these, and they were reported.
  bool has_new_names_ = false;             // The record of this start lacks some, or has too many.
  // These are by the adapter's name.
  std::map<std::string, Error> suspected_;  // what its last copy between saves failed with
  std::set<std::string> retried_;           // its passing error was reported
  std::map<std::string, Load> loading_;     // its update has no outcome yet
};

}  // namespace dynamod::cli
