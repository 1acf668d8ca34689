// A missing model has no status, so only the conditions of its pods report it.
#include "ui/view/weights_items.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "kinds/weights_pod.h"
#include "ui/view/symptom_items.h"

namespace dynamod::view {

namespace {

using WaitingPods = std::vector<const kube::Pod*>;

Attention missing_weights_item(const kube::ObjectKey& model, const WaitingPods& pods,
                               const CommandStyle& style) {
  const std::string& first = pods.front()->metadata.name;
  return {.ns = model.ns,
          .name = model.name,
          .summary = pods.size() == 1
                         ? fmt::format("Pod {} cannot start without its weights.", first)
                         : fmt::format("{} pods cannot start without its weights.", pods.size()),
          .message = fmt::format("{}: {}", first, kinds::weights_wait(*pods.front())->text()),
          .command = why_command({.ns = model.ns, .name = model.name}, style)};
}

// The model that the pod's failure is about: the first that has no weights, or else the first.
std::string blamed_weights(const View& view, const kube::Pod& pod) {
  const std::vector<weights::Reference> references = kinds::weights_references(pod);
  for (const weights::Reference& reference : references) {
    const Model* model = view.find_model(pod.metadata.ns, reference.name);
    if (model == nullptr || model->is_lora || model->source.empty()) return reference.name;
  }
  return references.empty() ? "" : references.front().name;
}

}  // namespace

void add_weights_items(const View& view, const Observation& observation,
                       std::vector<Attention>& items) {
  std::map<kube::ObjectKey, WaitingPods> waiting;
  std::set<kube::ObjectKey> advised;
  for (const auto& pod : observation.weights_pods) {
    const std::string& ns = pod->metadata.ns;
    const auto wait = kinds::weights_wait(*pod);
    if (wait && weights::parse_reason(wait->reason) == weights::Reason::kWeightsNotFound) {
      if (std::string name = blamed_weights(view, *pod); !name.empty())
        waiting[{ns, std::move(name)}].push_back(pod.get());
    }
    for (const weights::Reference& reference : kinds::weights_references(*pod)) {
      const Model* model = view.find_model(ns, reference.name);
      if (model == nullptr || !model->weights) continue;
      auto advice = withheld_code_advice(*pod, model->name, *model->weights);
      if (!advice || !advised.insert({ns, model->name}).second) continue;
      items.push_back({.ns = ns,
                       .name = model->name,
                       .summary = fmt::format("The engine of pod {} fails to start, perhaps for "
                                              "lack of the model's code.",
                                              pod->metadata.name),
                       .message = *std::move(advice),
                       .command = why_command(*model, observation.commands)});
    }
  }
  for (const auto& [key, pods] : waiting) {
    const Model* model = view.find_model(key.ns, key.name);
    if (model != nullptr && model->reason == to_string(weights::Reason::kWeightsNotFound)) continue;
    items.push_back(missing_weights_item(key, pods, observation.commands));
  }
}

}  // namespace dynamod::view
