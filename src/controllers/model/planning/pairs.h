// Finds out whether the copies in a disaggregated graph can serve a request. That takes a prefill
// worker and a decode worker of the same generation, both of which hold the adapter.
#pragma once

#include <cstdint>
#include <set>
#include <string_view>
#include <utility>

#include "controllers/model/state/worker_view.h"

namespace dynamod::controllers::model {

// The workers passed to add() must outlive this object.
class Pairs {
 public:
  void add(const WorkerView& holder) {
    generations_.emplace(holder.generation, holder.is_prefill);
    graphs_.emplace(holder.graph, holder.is_prefill);
    if (generations_.contains({holder.generation, !holder.is_prefill}))
      paired_.insert(holder.graph);
  }

  // Returns whether one generation of the graph has a holder in both roles.
  [[nodiscard]] bool has_pair(std::string_view graph) const { return paired_.contains(graph); }

  // Returns whether both roles of the graph have a holder, but in no one generation.
  [[nodiscard]] bool is_split(std::string_view graph) const {
    return graphs_.contains({graph, true}) && graphs_.contains({graph, false}) && !has_pair(graph);
  }

 private:
  std::set<std::pair<std::uint64_t, bool>> generations_;
  std::set<std::pair<std::string_view, bool>> graphs_;
  std::set<std::string_view> paired_;
};

}  // namespace dynamod::controllers::model
