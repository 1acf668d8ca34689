// Tries the explanations for a missing base model in order of certainty.
#include "ui/diagnosis/why/base_model.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "kinds/model/reasons.h"
#include "kube/validation.h"
#include "protocol/lora/base_model.h"
#include "ui/plugin/model_lookup.h"

namespace dynamod::diagnosis {

namespace {

constexpr std::string_view kBaseCheck = "base model";
constexpr std::size_t kStemBytesMin = 4;  // a shorter one is a prefix of too many names

Finding base_broken(std::string reason, std::string message, Remedy remedy) {
  return {std::string(kBaseCheck), Verdict::kBroken, std::move(reason), std::move(message),
          std::move(remedy)};
}

// Prints the model as a new object, with `changes`. The URI, which may be secret, stays in the
// pipe.
std::string copy_command(const Scene& scene, json::object changes) {
  json::object& metadata = make_object(changes, "metadata");
  for (const char* field : {"uid", "resourceVersion", "finalizers", "ownerReferences"})
    metadata[field] = nullptr;
  json::object& annotations = make_object(metadata, "annotations");
  annotations[kinds::kAppliedAnnotation] = nullptr;
  annotations["kubectl.kubernetes.io/last-applied-configuration"] = nullptr;
  return scene.commands.kubectl({"get", scene.resource(), "-o", "json"}) + " | " +
         scene.commands.kubectl({"patch", "--local", "-f", "-", "--type=merge", "-o", "json", "-p",
                                 encode_json(changes)});
}

Finding mismatch(const Scene& scene, const std::string& served, std::string_view how) {
  const json::object changes{{"spec", json::object{{"baseModelName", served}}}};
  // `replace --force` deletes first, so a dry run under another name shows that it can create.
  json::object trial = changes;
  trial["metadata"] = json::object{{"name", nullptr}, {"generateName", "trial-"}};
  return base_broken(
      "BaseModelMismatch",
      fmt::format("baseModelName is {}, but the workers serve {}, which {}",
                  kube::quote(scene.model.spec.base_model_name), kube::quote(served), how),
      {.advice = "The names must be equal byte for byte. If the adapter is for that model, create "
                 "the object again, since baseModelName is immutable, and correct its manifest.",
       .fix = {copy_command(scene, trial) + " | " +
               scene.commands.kubectl({"create", "--dry-run=server", "-f", "-"}) + " && " +
               copy_command(scene, changes) + " | " +
               scene.commands.kubectl({"replace", "--force", "-f", "-"})}});
}

Finding without_pods(const Scene& scene, const Workload& workload) {
  if (workload.replicas == 0) {
    return base_broken(
        "BaseModelScaledToZero", workload.title() + " is scaled to zero",
        {.advice = "Start a worker.", .fix = {scale_command(workload, 1, scene.commands)}});
  }
  Finding finding = base_broken(
      "BaseModelNotRunning",
      workload.title() + " has no pod" + (workload.problem.empty() ? "" : ": " + workload.problem),
      {.advice = "If it was just created, wait. Otherwise its status and the events name what "
                 "refuses its pods, such as a quota or Pod Security.",
       .inspect = {scene.commands.kubectl({"describe", workload.resource()}),
                   scene.commands.kubectl({"get", "events", "--field-selector=type=Warning"})}});
  if (workload.problem_reason == "ValidationFailed") {
    finding.remedy.advice = "Correct the field that the message names.";
    finding.remedy.fix = {scene.commands.kubectl({"edit", workload.resource()})};
  }
  return finding;
}

bool is_worker_without_reference(const Workload& workload) {
  return workload.base_hash.empty() &&
         (workload.type == "worker" || workload.type == "decode" || workload.type == "prefill");
}

// The model that its command line loads; "" if that cannot be read.
std::string loaded_model(const Workload& workload) {
  const engines::CommandLine line = engine_command_line(workload.engine());
  const engines::OptionValue* model = line.options.find(engines::Option::kModel);
  return model != nullptr && model->word.is_known ? model->word.text : "";
}

Finding unlinked(const Scene& scene, const Workload& workload) {
  const std::string& base = scene.model.spec.base_model_name;
  if (workload.is_dynamo_kind()) {
    WorkloadPatch patch(workload, "");
    patch.set_base_model(base);
    return base_broken("ModelRefMissing", workload.title() + " has no modelRef",
                       {.advice = fmt::format("If it serves {}, link it. This replaces its pods.",
                                              kube::quote(base)),
                        .fix = {patch.command(scene.commands)}});
  }
  Remedy remedy{.advice =
                    "Add the agent, which loads adapters into the engine. This replaces the "
                    "pods."};
  remedy.fix = {fmt::format("{} | dynamod inject -f - --base-model={} --image={} | {}",
                            scene.commands.kubectl({"get", workload.resource(), "-o", "yaml"}),
                            ui::shell_quote(base), remedy.need("IMAGE"),
                            scene.commands.kubectl({"replace", "-f", "-"}))};
  return base_broken("AgentMissing", workload.title() + " runs the base model without an agent",
                     std::move(remedy));
}

Finding wrong_namespace(const Scene& scene, const std::vector<kube::Pod>& elsewhere) {
  std::set<std::string> found;
  for (const kube::Pod& pod : elsewhere) found.insert(pod.metadata.ns);
  Remedy remedy{.advice = "A model finds workers only in its own namespace. Move it."};
  if (const auto& source = scene.model.spec.source; source && source->secret_ref)
    remedy.advice += " It needs the Secret " + source->secret_ref->name + " there too.";
  const std::string create = found.size() == 1
                                 ? scene.commands.in(*found.begin()).kubectl({"create", "-f", "-"})
                                 : scene.commands.in("").kubectl({"create", "-f", "-"}) + " -n " +
                                       remedy.need("NAMESPACE");
  const json::object changes{{"metadata", json::object{{"namespace", nullptr}}}};
  remedy.fix = {copy_command(scene, changes) + " | " + create,
                scene.commands.kubectl({"delete", scene.resource()})};
  return base_broken("WrongNamespace",
                     fmt::format("{} is served in namespace {}, not in {}",
                                 kube::quote(scene.model.spec.base_model_name),
                                 short_list({found.begin(), found.end()}), scene.facts.ns),
                     std::move(remedy));
}

std::vector<std::string> served_names(const Scene& scene) {
  std::set<std::string> names;
  for (const Workload& workload : scene.workloads) names.insert(workload.base_model);
  for (const json::object& pod : scene.facts.workers.items)
    names.emplace(text_in(object_at(pod, "metadata.annotations"), kinds::kBaseModelAnnotation));
  names.erase("");
  names.erase(scene.model.spec.base_model_name);
  return {names.begin(), names.end()};
}

std::string digits_of(std::string name) {
  std::erase_if(name, [](char c) { return !is_digit(c); });
  return name;
}

// Other digits mean another size or generation, which an adapter does not fit.
std::string similar_name(const std::string& base, const std::vector<std::string>& served) {
  const std::string stem = lora::model_stem(base);
  std::vector<std::string_view> candidates;
  for (const std::string& name : served) {
    if (!stem.empty() && lora::model_stem(name) == stem) return name;
    if (digits_of(name) == digits_of(base)) candidates.emplace_back(name);
  }
  for (const std::string_view name : candidates) {
    const std::string other = lora::model_stem(name);
    if (std::min(stem.size(), other.size()) >= kStemBytesMin &&
        (stem.starts_with(other) || other.starts_with(stem)))
      return std::string(name);
  }
  return ui::nearest_name(base, candidates);
}

Finding not_deployed(const Scene& scene, const std::vector<std::string>& served) {
  std::string message = fmt::format("nothing in namespace {} serves {}", scene.facts.ns,
                                    kube::quote(scene.model.spec.base_model_name));
  if (!served.empty()) message += "; its workers serve " + short_list(served);
  // The operator may see what the user may not.
  if (const kube::Condition* ready = scene.condition(kinds::kReadyCondition);
      ready != nullptr && (scene.facts.workers.error || scene.facts.workloads.error))
    message = ready->message;
  const std::string remove = scene.commands.plugin({"delete", scene.model.metadata.name});
  Remedy remedy{.advice = "Deploy a graph whose workers have this name as their modelRef.name. "};
  remedy.advice += "If baseModelName is wrong, run `" + remove + "`, and apply it corrected.";
  remedy.fix = {scene.commands.kubectl({"apply"}) + " -f " + remedy.need("GRAPH_FILE")};
  return base_broken("BaseModelNotDeployed", std::move(message), std::move(remedy));
}

Finding explain_absence(const Scene& scene) {
  const std::string& base = scene.model.spec.base_model_name;
  const std::string hash = lora::base_model_hash(base);
  const Workload* linked = nullptr;
  for (const Workload& workload : scene.workloads) {
    if (workload.base_hash == hash && (linked == nullptr || linked->replicas == 0))
      linked = &workload;
  }
  if (linked != nullptr) return without_pods(scene, *linked);
  const std::vector<std::string> served = served_names(scene);
  for (const std::string& name : served) {
    if (lower(name) == lower(base)) return mismatch(scene, name, "differs in case");
  }
  for (const Workload& workload : scene.workloads) {
    if (workload.base_hash.empty() && workload.type != "frontend" && loaded_model(workload) == base)
      return unlinked(scene, workload);
  }
  if (const auto pods = workers_of(base, scene.facts.workers_elsewhere.items); !pods.empty())
    return wrong_namespace(scene, pods);
  if (const std::string name = similar_name(base, served); !name.empty())
    return mismatch(scene, name, "is similar");
  for (const Workload& workload : scene.workloads) {
    if (is_worker_without_reference(workload) && loaded_model(workload).empty())
      return unlinked(scene, workload);
  }
  return not_deployed(scene, served);
}

}  // namespace

Finding check_base_model(const Scene& scene) {
  const kube::Condition* ready = scene.condition(kinds::kEndpointsReadyCondition);
  const bool operator_sees_workers =
      ready != nullptr && ready->reason != kinds::Reason::kNoEndpoints;
  if (scene.workers.empty() && !(scene.facts.workers.error && operator_sees_workers))
    return explain_absence(scene);
  std::set<std::string> titles;
  for (const kube::Pod& pod : scene.workers) {
    if (const Workload* workload = scene.workload(&pod)) titles.insert(workload->title());
  }
  std::string message = scene.model.spec.base_model_name;
  if (!titles.empty()) message += ", served by " + short_list({titles.begin(), titles.end()});
  return passed(kBaseCheck, std::move(message));
}

}  // namespace dynamod::diagnosis
