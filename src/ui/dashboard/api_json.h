// The view's values as the JSON of ui/web/api.ts. Pure.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/document/json.h"
#include "ui/view/view.h"

namespace dynamod::dashboard {

// Milliseconds since the epoch.
[[nodiscard]] std::int64_t time_json(WallTime time);
// Adds the member unless `text` is empty.
void put_text(json::object& object, std::string_view name, std::string_view text);

[[nodiscard]] json::object api_json(const view::Connection& connection);
[[nodiscard]] json::object api_json(const view::Base& base);
[[nodiscard]] json::object api_json(const view::Gateway& gateway);
[[nodiscard]] json::object api_json(const view::Attention& item);
[[nodiscard]] json::object api_json(const view::Traffic& traffic);
[[nodiscard]] json::object api_json(const view::TrafficPoint& point);
[[nodiscard]] json::array past_traffic_json(const view::View& view);
// The result omits `id`.
[[nodiscard]] json::object api_json(const view::Worker& worker);
// The result omits `worker`, `message` and `digest`.
[[nodiscard]] json::object api_json(const view::Copy& copy);
// The result omits `copies`.
[[nodiscard]] json::object api_json(const view::Model& model);

template <class Values>
[[nodiscard]] json::array api_array(const Values& values) {
  json::array array;
  for (const auto& value : values) array.push_back(api_json(value));
  return array;
}

}  // namespace dynamod::dashboard
