#include "ui/view/stops.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string_view>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "kinds/graph/graph_component.h"
#include "kinds/group_pod.h"
#include "kinds/names.h"

namespace dynamod::view {

namespace {

std::optional<std::uint32_t> gateway_requests(const Reading& reading) {
  if (reading.samples.empty()) return std::nullopt;
  const auto& values = reading.samples.back().values;
  const auto found = values.find({.kind = Series::Kind::kInFlight});
  if (found == values.end()) return std::nullopt;
  return static_cast<std::uint32_t>(std::min<double>(found->second, INT32_MAX));
}

std::string counted_things(std::uint32_t count, std::string_view noun) {
  return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s");
}

std::string time_left_text(Duration left) {
  const auto seconds = std::chrono::ceil<std::chrono::seconds>(left);
  if (seconds < std::chrono::minutes(2)) return fmt::format("{} s", seconds.count());
  return fmt::format("{} minutes", std::chrono::ceil<std::chrono::minutes>(left).count());
}

}  // namespace

std::vector<Stop> stops_of(const Observation& observation, const Readings& readings) {
  std::vector<Stop> stops;
  const auto add = [&stops](const kube::Pod& pod, Stop stop) {
    if (!pod.metadata.deletion_timestamp || kube::ended(pod)) return;
    if (stop.answers == 0U && stop.moving_copies == 0) return;
    stop.ns = pod.metadata.ns;
    stop.pod = pod.metadata.name;
    stop.deadline = *pod.metadata.deletion_timestamp;
    stops.push_back(std::move(stop));
  };
  for (const auto& pod : observation.workers.value_or(Pods())) {
    if (kinds::is_group_follower(*pod)) continue;
    const auto report =
        reading_of(readings, pod->metadata.key()).engine.value_or(telemetry::EngineReport());
    add(*pod,
        {.role = "worker", .answers = report.open_requests, .moving_copies = report.moving_copies});
  }
  for (const auto& pod : observation.gateways) {
    add(*pod, {.role = "gateway",
               .answers = gateway_requests(reading_of(readings, pod->metadata.key()))});
  }
  for (const auto& pod : observation.graph_parts) {
    if (pod->metadata.label(kinds::kComponentTypeLabel) == kinds::kFrontend)
      add(*pod, {.role = "frontend"});
  }
  return stops;
}

std::string stop_text(const Stop& stop, WallTime now) {
  const std::string subject = fmt::format("The {} {}", stop.role, stop.pod);
  if (now >= stop.deadline)
    return subject + " is stopping, and its grace period is over. If it stays, check its node.";
  std::vector<std::string> causes;
  if (!stop.answers) causes.emplace_back("any running answers");
  if (stop.answers > 0U) causes.push_back(counted_things(*stop.answers, "running answer"));
  if (stop.moving_copies > 0)
    causes.push_back(counted_things(stop.moving_copies, "adapter") + " to move");
  return fmt::format("{} is stopping. It waits for {}, for at most {} more.", subject,
                     fmt::join(causes, " and for "), time_left_text(stop.deadline - now));
}

}  // namespace dynamod::view
