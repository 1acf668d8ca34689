// From container states to a PodStatus and back.
#include "local/node/pod_report.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/text/timestamp.h"

namespace dynamod::node {

namespace {

using Role = ContainerSpec::Role;

constexpr std::string_view kIdPrefix = "dynamod://";

json::object ended_json(const ContainerRun& run) {
  json::object ended{{"exitCode", run.exit_code},
                     {"reason", run.reason},
                     {"startedAt", format_time(run.started)},
                     {"finishedAt", format_time(run.finished)},
                     {"containerID", container_id_text(run.id)}};
  if (!run.message.empty()) ended["message"] = run.message;
  return ended;
}

// What `kubectl debug` added to a running pod. Other sidecars always start again.
bool is_debugger(const ContainerSpec& spec) {
  return spec.role == Role::kSidecar && spec.restart == RestartPolicy::kNever;
}

// Whether it should start again, so that its end is the last state and not the present one.
bool waits_to_restart(const ContainerSpec& spec, const ContainerState& state,
                      const PodFacts& facts) {
  return state.ended() && facts.goal == PodGoal::kRun && restarts(spec, state);
}

json::object waiting_json(const ContainerState& state, bool initializing) {
  json::object waiting{{"reason", state.waiting_reason.empty()
                                      ? (initializing ? "PodInitializing" : "ContainerCreating")
                                      : state.waiting_reason}};
  if (!state.waiting_message.empty()) waiting["message"] = state.waiting_message;
  return json::object{{"waiting", std::move(waiting)}};
}

class Reporter {
 public:
  Reporter(const PodObject& pod, const PodSpec& spec, const std::vector<ContainerState>& states,
           const PodFacts& facts, WallTime now)
      : pod_(pod), spec_(spec), states_(states), facts_(facts), now_(now) {}

  [[nodiscard]] json::object report() const {
    const std::string_view phase = pod_phase(spec_, states_, facts_);
    json::object status{{"phase", phase},
                        {"conditions", conditions(phase)},
                        {"hostIP", facts_.host_ip},
                        {"hostIPs", json::array{json::object{{"ip", facts_.host_ip}}}}};
    if (pod_.metadata.generation > 0) status["observedGeneration"] = pod_.metadata.generation;
    if (!facts_.pod_ip.empty()) {
      status["podIP"] = facts_.pod_ip;
      status["podIPs"] = json::array{json::object{{"ip", facts_.pod_ip}}};
    }
    if (facts_.started) status["startTime"] = format_time(*facts_.started);
    if (!facts_.reason.empty()) status["reason"] = facts_.reason;
    if (!facts_.message.empty()) status["message"] = facts_.message;
    json::array inits;
    json::array mains;
    json::array debuggers;
    for (std::size_t i = 0; i < states_.size(); ++i) {
      const ContainerSpec& spec = spec_.containers[i];
      (spec.role == Role::kMain ? mains
       : is_debugger(spec)      ? debuggers
                                : inits)
          .push_back(container(i));
    }
    if (!inits.empty()) status["initContainerStatuses"] = std::move(inits);
    if (!debuggers.empty()) status["ephemeralContainerStatuses"] = std::move(debuggers);
    status["containerStatuses"] = std::move(mains);
    return status;
  }

 private:
  [[nodiscard]] bool initialized() const {
    for (std::size_t i = 0; i < states_.size(); ++i) {
      if (spec_.containers[i].role == Role::kMain && states_[i].run) return true;
    }
    return incomplete().empty();
  }

  [[nodiscard]] std::vector<std::string> incomplete() const {
    std::vector<std::string> names;
    for (std::size_t i = 0; i < states_.size(); ++i) {
      const ContainerSpec& spec = spec_.containers[i];
      if (is_debugger(spec)) continue;
      const bool done = spec.role == Role::kSidecar ? states_[i].running() && states_[i].started
                                                    : states_[i].succeeded();
      if (spec.role != Role::kMain && !done) names.push_back(spec.name);
    }
    return names;
  }

  [[nodiscard]] json::object container(std::size_t i) const {
    const ContainerSpec& spec = spec_.containers[i];
    const ContainerState& state = states_[i];
    json::object status{{"name", spec.name},
                        {"image", spec.image},
                        {"imageID", ""},
                        {"restartCount", state.run ? state.run->attempt : 0}};
    const ContainerRun* last = state.previous ? &*state.previous : nullptr;
    if (state.running()) {
      status["state"] =
          json::object{{"running", json::object{{"startedAt", format_time(state.run->started)}}}};
    } else if (waits_to_restart(spec, state, facts_) && !state.waiting_reason.empty()) {
      status["state"] = waiting_json(state, false);
      last = &*state.run;
    } else if (state.ended()) {
      status["state"] = json::object{{"terminated", ended_json(*state.run)}};
    } else {
      status["state"] = waiting_json(state, spec.role == Role::kMain && !initialized());
    }
    status["lastState"] = json::object();
    if (last != nullptr) status["lastState"] = json::object{{"terminated", ended_json(*last)}};
    if (state.run) status["containerID"] = container_id_text(state.run->id);
    const bool init_done = spec.role == Role::kInit && state.succeeded();
    status["ready"] = init_done || is_ready(i);
    status["started"] = state.running() && state.started;
    return status;
  }

  [[nodiscard]] bool is_ready(std::size_t i) const {
    return states_[i].running() && states_[i].ready && counts(i);
  }

  // Init containers are done before; debuggers come and go.
  [[nodiscard]] bool counts(std::size_t i) const {
    return spec_.containers[i].role != Role::kInit && !is_debugger(spec_.containers[i]);
  }

  // --- conditions ---

  struct Verdict {
    bool status = true;
    std::string reason = {};
    std::string message = {};
  };

  [[nodiscard]] json::array conditions(std::string_view phase) const {
    const Verdict containers = containers_ready(phase);
    json::array conditions;
    conditions.push_back(condition("PodReadyToStartContainers", {.status = facts_.supervised}));
    conditions.push_back(condition("Initialized", is_initialized(phase)));
    conditions.push_back(condition("Ready", is_pod_ready(containers)));
    conditions.push_back(condition("ContainersReady", containers));
    return conditions;
  }

  [[nodiscard]] Verdict is_initialized(std::string_view phase) const {
    if (phase == "Succeeded") return {.reason = "PodCompleted"};
    if (initialized()) return {};
    return {false, "ContainersNotInitialized",
            fmt::format("containers with incomplete status: [{}]", fmt::join(incomplete(), " "))};
  }

  [[nodiscard]] Verdict containers_ready(std::string_view phase) const {
    if (phase == "Succeeded") return {false, "PodCompleted"};
    if (phase == "Failed") return {false, "PodFailed"};
    std::vector<std::string> unready;
    for (std::size_t i = 0; i < states_.size(); ++i) {
      if (counts(i) && !is_ready(i)) unready.push_back(spec_.containers[i].name);
    }
    if (unready.empty()) return {};
    return {false, "ContainersNotReady",
            fmt::format("containers with unready status: [{}]", fmt::join(unready, " "))};
  }

  [[nodiscard]] Verdict is_pod_ready(const Verdict& containers) const {
    if (!containers.status) return containers;
    std::vector<std::string> problems;
    for (const std::string& gate : spec_.readiness_gates) {
      const json::object* found = old_condition(gate);
      if (found == nullptr) {
        problems.push_back(fmt::format(
            "corresponding condition of pod readiness gate \"{}\" does not exist.", gate));
      } else if (text_in(*found, "status") != "True") {
        problems.push_back(
            fmt::format("the status of pod readiness gate \"{}\" is not \"True\", but {}", gate,
                        text_in(*found, "status")));
      }
    }
    if (problems.empty()) return {};
    return {false, "ReadinessGatesNotReady", fmt::format("{}", fmt::join(problems, ", "))};
  }

  [[nodiscard]] const json::object* old_condition(std::string_view type) const {
    if (!pod_.status.is_object()) return nullptr;
    for (const json::value& condition : array_in(pod_.status.get_object(), "conditions")) {
      if (condition.is_object() && text_in(condition.get_object(), "type") == type)
        return &condition.get_object();
    }
    return nullptr;
  }

  [[nodiscard]] json::object condition(std::string_view type, const Verdict& verdict) const {
    const std::string_view status = verdict.status ? "True" : "False";
    const json::object* old = old_condition(type);
    const bool same = old != nullptr && text_in(*old, "status") == status &&
                      !text_in(*old, "lastTransitionTime").empty();
    json::object condition{
        {"type", type},
        {"status", status},
        {"lastTransitionTime",
         same ? std::string(text_in(*old, "lastTransitionTime")) : format_time(now_)}};
    if (pod_.metadata.generation > 0) condition["observedGeneration"] = pod_.metadata.generation;
    if (!verdict.reason.empty()) condition["reason"] = verdict.reason;
    if (!verdict.message.empty()) condition["message"] = verdict.message;
    return condition;
  }

  const PodObject& pod_;
  const PodSpec& spec_;
  const std::vector<ContainerState>& states_;
  const PodFacts& facts_;
  WallTime now_;
};

WallTime time_in(const json::object& object, std::string_view name) {
  return parse_time(text_in(object, name)).value_or(WallTime());
}

ContainerRun read_ended(const json::object& ended, std::int64_t attempt) {
  std::string_view id = text_in(ended, "containerID");
  if (id.starts_with(kIdPrefix)) id.remove_prefix(kIdPrefix.size());
  return {.id = std::string(id),
          .attempt = attempt,
          .started = time_in(ended, "startedAt"),
          .finished = time_in(ended, "finishedAt"),
          .exit_code = static_cast<int>(integer_in(ended, "exitCode")),
          .reason = std::string(text_in(ended, "reason")),
          .message = std::string(text_in(ended, "message"))};
}

const json::object* find_container(const json::value& pod_status, std::string_view name) {
  if (!pod_status.is_object()) return nullptr;
  for (const auto* list :
       {"initContainerStatuses", "containerStatuses", "ephemeralContainerStatuses"}) {
    for (const json::value& status : array_in(pod_status.get_object(), list)) {
      if (status.is_object() && text_in(status.get_object(), "name") == name)
        return &status.get_object();
    }
  }
  return nullptr;
}

}  // namespace

std::string container_id_text(const std::string& run_id) {
  return run_id.empty() ? "" : std::string(kIdPrefix) + run_id;
}

std::string_view pod_phase(const PodSpec& spec, const std::vector<ContainerState>& states,
                           const PodFacts& facts) {
  std::size_t pending = 0;
  std::size_t running = 0;
  std::size_t failed = 0;
  bool any_main_ran = false;
  for (std::size_t i = 0; i < states.size(); ++i) {
    any_main_ran = any_main_ran || (spec.containers[i].role == Role::kMain && states[i].run);
  }
  for (std::size_t i = 0; i < states.size(); ++i) {
    const ContainerState& state = states[i];
    const Role role = spec.containers[i].role;
    if (role == Role::kSidecar) continue;  // they serve the others, and say nothing of the pod
    if (role == Role::kInit) {
      if (any_main_ran || state.succeeded()) continue;
      if (state.ended() && !waits_to_restart(spec.containers[i], state, facts)) return "Failed";
      ++pending;
      continue;
    }
    if (!state.run) ++pending;
    if (state.running() || waits_to_restart(spec.containers[i], state, facts)) ++running;
    if (state.ended() && state.run->exit_code != 0) ++failed;
  }
  if (!facts.reason.empty() && running == 0) return "Failed";
  if (pending > 0) return facts.goal == PodGoal::kEnd && !any_main_ran ? "Failed" : "Pending";
  if (running > 0) return "Running";
  return failed > 0 ? "Failed" : "Succeeded";
}

json::object report_pod(const PodObject& pod, const PodSpec& spec,
                        const std::vector<ContainerState>& states, const PodFacts& facts,
                        WallTime now) {
  return Reporter(pod, spec, states, facts, now).report();
}

ContainerState state_from_status(const json::value& pod_status, std::string_view name) {
  ContainerState state;
  const json::object* status = find_container(pod_status, name);
  if (status == nullptr) return state;
  const std::int64_t restarts = integer_in(*status, "restartCount");
  if (const auto& last = object_at(*status, "lastState.terminated"); !last.empty()) {
    state.previous = read_ended(last, std::max<std::int64_t>(restarts - 1, 0));
  }
  if (const auto& ended = object_at(*status, "state.terminated"); !ended.empty()) {
    state.run = read_ended(ended, restarts);
  } else if (const auto& running = object_at(*status, "state.running"); !running.empty()) {
    std::string_view id = text_in(*status, "containerID");
    if (id.starts_with(kIdPrefix)) id.remove_prefix(kIdPrefix.size());
    state.run = ContainerRun{.id = std::string(id),
                             .attempt = restarts,
                             .running = true,
                             .started = time_in(running, "startedAt")};
    state.started = true_in(*status, "started");
    state.ready = true_in(*status, "ready");
  } else if (state.previous) {  // it waits for its restart
    state.run = std::exchange(state.previous, std::nullopt);
    state.run->attempt = restarts;
    state.waiting_reason = text_at(*status, "state.waiting.reason");
    state.waiting_message = text_at(*status, "state.waiting.message");
  }
  return state;
}

}  // namespace dynamod::node
