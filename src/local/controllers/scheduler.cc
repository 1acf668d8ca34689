// One pod at a time; between the decision and the binding nothing else is decided on old numbers.
#include "local/controllers/scheduler.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "kube/encode.h"

namespace dynamod::controllers::builtin {

using runtime::EventType;

bool Scheduler::is_waiting(const Pod& pod) const {
  const bool gated =
      pod.spec.scheduling_gates.is_array() && !pod.spec.scheduling_gates.get_array().empty();
  return pod.spec.node_name.empty() && is_active(pod) && !gated &&
         pod.spec.scheduler_name == "default-scheduler" && !assumed_.contains(pod.metadata.uid);
}

Async<runtime::Requeue> Scheduler::reconcile(kube::ObjectKey key) {
  const PodPtr pod = caches_.pods.find(key);
  if (!pod || !is_waiting(*pod)) co_return runtime::Requeue{};
  const Placement placement = place(*pod, loads());
  if (placement.node.empty()) {
    CO_CHECK(co_await refuse(pod, placement.message));
  } else {
    CO_CHECK(co_await bind(pod, placement.node));
  }
  co_return runtime::Requeue{};
}

std::vector<NodeLoad> Scheduler::loads() const {
  std::vector<NodeLoad> loads;
  for (const NodePtr& node : caches_.nodes.all()) {
    if (node->metadata.deleting()) continue;
    NodeLoad load{.node = node, .pods = caches_.pods.by_index(kByNode, node->metadata.name)};
    std::erase_if(load.pods, [](const PodPtr& pod) { return ended(*pod); });
    for (const auto& [uid, assumed] : assumed_)
      if (assumed.node == node->metadata.name) load.pods.push_back(assumed.pod);
    loads.push_back(std::move(load));
  }
  return loads;
}

Async<> Scheduler::bind(PodPtr pod, std::string node) {
  const kube::ObjectMeta& metadata = pod->metadata;
  const json::value binding = {
      {"apiVersion", "v1"},
      {"kind", "Binding"},
      {"metadata", {{"name", metadata.name}, {"namespace", metadata.ns}, {"uid", metadata.uid}}},
      {"target", {{"kind", "Node"}, {"name", node}}}};
  assumed_[metadata.uid] = {pod, node};
  client::RawCall call{.method = "POST",
                       .target = Pod::kType.object_path(metadata.key(), "binding"),
                       .body = encode_json(binding)};
  const auto bound = co_await client_.call(std::move(call));
  if (!bound) {
    assumed_.erase(metadata.uid);
    if (bound.error().kind == Error::Kind::kNotFound) co_return Result<>{};
    co_return std::unexpected(bound.error());
  }
  events_.record(kube::reference_to(Pod::kType, metadata), EventType::kNormal, "Scheduled",
                 fmt::format("Successfully assigned {} to {}", metadata.key().text(), node),
                 "Binding");
  co_return Result<>{};
}

Async<> Scheduler::refuse(PodPtr pod, std::string message) {
  events_.record(kube::reference_to(Pod::kType, pod->metadata), EventType::kWarning,
                 "FailedScheduling", message, "Scheduling");
  if (message.contains("Insufficient nvidia.com/gpu")) {
    events_.record(kube::reference_to(Pod::kType, pod->metadata), EventType::kNormal, "NoFreeGpu",
                   "To run vLLM on CPUs, run `dynamod runtime install vllm` and start `dynamod up` "
                   "again. Its flag --gpus offers more GPUs than the machine has",
                   "Scheduling");
  }
  const kube::PodCondition* const known = find_condition(*pod, "PodScheduled");
  if (known != nullptr && known->status == kube::ConditionStatus::kFalse &&
      known->message == message)
    co_return Result<>{};
  kube::PodCondition wanted{.type = "PodScheduled",
                            .status = kube::ConditionStatus::kFalse,
                            .reason = "Unschedulable",
                            .message = std::move(message),
                            .last_transition_time = clock_.wall()};
  if (known != nullptr && known->status == wanted.status)
    wanted.last_transition_time = known->last_transition_time;
  // Applied: other writers' conditions stay as they are.
  json::value patch = {
      {"apiVersion", "v1"},
      {"kind", "Pod"},
      {"metadata",
       {{"name", pod->metadata.name}, {"namespace", pod->metadata.ns}, {"uid", pod->metadata.uid}}},
      {"status", {{"conditions", json::array{kube::to_json(wanted)}}}}};
  const client::ApplyOptions options{.subresource = "status"};
  const auto written = co_await client_.apply(Pod::kType, std::move(patch), options);
  if (written)
    caches_.pods.note_write(*written);
  else if (written.error().kind != Error::Kind::kNotFound)
    co_return std::unexpected(written.error());
  co_return Result<>{};
}

void Scheduler::pod_changed(const PodPtr& before, const PodPtr& now) {
  if (!now)
    assumed_.erase(before->metadata.uid);
  else if (!now->spec.node_name.empty())
    assumed_.erase(now->metadata.uid);
}

}  // namespace dynamod::controllers::builtin
