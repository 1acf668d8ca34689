// The names of the view's states.
#include "ui/view/view.h"

#include <algorithm>
#include <array>
#include <utility>

namespace dynamod::view {

namespace {

template <class Row>
const Row* find_row(const std::vector<Row>& rows, std::string_view ns, std::string_view name) {
  using Key = std::pair<std::string_view, std::string_view>;
  const auto found = std::ranges::lower_bound(rows, Key(ns, name), {},
                                              [](const Row& row) { return Key(row.ns, row.name); });
  return found != rows.end() && found->ns == ns && found->name == name ? &*found : nullptr;
}

}  // namespace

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
  return find_row(models, ns, name);
}

const Base* View::find_base(std::string_view ns, std::string_view name) const {
  return find_row(bases, ns, name);
}

std::vector<std::string> all_notices(const View& view) {
  std::vector<std::string> all = view.notices;
  all.insert(all.end(), view.graph_notes.begin(), view.graph_notes.end());
  return all;
}

}  // namespace dynamod::view
