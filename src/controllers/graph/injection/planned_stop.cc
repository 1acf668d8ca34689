#include "controllers/graph/injection/planned_stop.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/document/json_fields.h"
#include "base/text/number.h"
#include "controllers/graph/injection/agent_access.h"
#include "controllers/graph/injection/worker_drain.h"
#include "controllers/graph/render/agent_sidecar.h"
#include "controllers/graph/render/env.h"
#include "controllers/graph/render/pod_parts.h"
#include "controllers/graph/workload/workload.h"
#include "kinds/stop_periods.h"
#include "protocol/engines/dynamo_runtime.h"
#include "protocol/engines/words.h"
#include "protocol/placement/capabilities.h"
#include "protocol/placement/drain_request.h"

namespace dynamod::controllers::graph {

namespace {

constexpr std::string_view kGraceField = "terminationGracePeriodSeconds";
constexpr std::int64_t kKubernetesGraceSeconds = 30;
// Dynamo's worker needs this long to release its engine after it has aborted its requests.
constexpr std::int64_t kDynamoExitSeconds = 15;

json::object& container_named(json::object& pod_spec, std::string_view name) {
  json::object* found = nullptr;
  for_each_container(pod_spec, [&](json::object& container) {
    if (text_in(container, "name") == name) found = &container;
  });
  DYN_ASSERT(found != nullptr);
  return *found;
}

bool waits_for_agent(const json::object& container) {
  const std::string_view target = text_at(container, "lifecycle.preStop.httpGet.path");
  return target.substr(0, target.find('?')) == placement::kDrainPath && !target.contains("start=");
}

bool has_stop_hook(const json::object& container) {
  return !object_at(container, "lifecycle.preStop").empty();
}

json::object& drain_call(json::object& container) {
  return make_object(make_object(make_object(container, "lifecycle"), "preStop"), "httpGet");
}

// Frontends that read EndpointSlices drop a worker when its pod is deleted. With any other
// discovery they send it requests until SIGTERM, so it would never be idle during a hook.
bool leaves_discovery_on_deletion(const json::object& engine) {
  const json::array& env = array_in(engine, "env");
  const auto flag = engines::read_flag(engine, {"--discovery-backend"});
  const bool is_kubernetes =
      flag ? flag->is("kubernetes") : literal_env(env, "DYN_DISCOVERY_BACKEND") == "kubernetes";
  return is_kubernetes && literal_env(env, "DYN_KUBE_DISCOVERY_MODE") != "container";
}

void for_each_restart_probe(json::object& pod_template,
                            const std::function<void(json::object&)>& visit) {
  for_each_container(make_object(pod_template, "spec"), [&visit](json::object& container) {
    for (const std::string_view probe : {"livenessProbe", "startupProbe"}) {
      if (value_in(container, probe) != nullptr) visit(make_object(container, probe));
    }
  });
}

bool has_shutdown_seconds(const json::object& pod_template) {
  return object_at(pod_template, "metadata.annotations")
      .contains(kinds::kShutdownSecondsAnnotation);
}

void note_shutdown_seconds(json::object& pod_template, std::int64_t seconds) {
  make_object(make_object(pod_template, "metadata"),
              "annotations")[kinds::kShutdownSecondsAnnotation] = std::to_string(seconds);
}

void set_grace_period(json::object& pod_template, GraceChoice grace, std::int64_t short_seconds) {
  if (grace == GraceChoice::kLong) {
    make_object(pod_template, "spec")[kGraceField] = kinds::kLongGracePeriod.count();
    return keep_short_period(pod_template, short_seconds);
  }
  if (grace == GraceChoice::kShort) make_object(pod_template, "spec")[kGraceField] = short_seconds;
  erase_metadata(pod_template, "annotations", kinds::kShutdownSecondsAnnotation);
}

// `seconds` is what remains of the grace period at SIGTERM.
void postpone_abort(json::object& pod_template, json::object& engine, std::int64_t seconds) {
  const std::int64_t delay = seconds - kDynamoExitSeconds;
  if (delay <= engines::kDynamoAbortDelay.count() ||
      engines::dynamo_lacks(engines::dynamo_version(engine), engines::Behavior::kDelaysAbort) ||
      encode_json(engine).contains(engines::kDynamoAbortDelayVariable))
    return;
  default_variable(engine, engines::kDynamoAbortDelayVariable, std::to_string(delay));
  // Another program may ignore the variable, and need its whole period.
  if (runs_dynamo(engine)) note_shutdown_seconds(pod_template, engines::kDynamoAbortDelay.count());
}

// Returns how much of the grace period the hook may take, or nothing if that is unknown.
std::optional<std::int64_t> hook_seconds(const json::object& engine) {
  if (!has_stop_hook(engine)) return 0;
  if (waits_for_agent(engine)) return kAgentDrainSeconds;
  const std::vector<std::string> words =
      texts_in(object_at(engine, "lifecycle.preStop.exec"), "command");
  if (words.size() == 2 && words.front() == "sleep")
    return parse_number<std::int32_t>(words.back());
  const json::object& sleep = object_at(engine, "lifecycle.preStop.sleep");
  return sleep.empty() ? std::nullopt : std::optional(integer_in(sleep, "seconds"));
}

}  // namespace

bool stops_all_first(std::int64_t replicas, std::string_view max_surge,
                     std::string_view max_unavailable) {
  replicas = std::max<std::int64_t>(replicas, 1);
  return unavailable_pods_max(replicas, max_surge, max_unavailable) >= replicas;
}

void plan_worker_stop(json::object& pod_template, const StoppingWorker& worker) {
  // The containers stay where they are while the template gains its metadata.
  json::object& engine = container_named(make_object(pod_template, "spec"), worker.engine);
  const bool is_dynamo = is_beside_dynamo(worker.role) ||
                         (worker.role == AgentRole::kNone &&
                          !kinds::is_agent_by_name_or_flag(engine) && !runs_plain_engine(engine));
  const bool can_tell = !is_dynamo || leaves_discovery_on_deletion(engine);
  const bool has_gateway = serves_gateway(worker.role);
  if (worker.role == AgentRole::kDynamoLoader && can_tell && !has_stop_hook(engine))
    add_drain_hook(engine);
  const bool has_our_hook =
      text_at(engine, "lifecycle.preStop.httpGet.path") == placement::kDrainPath ||
      (waits_for_agent(engine) && has_shutdown_seconds(pod_template));
  if ((has_gateway || is_beside_dynamo(worker.role)) && can_tell && has_our_hook) {
    const std::int64_t short_seconds = kShutdownSeconds + (has_gateway ? kAgentDrainSeconds : 0);
    placement::DrainRequest request{.asks_engine = is_dynamo};
    if (worker.grace == GraceChoice::kLong) request.serve_limit.emplace(short_seconds);
    // Frontends no longer call it, so it has no reason to wait for its adapters to move.
    if (!has_gateway) request.serve_limit.emplace(0);
    drain_call(engine)["path"] = placement::drain_target(request);
    share_drain_hook(make_object(pod_template, "spec"), worker.engine);
    set_grace_period(pod_template, worker.grace, short_seconds);
  } else if (const auto hook = hook_seconds(engine); hook && is_dynamo) {
    const json::object& spec = object_in(pod_template, "spec");
    postpone_abort(pod_template, engine,
                   integer_in(spec, kGraceField, kKubernetesGraceSeconds) - *hook);
  }
}

// It closes its idle connections after SIGTERM, and exits when its last answer has ended. See
// kFirstFrontendThatCutsAnswers: raising that limit would keep those connections open, with a 503
// for every request on them, so it is left to the user.
void plan_frontend_stop(json::object& pod_template, GraceChoice grace) {
  set_grace_period(pod_template, grace, kShutdownSeconds);
}

void keep_short_period(json::object& pod_template, std::int64_t seconds) {
  note_shutdown_seconds(pod_template, seconds);
  for_each_restart_probe(pod_template,
                         [seconds](json::object& probe) { probe.emplace(kGraceField, seconds); });
}

bool has_long_period(const json::object& pod_template) {
  return has_shutdown_seconds(pod_template) &&
         integer_in(object_in(pod_template, "spec"), kGraceField) ==
             kinds::kLongGracePeriod.count();
}

void share_drain_hook(json::object& pod_spec, std::string_view engine) {
  json::object& main = container_named(pod_spec, engine);
  json::object* agent = find_agent(pod_spec);
  if (agent == nullptr || agent == &main || !waits_for_agent(main)) return;
  add_drain_hook(*agent);
  if (waits_for_agent(*agent)) drain_call(*agent)["path"] = drain_call(main)["path"];
}

}  // namespace dynamod::controllers::graph
