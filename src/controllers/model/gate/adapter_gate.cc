// When a gate opens, and the pod condition that says so.
#include "controllers/model/gate/adapter_gate.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/text/timestamp.h"
#include "controllers/model/gate/served_adapters.h"
#include "controllers/model/state/describe.h"
#include "controllers/model/state/pod_conditions.h"

namespace dynamod::controllers::model {

namespace {

constexpr std::size_t kNamesInMessage = 5;
constexpr std::string_view kMissing = "adapter(s) that other workers hold are missing";
// The condition has a manager of its own: what is applied for a debt leaves it alone.
constexpr const char* kFieldManager = "dynamod-adapter-gate";

std::string missing_text(const GateView& view) {
  if (!view.is_asked) return "the worker was not asked yet what it holds";
  if (view.no_answer) return "the worker does not list its adapters: " + *view.no_answer;
  std::string names;
  for (std::size_t i = 0; i < std::min(view.missing.size(), kNamesInMessage); ++i)
    names += (i == 0 ? "" : ", ") + view.missing[i];
  return fmt::format("{} {}: {}{}", view.missing.size(), kMissing, names,
                     view.missing.size() > kNamesInMessage ? ", ..." : "");
}

// Of many that are loaded one after the other only the last few are told again.
bool is_news(const GateView& view, const std::string& text) {
  if (!view.is_asked || text == view.told) return false;
  return view.no_answer || view.missing.size() <= kNamesInMessage || !view.told.contains(kMissing);
}

json::object gate_condition(const GatePlan& plan, WallTime now) {
  const bool is_open = plan.step == GateStep::kOpen || plan.step == GateStep::kOpenLate;
  const char* reason = "AdaptersMissing";
  if (plan.step == GateStep::kOpen) reason = "AdaptersLoaded";
  if (plan.step == GateStep::kOpenLate) reason = "TimedOut";
  if (plan.step == GateStep::kClose) reason = "ContainersNotReady";
  return {{"type", kinds::kAdaptersLoadedCondition},
          {"status", is_open ? "True" : "False"},
          {"reason", reason},
          {"message", plan.message},
          {"lastTransitionTime", format_time(now)}};
}

}  // namespace

GatePlan plan_gate(const GateView& view, WallTime now) {
  if (!view.containers_ready_since) {
    if (!view.is_open) return {};
    return {GateStep::kClose, "the pod's containers are not ready", std::nullopt};
  }
  if (view.is_open) return {};
  if (view.is_asked && !view.no_answer && view.missing.empty())
    return {GateStep::kOpen, "the worker holds every adapter that other workers hold",
            std::nullopt};
  const Duration waited = now - *view.containers_ready_since;
  if (waited >= kGateLimit) {
    return {GateStep::kOpenLate,
            fmt::format("counts as ready after {} minutes although {}",
                        std::chrono::duration_cast<std::chrono::minutes>(kGateLimit).count(),
                        missing_text(view)),
            std::nullopt};
  }
  std::string text = missing_text(view);
  const GateStep step = is_news(view, text) ? GateStep::kWait : GateStep::kNone;
  return {step, std::move(text), kGateLimit - waited};
}

// Of the adapters that models want here. What somebody loaded by hand comes to no other worker.
std::vector<std::string> GateReconciler::missing_on(const kube::Pod& pod) const {
  const std::string base = base_key(pod.metadata);
  const auto others = services_.caches.pods.by_index(kByBase, base);
  const WorkerContact worker = services_.pool.contact_of(pod.metadata.uid);
  std::vector<std::string> missing;
  auto models =
      services_.caches.models.by_index(kByPolicy, policy_key(base, kinds::PlacementPolicy::kAll));
  for (const kube::ObjectKey& key : services_.placer.models_for(pod))
    models.push_back(services_.caches.models.find(key));
  for (const auto& model : models) {
    if (!model || gets_no_loads(*model)) continue;
    if (worker.listed_once && !worker.traits.has_agent &&
        describe_source(services_.policy.policy(), *model, {}).version.needs_agent)
      continue;
    // During a rename, clients use the accepted name.
    const auto& accepted = model->status.accepted;
    const std::string& name = accepted ? accepted->model_name : model->spec.model_name;
    if (services_.pool.holds(pod.metadata.uid, *model)) continue;
    const bool is_held = std::ranges::any_of(
        others, [&](const auto& other) { return services_.pool.holds(other->metadata.uid, name); });
    if (is_held) missing.push_back(name);
  }
  return missing;
}

GateView GateReconciler::observe(const kube::Pod& pod) const {
  GateView view;
  const kube::PodCondition* gate = kube::find_condition(pod, kinds::kAdaptersLoadedCondition);
  if (gate != nullptr) view.told = gate->message;
  view.is_open = gate != nullptr && gate->status == kube::ConditionStatus::kTrue;
  if (kube::containers_ready(pod)) {
    const kube::PodCondition* ready = kube::find_condition(pod, "ContainersReady");
    view.containers_ready_since = ready->last_transition_time.value_or(
        pod.metadata.creation_timestamp.value_or(services_.clock.wall()));
  }
  // The plan then reads nothing else, and finding the missing adapters takes a pass over all models.
  if (!view.containers_ready_since || view.is_open) return view;
  const WorkerContact worker = services_.pool.contact_of(pod.metadata.uid);
  if (worker.lacks_lora()) return view;  // there is nothing to wait for
  if (worker.contact) view.no_answer = worker.contact->message;
  view.is_asked = worker.contact || worker.listed_once;
  view.missing = missing_on(pod);
  if (!has_gate(pod) && view.missing.empty()) view.no_answer.reset();
  return view;
}

Async<runtime::Requeue> GateReconciler::reconcile(kube::ObjectKey key) {
  const auto pod = services_.caches.pods.find(key);
  if (!pod || !reports_adapters(*pod) || kube::terminating(*pod)) co_return runtime::Requeue{};
  const WallTime now = services_.clock.wall();
  const GatePlan plan = plan_gate(observe(*pod), now);
  if (plan.step != GateStep::kNone) {
    json::value patch = pod_conditions_patch(*pod, json::array(1, gate_condition(plan, now)));
    const client::ApplyOptions options{.subresource = "status", .field_manager = kFieldManager};
    const auto written =
        co_await services_.client.apply(kube::Pod::kType, std::move(patch), options);
    if (!written && written.error().kind != Error::Kind::kNotFound)
      co_return std::unexpected(
          Error(written.error()).within("write the adapter gate of pod " + key.text()));
  }
  if (plan.step == GateStep::kOpenLate && has_gate(*pod)) {
    services_.log.warning("A worker counts as ready without all adapters",
                          {{"pod", key.text()}, {"error", plan.message}});
    services_.events.record(kube::reference_to(kube::Pod::kType, pod->metadata),
                            runtime::EventType::kWarning, "AdaptersMissing", plan.message);
  }
  co_return runtime::Requeue{plan.recheck_after};
}

}  // namespace dynamod::controllers::model
