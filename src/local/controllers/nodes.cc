// One look at a node.
#include "local/controllers/nodes.h"

#include <utility>

#include "kube/encode.h"
#include "local/controllers/node_watch.h"

namespace dynamod::controllers::builtin {

namespace {

// A node may be deleted by mistake, and register again.
constexpr Duration kMissingGrace = std::chrono::seconds(40);

}  // namespace

Async<runtime::Requeue> Nodes::reconcile(kube::ObjectKey key) {
  const NodePtr node = caches_.nodes.find(key);
  if (!node) co_return co_await end_pods(key.name);
  missing_.erase(key.name);
  CO_CHECK(co_await set_taints(node));
  const auto heard = heard_.find(key.name);
  if (heard == heard_.end()) co_return runtime::Requeue{};
  const Duration silence = clock_.now() - heard->second;
  if (silence < kNodeSilence) co_return runtime::Requeue{kNodeSilence - silence};
  CO_CHECK(co_await call_silent(node));
  co_return runtime::Requeue{};
}

Async<> Nodes::set_taints(NodePtr node) {
  const std::vector<Taint> taints = taints_of(*node, clock_.wall());
  if (taints == node->spec.taints) co_return Result<>{};
  json::value patch = {
      {"spec", {{"taints", taints.empty() ? json::value() : kube::to_json(taints)}}}};
  const client::PatchOptions options{.subresource = "",
                                     .resource_version = node->metadata.resource_version,
                                     .uid = node->metadata.uid};
  CO_TRY(const json::value patched, co_await client_.merge_patch(Node::kType, node->metadata.key(),
                                                                 std::move(patch), options));
  caches_.nodes.note_write(patched);
  co_return Result<>{};
}

// Nobody runs its pods, so that none of them is ready.
Async<> Nodes::call_silent(NodePtr node) {
  const WallTime now = clock_.wall();
  const auto condition = silent_condition(*node, now);
  if (!condition) co_return Result<>{};
  CO_CHECK(co_await set_condition(Node::kType, node->metadata.key(), *condition));
  for (const PodPtr& pod : caches_.pods.by_index(kByNode, node->metadata.name)) {
    if (!is_ready(*pod)) continue;
    const kube::PodCondition unready{
        .type = "Ready", .status = kube::ConditionStatus::kFalse, .last_transition_time = now};
    CO_CHECK(co_await set_condition(Pod::kType, pod->metadata.key(), unready));
  }
  co_return Result<>{};
}

Async<> Nodes::set_condition(kube::ResourceType type, kube::ObjectKey key,
                             kube::PodCondition condition) {
  json::object metadata{{"name", key.name}};
  if (!key.ns.empty()) metadata["namespace"] = key.ns;
  json::value patch = {{"apiVersion", type.api_version()},
                       {"kind", type.kind},
                       {"metadata", std::move(metadata)},
                       {"status", {{"conditions", json::array{kube::to_json(condition)}}}}};
  const client::ApplyOptions options{.subresource = "status"};
  const auto written = co_await client_.apply(type, std::move(patch), options);
  if (!written && written.error().kind != Error::Kind::kNotFound)
    co_return std::unexpected(written.error());
  co_return Result<>{};
}

// Their processes cannot be ended by a node that is no more: the objects go at once.
Async<runtime::Requeue> Nodes::end_pods(std::string node) {
  heard_.erase(node);
  const Pods pods = caches_.pods.by_index(kByNode, node);
  if (node.empty() || pods.empty()) {
    missing_.erase(node);
    co_return runtime::Requeue{};
  }
  const SteadyTime since = missing_.try_emplace(node, clock_.now()).first->second;
  const Duration left = since + kMissingGrace - clock_.now();
  if (left > Duration::zero()) co_return runtime::Requeue{left};
  for (const PodPtr& pod : pods) {
    client::RawCall call{
        .method = "DELETE",
        .target = Pod::kType.object_path(pod->metadata.key()),
        .body = R"({"kind":"DeleteOptions","apiVersion":"v1","gracePeriodSeconds":0})"};
    const auto removed = co_await client_.call(std::move(call));
    if (!removed && removed.error().kind != Error::Kind::kNotFound)
      co_return std::unexpected(removed.error());
  }
  co_return runtime::Requeue{};
}

}  // namespace dynamod::controllers::builtin
