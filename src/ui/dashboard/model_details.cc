// Events and past sources are raw objects, so they are redacted here.
#include "ui/dashboard/model_details.h"

#include <algorithm>
#include <ranges>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "kinds/model/assessment.h"
#include "protocol/lora/source_uri.h"
#include "ui/dashboard/api_json.h"
#include "ui/rollout/history.h"
#include "ui/view/model_health.h"

namespace dynamod::dashboard {

namespace {

constexpr std::size_t kShownEventsMax = 50;

json::array conditions_json(const std::vector<kube::Condition>& conditions) {
  json::array array;
  const kube::Condition* ready = kube::find_condition(conditions, kinds::kReadyCondition);
  const bool is_idle = ready != nullptr && kinds::is_idle_or_waking(ready->reason);
  for (const kube::Condition& condition : conditions) {
    // These two would only warn that idle workers have no pods.
    if (is_idle && (condition.type == kinds::kEndpointsReadyCondition ||
                    condition.type == kinds::kServicesFoundCondition))
      continue;
    const view::ConditionText text = view::describe_condition(condition);
    const json::object object{{"type", condition.type},
                              {"status", kube::enum_text(condition.status)},
                              {"ok", text.is_ok},
                              {"reason", condition.reason},
                              {"summary", text.summary},
                              {"message", view::message_text(condition.message)},
                              {"since", time_json(condition.last_transition_time)}};
    array.insert(condition.type == kinds::kReadyCondition ? array.begin() : array.end(), object);
  }
  return array;
}

json::array copies_json(const std::vector<view::Copy>& copies) {
  json::array array;
  for (const view::Copy& copy : copies) {
    json::object& object = array.emplace_back(api_json(copy)).get_object();
    object["worker"] = copy.worker.view();
    put_text(object, "message", copy.message);
    put_text(object, "digest", copy.digest);
  }
  return array;
}

WallTime time_of(const kube::Event& event) {
  if (event.series) return event.series->last_observed_time.time;
  if (event.event_time) return event.event_time->time;
  return event.metadata.creation_timestamp.value_or(WallTime());
}

json::array events_json(const std::vector<kube::Event>& events) {
  std::vector<const kube::Event*> newest;
  for (const kube::Event& event : events) newest.push_back(&event);
  std::ranges::sort(newest, std::greater(), [](const kube::Event* event) {
    return std::pair(time_of(*event), std::string_view(event->metadata.name));
  });
  json::array array;
  for (const kube::Event* event : newest | std::views::take(kShownEventsMax)) {
    array.push_back(json::object{{"time", time_json(time_of(*event))},
                                 {"type", event->type},
                                 {"reason", view::message_text(event->reason)},
                                 {"message", view::message_text(event->note)},
                                 {"count", event->series ? event->series->count : 1}});
  }
  return array;
}

json::array history_json(const std::vector<kinds::SourceRevision>& history) {
  json::array array;
  for (const kinds::SourceRevision& past : history | std::views::reverse) {
    json::object object{{"revision", past.revision},
                        {"source", view::message_text(lora::redact_uri(past.data.source.uri))},
                        {"served", past.data.served}};
    if (const auto& time = past.metadata.creation_timestamp) object["time"] = time_json(*time);
    put_text(object, "digest", past.data.digest);
    array.push_back(std::move(object));
  }
  return array;
}

template <class T>
std::string problem_of(const Result<std::vector<T>>& records) {
  if (records) return "";
  if (records.error().kind != Error::Kind::kForbidden)
    return view::message_text(records.error().message);
  return fmt::format("The permission to list {} is needed.", T::kType.resource_name());
}

std::string_view revision_of(const kinds::DynamoModelStatus& status) {
  if (status.weights) return status.weights->revision;
  if (status.accepted && !status.accepted->revision.empty()) return status.accepted->revision;
  const auto ready = std::ranges::find(status.endpoints, true, &kinds::ModelEndpoint::ready);
  return ready == status.endpoints.end() ? "" : ready->revision.view();
}

}  // namespace

json::object details_json(const kinds::DynamoModel& object, const view::Model& model,
                          const ModelRecords& records) {
  json::object details{{"namespace", model.ns},
                       {"name", model.name},
                       {"uid", model.uid},
                       {"conditions", conditions_json(object.status.conditions)},
                       {"copies", copies_json(model.copies)},
                       {"events", records.events ? events_json(*records.events) : json::array()},
                       {"history", records.history ? history_json(rollout::distinct_revisions(
                                                         object, *records.history))
                                                   : json::array()},
                       {"series", api_array(records.traffic)}};
  if (model.created) details["created"] = time_json(*model.created);
  put_text(details, "source", model.source);
  put_text(details, "digest", model.digest);
  put_text(details, "revision", revision_of(object.status));
  put_text(details, "message", model.message);
  put_text(details, "eventsProblem", problem_of(records.events));
  put_text(details, "historyProblem", problem_of(records.history));
  return details;
}

}  // namespace dynamod::dashboard
