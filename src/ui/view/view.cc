// The names of the view's states.
#include "ui/view/view.h"

#include <algorithm>
#include <array>
#include <utility>

namespace dynamod::view {

std::string_view to_string(CopyState state) {
  constexpr std::array kNames = {"Waiting", "Fetching",  "Verifying", "Loading",
                                 "Loaded",  "Unloading", "Failed",    "Unavailable"};
  return kNames.at(std::to_underlying(state));
}

std::string_view to_string(CopyRole role) {
  constexpr std::array kNames = {"Kept", "Demand", "Canary"};
  return kNames.at(std::to_underlying(role));
}

const Model* View::find_model(std::string_view ns, std::string_view name) const {
  using Key = std::pair<std::string_view, std::string_view>;
  const auto found = std::ranges::lower_bound(
      models, Key(ns, name), {}, [](const Model& model) { return Key(model.ns, model.name); });
  return found != models.end() && found->ns == ns && found->name == name ? &*found : nullptr;
}

std::vector<std::string> all_notices(const View& view) {
  std::vector<std::string> all = view.notices;
  all.insert(all.end(), view.graph_notes.begin(), view.graph_notes.end());
  return all;
}

}  // namespace dynamod::view
