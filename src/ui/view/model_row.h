// One Model of the view, from its object and the workers' own lists. Pure.
#pragma once

#include <string_view>
#include <unordered_map>
#include <vector>

#include "kinds/model/dynamo_model.h"
#include "ui/view/view.h"
#include "ui/view/worker_list.h"

namespace dynamod::view {

// The workers of one namespace and what they list. The names and lists outlive it.
struct WorkerIndex {
  struct Holding {
    Text worker;
    const ListedCopy* copy;
    CopyRole role;  // kKept or kDemand
  };

  // `list` is null for a worker whose list is not known.
  void add(std::string_view worker, const WorkerList* list);

  std::unordered_map<std::string_view, const WorkerList*> lists;  // The key is the pod's name.
  // The key is the model's UID.
  std::unordered_map<std::string_view, std::vector<Holding>> holdings;
};

// The status decides whether a kept copy is ready or has failed; a worker's list adds progress, and
// the copies that no status names. Endpoints of pods that are not in `workers` are left out.
[[nodiscard]] Model model_row(const kinds::DynamoModel& model, const WorkerIndex& workers,
                              WallTime now);

}  // namespace dynamod::view
