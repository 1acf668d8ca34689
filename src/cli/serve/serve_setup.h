// What `dynamod serve` has found out before anything runs.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "adapter/verify/judge.h"
#include "cli/serve/serve_memory.h"
#include "cli/serve/served_models.h"
#include "local/serve/adapter_tracker.h"
#include "local/serve/engine_room.h"
#include "local/serve/serve_manifests.h"

namespace dynamod::cli {

struct ServeSetup {
  serve::ServePlan plan = {};
  serve::RoomChoice rooms = {};  // The plan has the first.
  ServeMemory memory = ServeMemory();
  std::vector<serve::AdapterArgument> arguments = {};
  adapter::Expected expected = {};
  std::optional<serve::ModelManifests> manifests = {};
  std::vector<CheckedModel> models = {};  // These adapters are new or changed, and have passed.
  std::set<std::string> kept = {};        // These objects are as the last run left them.
  // These kept objects are loaded on demand, and their files fail the checks for the given cause.
  std::map<std::string, std::string> unloadable = {};
  // These objects are parked checkpoints, whose directories have been gone since the given time.
  std::map<std::string, WallTime> gone = {};
  serve::AdapterTracker tracker = {};  // knows which files were checked
  // Each adapter that did not pass has a line in one of these. In the second, an earlier version of
  // it still serves.
  std::vector<std::string> refusals = {};
  std::vector<std::string> refused_updates = {};
  std::vector<std::pair<serve::FoundAdapter, Error>> refused = {};
  std::set<std::string> notes = {};  // Each note about an adapter is printed once.
};

}  // namespace dynamod::cli
