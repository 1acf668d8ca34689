#include "sim/graph/idle_rules.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <ranges>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include "base/document/json.h"
#include "base/document/json_fields.h"
#include "base/system/clock.h"
#include "kinds/worker/idle_state.h"
#include "sim/gateway/environment.h"
#include "testing/scripted_api.h"

namespace dynamod::sim {

namespace {

std::string annotation_of(const json::value& object, std::string_view key) {
  return std::string(text_in(object_at(object.get_object(), "metadata.annotations"), key));
}

json::value users_part(const json::value& graph) {
  const json::object& object = graph.get_object();
  return json::object{{"annotations", object_at(object, "metadata.annotations")},
                      {"spec", object_in(object, "spec")}};
}

}  // namespace

std::string condition_field(const json::value& object, const std::string& type,
                            const std::string& field) {
  for (const json::value& condition : array_at(object.get_object(), "status.conditions")) {
    if (string_at(condition, "type") == type) return string_at(condition, field);
  }
  return "";
}

void IdleRules::note_graph(const json::value& graph) {
  users_graph_ = users_part(graph);
  const auto time = kinds::parse_idle_after(annotation_of(graph, kinds::kIdleAfterAnnotation));
  idle_after_.reset();
  if (time) idle_after_ = *time;
}

void IdleRules::check(const testing::ScriptedApi::Write& write) {
  const std::string& what = write.verb_and_resource;
  if (what.contains(" dynamographdeployments")) check_graph(write.object);
  if (what.contains(" dynamomodels")) check_model(write.object);
  if (what.ends_with(" dynamocomponentdeployments")) check_component(write.object);
}

std::size_t IdleRules::count(const std::string& state) const {
  return static_cast<std::size_t>(std::ranges::count(std::views::values(states_), state));
}

void IdleRules::check_graph(const json::value& graph) {
  if (!equal_json(users_part(graph), users_graph_))
    environment_.violate("the operator has changed the graph");
  if (graph_stays_ready && condition_field(graph, "Ready", "status") != "True")
    environment_.violate("the graph is not Ready: " + condition_field(graph, "Ready", "message"));
}

void IdleRules::check_model(const json::value& model) {
  const std::string uid = string_at(model, "metadata.uid");
  if (condition_field(model, "Ready", "status") == "True") {
    ready_models_.insert(uid);
  } else if (ready_models_.erase(uid) > 0 && models_stay_ready &&
             find_json(model, "metadata.deletionTimestamp") == nullptr) {
    environment_.violate(fmt::format("the model {} is no longer Ready: {}",
                                     string_at(model, "spec.modelName"),
                                     encode_json(*find_json(model, "status"))));
  }
}

// The roles are written one after another, so the first write stands for the decision.
void IdleRules::check_component(const json::value& component) {
  const std::string name = string_at(component, "spec.name");
  const std::string state = annotation_of(component, kinds::kIdleStateAnnotation);
  const auto replicas = integer_in(object_in(component.get_object(), "spec"), "replicas", 1);
  if (string_at(component, "spec.type") == "frontend") {
    if (replicas == 0) environment_.violate("the frontend is stopped");
    return;
  }
  environment_.note(fmt::format("{} has {} replicas and the state '{}'", name, replicas, state));
  if (state == "Idle" && replicas != 0) environment_.violate(name + " is idle with replicas");
  if (state == "Idle" && count("Idle") == 0) check_stop();
  if (state != "Idle" && is_idle()) check_wake();
  states_[name] = state;
}

void IdleRules::check_stop() {
  ++stops_;
  stopped_at_ = environment_.loop.now();
  if (!idle_after_) {
    environment_.violate("the workers stop without the annotation");
    return;
  }
  const SteadyTime known_until = stopped_at_ - kStopRaceTime;
  if (gateway_unreachable_since && *gateway_unreachable_since < known_until)
    environment_.violate("the workers stop while a gateway is unreachable");
  for (const SeenRequest& request : environment_.requests) {
    const bool is_recent =
        !request.ended ||
        (request.was_answered && *request.ended > known_until - *idle_after_ + (2 * kStopRaceTime));
    if (!is_recent || request.begun >= known_until) continue;
    environment_.violate(fmt::format(
        "the workers stop too early for the request of {:.3f} for {}",
        std::chrono::duration<double>(request.begun.time_since_epoch()).count(), request.model));
    return;
  }
}

void IdleRules::check_wake() {
  const SteadyTime since = stopped_at_ - kStopRaceTime;
  const auto is_demand = [since](const SeenRequest& request) {
    return !request.ended || *request.ended >= since;
  };
  if (wake_allowed_at_ < since && !gateway_unreachable_since &&
      std::ranges::none_of(environment_.requests, is_demand))
    environment_.violate("the workers wake without a request or an edit");
}

}  // namespace dynamod::sim
