// What the view needs of a worker's GET /v1/loras. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/text/text_pool.h"
#include "ui/view/view.h"

namespace dynamod::view {

struct ListedCopy {
  Text name = {};
  Text uid = {};  // Identifies the DynamoModel, if the agent knows it.
  Text revision = {};
  Text digest = {};
  CopyState state = CopyState::kLoaded;
  std::uint64_t bytes_done = 0;
  std::uint64_t bytes_total = 0;
  std::uint64_t bytes_per_second = 0;
  bool is_canary = false;  // known only while it is being loaded

  friend bool operator==(const ListedCopy&, const ListedCopy&) = default;
};

struct WorkerList {
  std::string engine = {};
  placement::Slots slots = {};
  std::uint32_t loaded = 0;  // kept adapters in the engine
  // They are sorted by name. A worker without an agent has none.
  std::vector<ListedCopy> kept = {};
  std::vector<ListedCopy> on_demand = {};  // those that are loaded
  std::vector<ListedCopy> demand_loads = {};
  std::string sickness = {};  // "suspect", "stalled" or "paused"
  bool has_gateway = false;   // one has followed it in the last minutes

  // Whether a load or an unload is in progress.
  [[nodiscard]] bool is_changing() const;

  friend bool operator==(const WorkerList&, const WorkerList&) = default;
};

// Errors: kBadRequest and kTooLarge. Workers' lists share their texts through `texts`.
[[nodiscard]] Result<WorkerList> read_worker_list(std::string_view body, TextPool& texts);

}  // namespace dynamod::view
