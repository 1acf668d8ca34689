// The facts about an existing model, arranged for the checks of its links, and the commands that
// several of them print. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "kinds/model/assessment.h"
#include "kinds/worker/worker_port.h"
#include "kube/pod.h"
#include "ui/diagnosis/why/facts.h"
#include "ui/diagnosis/why/workload.h"
#include "ui/view/pod_start.h"

namespace dynamod::diagnosis {

// Without progress for this long, waiting is unlikely to help.
inline constexpr Duration kPatience = view::kUsualStartMax;

// Those of `pods` that serve `base_model` and are not terminating.
[[nodiscard]] std::vector<kube::Pod> workers_of(const std::string& base_model,
                                                const Documents& pods);

// Those of `pods` that name `model` for their weights and are not terminating, followers included.
[[nodiscard]] std::vector<kube::Pod> pods_naming(const std::string& model, const Documents& pods);

// Whether pods name the model, which exists, for their weights.
[[nodiscard]] bool has_weights_users(const ModelFacts& facts);

// "40 s", "12 min"
[[nodiscard]] std::string age_text(Duration age);

struct Scene {
  // Both outlive the scene, and `known.model` has a value.
  Scene(const ModelFacts& known, const ui::ShellCommands& shell);

  const ModelFacts& facts;
  const kinds::DynamoModel& model;
  const ui::ShellCommands& commands;
  bool is_managed;  // has_weights_users(); `workers` are then those pods
  std::vector<kube::Pod> workers;
  std::vector<Workload> workloads;
  kinds::Assessment assessment;

  // Null if the model has no such condition.
  [[nodiscard]] const kube::Condition* condition(std::string_view type) const;
  // The worker of that name, or any for ""; null if it is not known.
  [[nodiscard]] const kube::Pod* worker(std::string_view name) const;
  // Null if `pod` is null, or its workload is not known.
  [[nodiscard]] const Workload* workload(const kube::Pod* pod) const;
  // Returns the JSON of a worker, gateway or weights pod, or an empty object if it was not listed.
  [[nodiscard]] const json::object& document(const kube::Pod& pod) const;

  // "dynamomodel/NAME"
  [[nodiscard]] std::string resource() const;
  [[nodiscard]] std::string patch_model(const json::object& spec) const;
  // Sets the field at `path` below `spec` to a shell variable, which is added to the remedy's
  // needs.
  void patch_model_from(Remedy& remedy, const std::vector<std::string>& path,
                        const std::string& variable) const;
  // Puts `patch` into the remedy if it is possible, and otherwise a command to edit the workload.
  void apply(Remedy& remedy, const Workload& workload, const WorkloadPatch& patch) const;
};

}  // namespace dynamod::diagnosis
