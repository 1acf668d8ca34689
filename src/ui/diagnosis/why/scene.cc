// Selects pods by the operator's rules.
#include "ui/diagnosis/why/scene.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "kinds/group_pod.h"
#include "kinds/weights_pod.h"

namespace dynamod::diagnosis {

std::vector<kube::Pod> workers_of(const std::string& base_model, const Documents& pods) {
  const std::string hash = lora::base_model_hash(base_model);
  std::vector<kube::Pod> workers;
  for (const json::object& document : pods) {
    auto pod = typed<kube::Pod>(document);
    const std::string_view named = pod.metadata.annotation(kinds::kBaseModelAnnotation);
    if (pod.metadata.label(kinds::kBaseModelHashLabel) == hash && !kube::terminating(pod) &&
        !kinds::is_group_follower(pod) && (named.empty() || named == base_model))
      workers.push_back(std::move(pod));
  }
  return workers;
}

std::vector<kube::Pod> pods_naming(const std::string& model, const Documents& pods) {
  std::vector<kube::Pod> naming;
  for (const json::object& document : pods) {
    auto pod = typed<kube::Pod>(document);
    if (!kube::terminating(pod) && !kube::ended(pod) && kinds::weights_reference(pod, model))
      naming.push_back(std::move(pod));
  }
  return naming;
}

bool has_weights_users(const ModelFacts& facts) {
  const auto& status = facts.model->status.weights;
  if (status && !status->reason.empty()) return true;
  return facts.model->spec.model_type == kinds::ModelType::kBase &&
         !pods_naming(facts.model->metadata.name, facts.weights_pods.items).empty();
}

std::string age_text(Duration age) {
  if (age >= std::chrono::hours(2)) return fmt::format("{} h", age / std::chrono::hours(1));
  if (age >= std::chrono::minutes(2)) return fmt::format("{} min", age / std::chrono::minutes(1));
  return fmt::format("{} s", std::max(age, Duration()) / std::chrono::seconds(1));
}

Scene::Scene(const ModelFacts& known, const ui::ShellCommands& shell)
    : facts(known),
      model(*known.model),
      commands(shell),
      is_managed(has_weights_users(known)),
      workers(is_managed ? pods_naming(model.metadata.name, known.weights_pods.items)
                         : workers_of(model.spec.base_model_name, known.workers.items)),
      workloads(read_workloads(known.workloads.items)),
      assessment(kinds::assess(model)) {}

const kube::Condition* Scene::condition(std::string_view type) const {
  return kube::find_condition(model.status.conditions, type);
}

const kube::Pod* Scene::worker(std::string_view name) const {
  const auto found = std::ranges::find_if(
      workers, [&](const kube::Pod& pod) { return name.empty() || pod.metadata.name == name; });
  return found == workers.end() ? nullptr : &*found;
}

const Workload* Scene::workload(const kube::Pod* pod) const {
  return pod == nullptr ? nullptr : workload_of(workloads, pod->metadata);
}

const json::object& Scene::document(const kube::Pod& pod) const {
  for (const Listing* pods : {&facts.workers, &facts.gateways, &facts.weights_pods}) {
    for (const json::object& candidate : pods->items) {
      if (text_at(candidate, "metadata.name") == pod.metadata.name) return candidate;
    }
  }
  return members_of(nullptr);
}

std::string Scene::resource() const {
  return "dynamomodel/" + model.metadata.name;
}

std::string Scene::patch_model(const json::object& spec) const {
  return commands.kubectl(
      {"patch", resource(), "--type=merge", "-p", encode_json(json::object{{"spec", spec}})});
}

void Scene::patch_model_from(Remedy& remedy, const std::vector<std::string>& path,
                             const std::string& variable) const {
  std::string opening = R"({"spec":)";
  for (const std::string& field : path) opening += "{\"" + field + "\":";
  remedy.fix.push_back(fmt::format("{} -p '{}\"'{}'\"{}'",
                                   commands.kubectl({"patch", resource(), "--type=merge"}), opening,
                                   remedy.need(variable), std::string(path.size() + 1, '}')));
}

void Scene::apply(Remedy& remedy, const Workload& workload, const WorkloadPatch& patch) const {
  remedy.fix.push_back(patch.is_possible() ? patch.command(commands)
                                           : commands.kubectl({"edit", workload.resource()}));
}

}  // namespace dynamod::diagnosis
