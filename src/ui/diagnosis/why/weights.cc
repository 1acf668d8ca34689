// A pinned model's source cannot be edited, so most remedies depend on whether it is pinned.
#include "ui/diagnosis/why/weights.h"

#include <algorithm>
#include <span>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/size.h"
#include "kinds/model/weights_pin.h"
#include "kinds/settings/ignored_settings.h"
#include "kinds/weights_pod.h"
#include "kube/quantity.h"
#include "protocol/weights/layout_advice.h"
#include "ui/diagnosis/why/pods.h"
#include "ui/diagnosis/why/source_remedies.h"

namespace dynamod::diagnosis {

namespace {

constexpr std::size_t kDownloadsShownMax = 3;

view::Weights weights_in(const Scene& scene) {
  return view::weights_of(scene.model.status.weights.value_or(kinds::WeightsStatus()));
}

std::vector<std::string> names_of(const std::vector<kube::Pod>& pods) {
  std::vector<std::string> names;
  for (const kube::Pod& pod : pods) names.push_back(pod.metadata.name);
  return names;
}

Remedy agent_log(const Scene& scene, const Problem& problem, std::string advice) {
  Remedy remedy{.advice = std::move(advice)};
  const kube::Pod* pod = scene.worker(problem.pod);
  const std::string name = pod == nullptr ? problem.pod : pod->metadata.name;
  if (name.empty()) {
    remedy.inspect = {scene.commands.kubectl({"describe", scene.resource()})};
    return remedy;
  }
  // The other containers have not started, and asking for their logs is an error.
  std::vector<std::string> words{"logs", name, "--tail=50"};
  if (pod != nullptr) {
    const auto agent = std::ranges::find_if(pod->spec.init_containers, kinds::is_agent);
    if (agent != pod->spec.init_containers.end()) words.insert(words.end(), {"-c", agent->name});
  }
  remedy.inspect = {scene.commands.kubectl(words)};
  return remedy;
}

Remedy edit_weights_workload(const Scene& scene, const Problem& problem, std::string advice) {
  Remedy remedy = agent_log(scene, problem, std::move(advice));
  if (const Workload* workload = scene.workload(scene.worker(problem.pod)))
    remedy.fix = {scene.commands.kubectl({"edit", workload->resource()})};
  return remedy;
}

Remedy retry_weights(const Scene& scene, const Problem& problem, const std::string& advice) {
  Remedy remedy = agent_log(scene, problem,
                            advice + " The workers try again after a pause, which the fix ends.");
  remedy.fix = {retry_command(scene)};
  return remedy;
}

// `restore` makes the present source work.
Remedy repair_weights_source(const Scene& scene, const Problem& problem,
                             const std::string& restore) {
  if (!weights_in(scene).revision.empty()) {
    return retry_weights(scene, problem,
                         fmt::format("{} The model is pinned, so other files need a new "
                                     "DynamoModel, and its name in the workload's {}.",
                                     restore, weights::kAnnotation));
  }
  Remedy remedy = agent_log(
      scene, problem, restore + " Or correct spec.source, which can change until it is pinned.");
  scene.patch_model_from(remedy, {"source", "uri"}, "URI");
  return remedy;
}

Remedy no_space(const Scene& scene, const Problem& problem) {
  const kube::Pod* pod = scene.worker(problem.pod);
  const json::object& volume = element_with(
      array_at(pod == nullptr ? members_of(nullptr) : scene.document(*pod), "spec.volumes"), "name",
      weights::kFilesVolume);
  if (!volume.empty() && !volume.contains("emptyDir")) {
    return retry_weights(
        scene, problem,
        fmt::format("Enlarge the volume {}, or free space on it.", weights::kFilesVolume));
  }
  const std::uint64_t bytes = weights_in(scene).size_bytes;
  const auto limit = kube::Quantity::parse(text_at(volume, "emptyDir.sizeLimit"));
  const bool is_only_model = pod != nullptr && kinds::weights_references(*pod).size() == 1;
  const bool is_too_small =
      !limit || weights::room_in_volume(static_cast<std::uint64_t>(limit->value())) < bytes;
  const std::string size =
      bytes > 0 && is_only_model && is_too_small ? weights::size_to_set(bytes) : "";
  Remedy remedy = edit_weights_workload(
      scene, problem,
      fmt::format("Set the workload's annotation {} to {}, so that its pods get a node with that "
                  "much room, or give them a volume named {}. This replaces the pods.",
                  weights::kSizeAnnotation,
                  size.empty() ? "more than the size of all models that it names" : size,
                  weights::kFilesVolume));
  const Workload* workload = scene.workload(pod);
  if (workload == nullptr) return remedy;
  if (!workload->is_dynamo_kind()) {
    remedy.advice += " Run `dynamod inject --weights-size` on its manifest, and apply the result.";
    remedy.fix.clear();
  } else if (!size.empty() && !object_at(workload->pod_template, "metadata.annotations")
                                   .contains(weights::kSizeAnnotation)) {
    remedy.fix = {scene.commands.kubectl({"annotate", workload->resource(), "--overwrite",
                                          fmt::format("{}={}", weights::kSizeAnnotation, size)})};
  }
  return remedy;
}

Remedy weights_denied(const Scene& scene, const Problem& problem) {
  if (cause_of(scene, problem) == lora::Cause::kRule) {
    return repair_weights_source(scene, problem,
                                 "A rule forbids this source: ask an administrator to allow it.");
  }
  if (has_agent(scene.worker(problem.pod))) return source_denied(scene, problem);
  return retry_weights(scene, problem,
                       "Name a Secret with credentials that may read the source in "
                       "spec.source.secretRef, and let the workers read that Secret.");
}

Remedy weights_unreachable(const Scene& scene, const Problem& problem) {
  Remedy remedy = agent_log(
      scene, problem,
      fmt::format("A new pod gets its weights only when the operator reaches its agent, also "
                  "before the pod is ready. Admit namespace {} to the agent's port of pods with "
                  "the label {}.",
                  scene.facts.installation.options.ns, weights::kPodLabel));
  remedy.inspect.push_back(scene.commands.kubectl({"describe", "networkpolicies"}));
  return remedy;
}

// Nothing unless the source or its files are at fault.
std::optional<Remedy> weights_source_remedy(const Scene& scene, const Problem& problem,
                                            weights::Reason reason) {
  using enum weights::Reason;
  const auto repair = [&](const char* restore) {
    return repair_weights_source(scene, problem, restore);
  };
  switch (reason) {
    case kSourceNotFound:
      return repair(
          "Put the model's files at the URI. A hub also hides a private repository from "
          "a token without access to it.");
    case kSourceDenied:
      return weights_denied(scene, problem);
    case kSourceUnavailable:
      return retry_weights(scene, problem,
                           "The worker cannot read the source. Check DNS, egress policies, proxies "
                           "and the endpoint (AWS_ENDPOINT_URL, HF_ENDPOINT) of its agent.");
    case kSourceChanged:
      return repair("Restore the files that the source had.");
    case kDownloadFailed:
      return retry_weights(scene, problem,
                           "Check the file that the message names at the source, and any proxy "
                           "between the source and the worker.");
    case kDigestMismatch:
      return repair(
          "Restore the files, or correct the digest that the spec or the workload names.");
    case kSignatureInvalid:
      return repair("Sign the files with a key that spec.source.verify or the policy trusts.");
    case kInvalidModel:
      return repair("The source needs config.json and a complete set of safetensors files.");
    default:
      return std::nullopt;
  }
}

Remedy create_weights(const std::string& name, const ui::ShellCommands& commands) {
  Remedy remedy{.advice = fmt::format(
                    "Create the base model, or correct the workload's annotation {}. MODEL is the "
                    "engine's model argument. The pods then start by themselves.",
                    weights::kAnnotation)};
  const std::string uri = remedy.need("URI");
  remedy.fix = {fmt::format("{} {} --model-name {}", commands.plugin({"add", "--type=base", name}),
                            uri, remedy.need("MODEL"))};
  return remedy;
}

std::string download_text(const view::StartingWorker& worker, const view::Weights& weights) {
  std::string text = worker.name + ": " + worker.reason;
  const std::string progress = progress_text(worker, weights);
  const std::string origin = origin_text(worker);
  if (!progress.empty()) text += ", " + progress;
  if (!origin.empty()) text += " (" + origin + ")";
  return progress.empty() && !worker.message.empty() ? text + ", " + worker.message : text;
}

Remedy await_weights(const Scene& scene, const std::string& resource, std::string_view condition) {
  return {.advice =
              "The engines start when their files are verified. A download that stops is "
              "reported as a failure, so wait for this one.",
          .inspect = {scene.commands.kubectl(
              {"wait", resource, fmt::format("--for=condition={}", condition), "--timeout=30m"})}};
}

Finding weights_failure(const Scene& scene, const view::Weights& weights,
                        const std::string& count) {
  Problem problem{weights.reason, scene.model.status.weights->message};
  const auto first =
      std::ranges::find(weights.workers, weights.reason, &view::StartingWorker::reason);
  if (first != weights.workers.end()) problem = {first->reason, first->message, first->name};
  const auto failed = std::ranges::count_if(weights.workers, &view::StartingWorker::has_failed);
  Remedy remedy = remedy_for(scene, problem);
  // The chain ends here, and in a rollout the failure may be an old pod's.
  for (const kube::Pod& pod : scene.workers) {
    const auto advice = view::withheld_code_advice(pod, scene.model.metadata.name, weights);
    if (!advice) continue;
    remedy.advice += fmt::format(" Also, the engine of {} crashes. {}", pod.metadata.name, *advice);
    break;
  }
  return {"weights", Verdict::kBroken, problem.reason,
          fmt::format("{}; {}{}: {}{}", count, problem.reason,
                      problem.pod.empty() ? "" : " on " + problem.pod, problem.message,
                      failed > 1 ? fmt::format(" (and {} more failed)", failed - 1) : ""),
          std::move(remedy)};
}

}  // namespace

std::optional<Finding> check_weights_in_use(const Scene& scene) {
  const kube::ObjectMeta& metadata = scene.model.metadata;
  if (!metadata.deleting() || !metadata.has_finalizer(kinds::kWeightsFinalizer))
    return std::nullopt;
  return Finding{
      "deletion",
      Verdict::kWaiting,
      "WeightsInUse",
      scene.workers.empty()
          ? "waits until no workload names the model, even with zero replicas"
          : "waits for the pods that name the model: " + short_list(names_of(scene.workers)),
      {.advice = fmt::format("Name another model in the annotation {} of those workloads, or "
                             "delete them. The model's events name one of them.",
                             weights::kAnnotation),
       .inspect = {scene.commands.kubectl({"describe", scene.resource()})}}};
}

std::optional<Finding> check_pin(const Scene& scene) {
  const view::Weights weights = weights_in(scene);
  if (weights.revision.empty()) return std::nullopt;
  return passed("pin", fmt::format("revision {}, {} files, {}{}{}", weights.revision, weights.files,
                                   size_text(weights.size_bytes),
                                   weights.digest.empty() ? "" : ", digest ", weights.digest));
}

std::optional<Finding> check_chosen_files(const Scene& scene) {
  const std::optional<kinds::WeightsStatus>& status = scene.model.status.weights;
  if (!status || !status->is_pinned()) return std::nullopt;
  if (!status->missing.empty()) {
    return Finding{"files",
                   Verdict::kWarning,
                   "FilesMissing",
                   fmt::format("the pin follows the rule of release 0.3.0, and lacks {}",
                               fmt::join(status->missing, ", ")),
                   {.advice = "If the engine reads these files, create a new DynamoModel without "
                              "the old digest, and name it in the workload."}};
  }
  if (status->rule == 0) {
    return passed("files",
                  "chosen by release 0.3.0, which left out most subdirectories and weights outside "
                  "the index; "
                  "the next new worker compares them with the source");
  }
  if (status->left_out.empty()) return std::nullopt;
  std::string text =
      fmt::format("these weights are left out: {}", fmt::join(status->left_out, ", "));
  if (const std::string advice = weights::layout_advice(kinds::pin_of(*status).selection);
      !advice.empty())
    text += "; " + advice;
  return passed("files", std::move(text));
}

std::optional<Finding> check_weights_disk(const Scene& scene) {
  const std::optional<kinds::WeightsStatus>& status = scene.model.status.weights;
  if (!status || status->warning.empty()) return std::nullopt;
  return Finding{"disk",
                 Verdict::kWarning,
                 "WeightsDiskLow",
                 status->warning,
                 {.advice = "Free some space there, or use another volume for the weights."}};
}

std::optional<Finding> check_weights(const Scene& scene) {
  const view::Weights weights = weights_in(scene);
  if (weights.reason.empty()) return std::nullopt;
  std::string text =
      fmt::format("verified on {} of {} workers", weights.ready_workers, weights.total_workers);
  if (kinds::is_weights_failure(weights.reason)) return weights_failure(scene, weights, text);
  if (weights.reason == to_string(weights::Reason::kVerified)) return passed("weights", text);
  // An agent that cannot start never answers, and its pod knows why.
  for (const view::StartingWorker& worker : weights.workers) {
    const kube::Pod* pod = scene.worker(worker.name);
    std::optional<Finding> finding = pod == nullptr ? std::nullopt : examine_pod(scene, *pod);
    if (!finding || finding->verdict != Verdict::kBroken) continue;
    finding->check = "weights";
    finding->message = text + "; " + finding->message;
    return finding;
  }
  const std::size_t shown = std::min(weights.workers.size(), kDownloadsShownMax);
  for (const view::StartingWorker& worker : std::span(weights.workers).first(shown))
    text += "; " + download_text(worker, weights);
  if (const std::size_t more = weights.workers.size() - shown + weights.unlisted_workers();
      more > 0)
    text += fmt::format("; and {} more", more);
  return Finding{"weights", Verdict::kWaiting, weights.reason, std::move(text),
                 await_weights(scene, scene.resource(), kinds::kReadyCondition)};
}

std::optional<Finding> check_unnamed_weights(const Scene& scene) {
  const kinds::DynamoModelSpec& spec = scene.model.spec;
  if (spec.model_type != kinds::ModelType::kBase || !spec.source) return std::nullopt;
  if (scene.facts.base.is_idle_or_waking() && scene.model.status.weights) return std::nullopt;
  const std::string& name = scene.model.metadata.name;
  if (kinds::may_lack_lora_type(scene.model)) {
    return Finding{"weights",
                   Verdict::kBroken,
                   "WeightsUnused",
                   "its modelType is base, so nothing loads its source",
                   {fmt::format("{} If it is a whole model, name it in a workload's {}.",
                                kinds::kLoraTypeAdvice, weights::kAnnotation)}};
  }
  Remedy remedy{.advice = fmt::format(
                    "To start workers from these weights, give their graph the annotation {}: {}, "
                    "or use `dynamod inject --weights {}`. This replaces their pods.",
                    weights::kAnnotation, name, name)};
  remedy.fix = {fmt::format(
      "{} {} {}={}", scene.commands.kubectl({"annotate", "--overwrite", "dynamographdeployment"}),
      remedy.need("GRAPH"), weights::kAnnotation, name)};
  const bool has_workload = std::ranges::any_of(scene.workloads, [&](const Workload& workload) {
    return workload.base_model == spec.base_model_name;
  });
  // With workers or a workload of its base model, the later links say more.
  return Finding{
      "weights",
      scene.workers.empty() && !has_workload && !scene.facts.workers.error ? Verdict::kBroken
                                                                           : Verdict::kWarning,
      "WeightsUnused", "no pod names this model, so its source is not read", std::move(remedy)};
}

std::optional<Finding> examine_weights_wait(const Scene& scene, const kube::Pod& pod) {
  const std::optional<kinds::WeightsWait> wait = kinds::weights_wait(pod);
  // An agent that has not answered may be any pod's trouble with starting.
  if (!wait || wait->reason == to_string(weights::Reason::kWorkerStarting)) return std::nullopt;
  const std::string& name = pod.metadata.name;
  if (!wait->is_failure()) {
    return Finding{"", Verdict::kWaiting, wait->reason,
                   fmt::format("{} waits for its weights: {}", name, wait->text()),
                   await_weights(scene, "pod/" + name, "Ready")};
  }
  Remedy remedy{.advice = "Its engine starts when it has its base weights. Ask about those."};
  for (const weights::Reference& reference : kinds::weights_references(pod)) {
    if (reference.name != scene.model.metadata.name)
      remedy.inspect.push_back(scene.commands.plugin({"why", reference.name}));
  }
  if (remedy.inspect.empty()) remedy = remedy_for(scene, {wait->reason, wait->message, name});
  return Finding{"", Verdict::kBroken, wait->reason,
                 fmt::format("{} cannot get its weights: {}", name, wait->text()),
                 std::move(remedy)};
}

void advise_on_code(const Scene& scene, const kube::Pod& pod, Remedy& remedy) {
  const std::string& name = scene.model.metadata.name;
  if (const auto advice = view::withheld_code_advice(pod, name, weights_in(scene)))
    remedy.advice += " " + *advice;
  for (const weights::Reference& reference : kinds::weights_references(pod)) {
    if (reference.name != name && reference.digest.empty())
      remedy.inspect.push_back(scene.commands.plugin({"why", reference.name}));
  }
}

std::optional<Finding> missing_weights(const ModelFacts& facts, const ui::ShellCommands& commands) {
  const std::vector<kube::Pod> pods = pods_naming(facts.name, facts.weights_pods.items);
  if (pods.empty()) return std::nullopt;
  return Finding{"model", Verdict::kBroken,
                 std::string(to_string(weights::Reason::kWeightsNotFound)),
                 fmt::format("does not exist, and {} name{} it in {}", short_list(names_of(pods)),
                             pods.size() == 1 ? "s" : "", weights::kAnnotation),
                 create_weights(facts.name, commands)};
}

std::optional<Remedy> weights_remedy(const Scene& scene, const Problem& problem) {
  using enum weights::Reason;
  const std::optional<weights::Reason> reason = weights::parse_reason(problem.reason);
  if (!reason) return std::nullopt;
  if (auto remedy = weights_source_remedy(scene, problem, *reason)) return remedy;
  switch (*reason) {
    case kVerified:
    case kWorkerStarting:
    case kResolving:
    case kDownloading:
    case kVerifying:
      return await_weights(scene, scene.resource(), kinds::kReadyCondition);
    case kNoSpace:
      return no_space(scene, problem);
    case kVolumeFailed:
      return edit_weights_workload(
          scene, problem,
          fmt::format("The agent must be able to write to the volumes {} and {}. Check their "
                      "disks, that they are not read-only, and the pod's fsGroup.",
                      weights::kFilesVolume, weights::kHubVolume));
    case kUnreachable:
      return weights_unreachable(scene, problem);
    case kAgentRequired:
      return edit_weights_workload(
          scene, problem,
          "The pod needs an agent of this release. Upgrade the agent's image, or run `dynamod "
          "inject` on the workload again.");
    case kWeightsNotFound:
      return Remedy{fmt::format("The annotation {} must name a DynamoModel with the modelType base "
                                "and a source. Correct the field that the message names.",
                                weights::kAnnotation),
                    {scene.commands.kubectl({"edit", scene.resource()})}};
    case kWeightsMismatch:
      return edit_weights_workload(
          scene, problem,
          "The engine is offline, and finds only the spec.modelName and the pinned files of "
          "each model that its workload names. Correct its model argument, its --revision, or the "
          "list of models, unless the message names a file to add or a setting.");
    case kPinConflict:
      return Remedy{
          fmt::format("A pin lasts for the model's life. Undo the edit of its spec. For other "
                      "weights, create a new DynamoModel, and name it in the workload's {}.",
                      weights::kAnnotation),
          {scene.commands.kubectl({"edit", scene.resource()})}};
    default:
      return std::nullopt;  // AgentDenied has the remedy of any agent
  }
}

}  // namespace dynamod::diagnosis
