// The remedy for each reason, and those that concern the spec, the workers and their slots.
#include "ui/diagnosis/why/remedies.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "kinds/model/folder_model.h"
#include "kinds/model/reasons.h"
#include "kube/quantity.h"
#include "protocol/engines/dynamo_runtime.h"
#include "protocol/engines/engine_slots.h"
#include "protocol/engines/lora_ranks.h"
#include "protocol/engines/slot_rules.h"
#include "ui/diagnosis/why/pods.h"
#include "ui/diagnosis/why/source_remedies.h"
#include "ui/diagnosis/why/status_message.h"
#include "ui/diagnosis/why/weights.h"

namespace dynamod::diagnosis {

namespace {

constexpr std::int64_t kThrottledMilliCpuMax = 1000;

// `advice`, with the log of the problem's worker.
Remedy read_log(const Scene& scene, const Problem& problem, std::string advice) {
  const kube::Pod* any = scene.worker("");
  // A condition has no field for its pod, but its message names it.
  for (const kube::Pod& worker : scene.workers) {
    if (StatusMessage{problem.message}.names_pod(worker.metadata.name)) any = &worker;
  }
  const std::string pod = problem.pod.empty() && any != nullptr ? any->metadata.name : problem.pod;
  return {.advice = std::move(advice),
          .inspect = {pod.empty() ? operator_log_command(scene.facts.installation, scene.commands)
                                  : scene.commands.kubectl(
                                        {"logs", pod, "--all-containers", "--tail=50"})}};
}

Remedy edit_workers(const Scene& scene, const Problem& problem, std::string advice) {
  Remedy remedy = read_log(scene, problem, std::move(advice));
  if (const Workload* workload = scene.workload(scene.worker(problem.pod)))
    remedy.fix = {scene.commands.kubectl({"edit", workload->resource()})};
  return remedy;
}

// The name of the engine's container; "" if it is not known.
std::string engine_container(const kube::Pod* pod) {
  if (pod == nullptr || pod->spec.containers.empty()) return "";
  const auto& containers = pod->spec.containers;
  auto main = std::ranges::find(containers, "main", &kube::Container::name);
  if (main == containers.end()) main = std::ranges::find_if_not(containers, kinds::is_agent);
  return main == containers.end() ? containers.front().name : main->name;
}

Remedy name_conflict(const Scene& scene, const Problem& /*problem*/) {
  if (kinds::is_folder_model(scene.model.metadata))
    return {.advice = "Another model has this name, and answers in place of the folder's adapter."};
  Remedy remedy{.advice = "Choose a modelName that differs from the others in letters or digits."};
  scene.patch_model_from(remedy, {"modelName"}, "MODEL_NAME");
  return remedy;
}

Remedy scaled_to_zero(const Scene& scene, const Problem& /*problem*/) {
  return {.advice = "Keep a copy of the adapter.",
          .fix = {scene.commands.plugin({"set", scene.model.metadata.name, "--replicas=1"})}};
}

Remedy serve_again(const Scene& scene, const Problem& /*problem*/) {
  const std::string& name = scene.model.metadata.name;
  Remedy remedy{.advice =
                    "`dynamod serve` keeps its weights and its history, and serves it when its "
                    "command line names it again. The fix serves a source's present files now.",
                .alternatives = {{"erase its weights", scene.commands.plugin({"delete", name})}}};
  remedy.fix = {scene.commands.plugin({"set", name}) + " " + remedy.need("URI")};
  return remedy;
}

Remedy failed_before_idling(const Scene& scene, const Problem& /*problem*/) {
  return {.advice = "Correct what the message names. The fix wakes the workers to try again.",
          .fix = {retry_command(scene)}};
}

Remedy pod_not_ready(const Scene& scene, const Problem& problem) {
  Remedy remedy = read_log(scene, problem, "The pod's events and its log have the cause.");
  if (!problem.pod.empty())
    remedy.inspect.push_back(scene.commands.kubectl({"describe", "pod", problem.pod}));
  return remedy;
}

Remedy unreachable(const Scene& scene, const Problem& problem) {
  const auto found = scene.facts.probes.find(problem.pod);
  if (found == scene.facts.probes.end() || !found->second) {
    return read_log(scene, problem,
                    "Check that the worker serves /v1/loras on the port in its endpoint's address, "
                    "and that no network policy blocks the operator.");
  }
  const WorkerProbe& probe = *found->second;
  if (!probe.answers_on && has_agent(scene.worker(problem.pod)))
    return read_log(scene, problem,
                    "The pod's agent does not answer, so it has ended or hangs. Read its log, or "
                    "replace the pod.");
  if (!probe.answers_on) {
    return read_log(
        scene, problem,
        fmt::format(
            "The pod does not serve /v1/loras on port {}, not even through a port-forward. "
            "A Dynamo worker needs DYN_SYSTEM_PORT={} and DYN_LORA_ENABLED=true. Plain vLLM "
            "or SGLang needs the agent: the annotation dynamod.dev/agent: inject in a graph, "
            "or `dynamod inject`.",
            probe.port, probe.port));
  }
  if (*probe.answers_on == probe.port) {
    return {
        .advice = fmt::format("The worker answers through a port-forward, so the network "
                              "between the operator and the pod is at fault. Admit namespace {} "
                              "to port {}, and check that the worker listens on the pod's IP.",
                              scene.facts.installation.options.ns, probe.port),
        .inspect = {scene.commands.kubectl({"describe", "networkpolicies"})}};
  }
  const std::string advice = fmt::format(
      "The operator calls port {}, but the worker answers on {}. State that in DYN_SYSTEM_PORT",
      probe.port, *probe.answers_on);
  const kube::Pod* pod = scene.worker(problem.pod);
  const Workload* workload = scene.workload(pod);
  if (has_agent(pod)) return edit_workers(scene, problem, advice + " of the agent, not in --port.");
  Remedy remedy{.advice = advice + ". This replaces the pods."};
  if (workload == nullptr) return remedy;
  WorkloadPatch patch(*workload, engine_container(pod));
  patch.set_variable("DYN_SYSTEM_PORT", std::to_string(*probe.answers_on));
  scene.apply(remedy, *workload, patch);
  return remedy;
}

Remedy timeout(const Scene& scene, const Problem& problem) {
  Remedy remedy =
      read_log(scene, problem,
               "The worker is overloaded or hangs. If its log shows no activity, replace "
               "its pod; otherwise add workers, or raise the operator's --list-timeout "
               "or --load-timeout.");
  const kube::Pod* pod = scene.worker(problem.pod);
  if (pod == nullptr) return remedy;
  const std::string name = engine_container(pod);
  const json::object& container =
      element_with(array_at(scene.document(*pod), "spec.containers"), "name", name);
  const std::string_view text = text_at(container, "resources.limits.cpu");
  const auto limit = kube::Quantity::parse(text);
  if (!text.empty() && limit && limit->milli_value() < kThrottledMilliCpuMax) {
    Remedy raised = raise_limit(scene, pod, name, "cpu");
    raised.advice.insert(0, "With less than one CPU, the worker is probably throttled. ");
    raised.inspect = std::move(remedy.inspect);
    return raised;
  }
  // Nothing would replace a pod without a controller.
  if (pod->metadata.controller_owner() != nullptr)
    remedy.fix = {scene.commands.kubectl({"delete", "pod", pod->metadata.name})};
  return remedy;
}

Remedy lora_disabled(const Scene& scene, const Problem& problem) {
  const kube::Pod* pod = scene.worker(problem.pod);
  const Workload* workload = scene.workload(pod);
  const bool is_plain =
      workload != nullptr && has_agent(pod) &&
      engine_command_line(workload->engine()).launcher != engines::Launcher::kDynamo;
  const char* variable = is_plain ? "VLLM_ALLOW_RUNTIME_LORA_UPDATING" : "DYN_LORA_ENABLED";
  Remedy remedy = read_log(
      scene, problem,
      fmt::format("Start the workers with {}=true and --enable-lora. This replaces their pods.",
                  variable));
  if (workload == nullptr) return remedy;
  WorkloadPatch patch(*workload, engine_container(pod));
  patch.set_variable(variable, "true");
  patch.set_flag(engines::Option::kEnableLora, "--enable-lora", "");
  scene.apply(remedy, *workload, patch);
  return remedy;
}

Remedy agent_denied(const Scene& scene, const Problem& problem) {
  Remedy remedy =
      read_log(scene, problem,
               "The operator must be able to get a token of its ServiceAccount, and the "
               "agent's --operator-account must name that account.");
  remedy.inspect.push_back(scene.commands.plugin({"doctor"}));
  return remedy;
}

// The graph of the problem's worker, if it could get a gateway and has none.
const Workload* graph_without_gateway(const Scene& scene, const Problem& problem) {
  const Workload* workload = scene.workload(scene.worker(problem.pod));
  return workload != nullptr && workload->is_graph() && !workload->has_gateway ? workload : nullptr;
}

std::string add_gateway_command(const Scene& scene, const Workload& graph) {
  return scene.commands.kubectl({"annotate", graph.resource(), "--overwrite",
                                 fmt::format("{}=true", kinds::kGatewayAnnotation)});
}

Remedy agent_required(const Scene& scene, const Problem& problem) {
  if (has_agent(scene.worker(problem.pod)))
    return edit_workers(scene, problem, "The agent is too old for this source. Upgrade its image.");
  return edit_workers(
      scene, problem,
      "This source, or a field of it, needs dynamod's agent beside each worker. Most "
      "workers of a graph get one at their next edit or restart, unless they have "
      R"(dynamod.dev/agent: "false". The others need a gateway. `dynamod inject` )"
      "adds one to another workload. Each of these replaces the pods.");
}

Remedy canary_unsupported(const Scene& scene, const Problem& problem) {
  const kube::Pod* pod = scene.worker(problem.pod);
  const Workload* graph = scene.workload(pod);
  if (graph == nullptr || !graph->is_graph() ||
      !pod->metadata.annotation(kinds::kVersionedNamesAnnotation).empty()) {
    return {
        "These workers cannot hold two versions of an adapter. Remove the canary, and release by "
        "changing spec.source.",
        {scene.patch_model(json::object{{"canary", nullptr}})}};
  }
  return {fmt::format(
              R"(A canary on Dynamo needs a gateway, and {}: "true" on the graph. This replaces )"
              "its workers, and the frontend's own clients lose the adapters' plain names.",
              kinds::kVersionedNamesAnnotation),
          {fmt::format("{} {}=true", add_gateway_command(scene, *graph),
                       kinds::kVersionedNamesAnnotation)}};
}

Remedy no_gateway(const Scene& scene, const Problem& problem) {
  if (const Workload* graph = graph_without_gateway(scene, problem)) {
    const bool runs_dynamo =
        engine_command_line(graph->engine()).launcher == engines::Launcher::kDynamo ||
        std::ranges::any_of(scene.workloads, [graph](const Workload& one) {
          return one.name == graph->name && one.type == "frontend";
        });
    if (problem.version == Version::kCanary && runs_dynamo)
      return canary_unsupported(scene, problem);
    return {.advice =
                "Requests must reach a worker that holds the adapter. Give the graph a "
                "gateway, which replaces its workers, and send requests there.",
            .fix = {add_gateway_command(scene, *graph)}};
  }
  const std::string gateways = fmt::format("{}=gateway", kinds::kComponentTypeLabel);
  return {.advice =
              "No gateway follows the workers. Run one (the chart's gateway.enabled) in front "
              "of workers from `dynamod inject --gateway`. If there is one, read its log.",
          .inspect = {scene.commands.kubectl({"logs", "-l", gateways, "--tail=50"})}};
}

Remedy frontend_misconfigured(const Scene& scene, const Problem& problem) {
  for (const Workload& workload : scene.workloads) {
    // The variable would stop such a frontend altogether.
    if (workload.type == "frontend" && StatusMessage{problem.message}.names_graph(workload.name) &&
        engines::read_router_settings(workload.engine()).refuses_lora()) {
      return {.advice =
                  "Give the model the policy All, or the frontend the router mode kv, or "
                  "round-robin or random without session affinity."};
    }
  }
  Remedy remedy = read_log(scene, problem,
                           "Set DYN_LORA_ENABLED=true and DYN_LORA_ALLOCATION_ENABLED=false in the "
                           "frontend. This replaces its pods.");
  for (const Workload& workload : scene.workloads) {
    if (workload.type != "frontend" || !StatusMessage{problem.message}.names_graph(workload.name))
      continue;
    WorkloadPatch patch(workload, "main");
    patch.set_variable("DYN_LORA_ENABLED", "true");
    patch.set_variable("DYN_LORA_ALLOCATION_ENABLED", "false");
    scene.apply(remedy, workload, patch);
    remedy.inspect.clear();
  }
  return remedy;
}

Remedy not_enough_workers(const Scene& scene, const Problem& /*problem*/) {
  const std::int32_t copies = std::max(scene.model.status.replicas, 1);
  return {.advice = "Add workers, or keep only as many copies as there are workers.",
          .fix = {scene.commands.plugin(
              {"set", scene.model.metadata.name, fmt::format("--replicas={}", copies)})}};
}

Remedy capacity_exceeded(const Scene& scene, const Problem& problem) {
  if (cause_of(scene, problem) == lora::Cause::kDiskFull)
    return edit_workers(scene, problem, "Raise the agent's --cache-size, or enlarge its volume.");
  // The operator has refused the model. A worker's own refusal would name its pod.
  if (scene.model.spec.policy() == kinds::PlacementPolicy::kAll && problem.pod.empty() &&
      scene.model.status.total_endpoints == 0) {
    return {
        .advice = "Load it when a request needs it, which restarts no worker.",
        .fix = {scene.commands.plugin({"set", scene.model.metadata.name, "--placement=OnDemand"})}};
  }
  Remedy remedy = edit_workers(
      scene, problem,
      "The workers have no slot for another adapter. Raise their host slots (--max-cpu-loras or "
      "--max-loaded-loras), which replaces their pods, or keep fewer adapters loaded.");
  const Workload* workload = scene.workload(scene.worker(problem.pod));
  if (workload == nullptr) return remedy;
  const engines::CommandLine line = engine_command_line(workload->engine());
  const std::uint32_t slots = engines::stated_slots(line).host;
  if (slots == 0) return remedy;
  WorkloadPatch patch(*workload, text_in(workload->engine(), "name"));
  patch.set_flag(engines::Option::kHostSlots,
                 std::string(engines::SlotRules(line.engine).flags().host),
                 std::to_string(2 * slots));
  remedy.fix.clear();
  scene.apply(remedy, *workload, patch);
  return remedy;
}

// `dynamod serve` writes its graph again at each start, so an edit of the graph would not last.
Remedy restart_serve_for(unsigned rank) {
  return {
      .advice = fmt::format(
          "Stop `dynamod serve`, and start it again with the same command. It keeps its "
          "adapters, and raises the engine's rank limit to {0}. If you chose that limit, in the "
          "command or for an engine of your own, change it to --max-lora-rank {0}.",
          engines::smallest_rank_limit(rank))};
}

Remedy rank_too_high(const Scene& scene, const Problem& problem) {
  const std::optional<unsigned> rank = StatusMessage{problem.message}.adapter_rank();
  const bool is_serve = !scene.commands.logs_command.empty();
  if (is_serve && rank && *rank <= engines::kRankLimits.back()) return restart_serve_for(*rank);
  const Workload* workload = scene.workload(scene.worker(problem.pod));
  if (!rank || workload == nullptr)
    return edit_workers(scene, problem, "Start the workers with a higher --max-lora-rank.");
  if (*rank > engines::kRankLimits.back())
    return change_source(scene, problem, "No engine supports this rank. Train with a smaller r.");
  const std::string limit = std::to_string(engines::smallest_rank_limit(*rank));
  Remedy remedy{.advice = fmt::format("Start the workers with --max-lora-rank {}. This replaces "
                                      "their pods, and takes more of the GPU's memory.",
                                      limit)};
  WorkloadPatch patch(*workload, text_in(workload->engine(), "name"));
  patch.set_flag(engines::Option::kMaxLoraRank, "--max-lora-rank", limit);
  scene.apply(remedy, *workload, patch);
  return remedy;
}

Remedy load_failed(const Scene& scene, const Problem& problem) {
  if (auto advice = gpu_memory_advice(problem.message))
    return edit_workers(scene, problem, *std::move(advice));
  const std::string text = lower(problem.message);
  if (text.contains("out of memory") || text.contains("memoryerror") ||
      text.contains("allocate memory")) {
    const kube::Pod* pod = scene.worker(problem.pod);
    return raise_limit(scene, pod, engine_container(pod), "memory");
  }
  return read_log(scene, problem,
                  "The worker's API answered with an error, and its log has the cause. The load is "
                  "retried every 30 s.");
}

Remedy loads_failing(const Scene& scene, const Problem& problem) {
  const StatusMessage message{problem.message};
  const std::string cause(kinds::is_storage_fault(message.leading_reason())
                              ? message.leading_reason()
                              : message.quoted_source_reason());
  if (!cause.empty()) return remedy_for(scene, {cause, problem.message});
  return read_log(scene, problem, "Follow the message. The workers' logs have the details.");
}

Remedy update_failed(const Scene& scene, const Problem& problem) {
  const std::string cause(StatusMessage{problem.message}.leading_reason());
  if (kinds::find_reason(cause).link == kinds::Link::kSource ||
      cause == kinds::Reason::kRankTooHigh || kinds::is_storage_fault(cause))
    return remedy_for(scene, {cause, problem.message});
  return change_source(scene, problem, "Correct what the message names, or use another version.");
}

Remedy requests_failing(const Scene& scene, const Problem& problem) {
  Remedy remedy = read_log(scene, problem,
                           "The engine's log has the cause. If it is in the adapter's weights, go "
                           "back to an earlier version.");
  remedy.inspect.push_back(
      scene.commands.plugin({"rollout", "history", scene.model.metadata.name}));
  return remedy;
}

Remedy edit_model(const Scene& scene, const Problem& /*problem*/, std::string advice) {
  return {std::move(advice), {scene.commands.kubectl({"edit", scene.resource()})}};
}

// Both the suspension and a canary that cannot work end with the removal of a field.
Remedy remove_field(const Scene& scene, const Problem& problem, std::string advice) {
  const char* field = problem.reason == kinds::Reason::kSuspended ? "suspend" : "canary";
  return {std::move(advice), {scene.patch_model(json::object{{field, nullptr}})}};
}

struct FixedAdvice {
  kinds::Reason reason;
  Remedy (*commands)(const Scene& scene, const Problem& problem, std::string advice);
  const char* advice;
};

constexpr auto kFixedAdvice = std::to_array<FixedAdvice>({
    {kinds::Reason::kInvalidSpec, edit_model, "Correct the fields that the message names."},
    {kinds::Reason::kSuspended, remove_field,
     "The model is suspended, so nothing is loaded or updated. Resume it."},
    {kinds::Reason::kSameSource, remove_field,
     "The canary has the stable version's files. Remove it, or give it other ones."},
    {kinds::Reason::kEngineDenied, edit_workers,
     "Give the agent's container the engine's key that the message names."},
    {kinds::Reason::kSignatureInvalid, change_source,
     "Sign these files with a trusted key, correct the source's `verify`, or use a signed "
     "version. `dynamod check` verifies a signature only if you add --public-key."},
    {kinds::Reason::kInvalidAdapter, change_source,
     "The engine needs a PEFT LoRA for this base model: adapter_config.json and "
     "adapter_model.safetensors. Save one, and release it."},
    {kinds::Reason::kFollowerFailed, read_log,
     "Every pod of the group needs the files. Check the named follower's agent and its cache "
     "volume, and that it and the leader reach each other on the agent's port."},
    {kinds::Reason::kVolumeFailed, read_log,
     "The agent cannot use its cache. Check the volume's permissions, such as the pod's fsGroup, "
     "and the node's disk. If only one pod fails, deleting it may be enough."},
    {kinds::Reason::kNoEffect, change_source,
     "The adapter changes no output, so it is probably untrained. Use another checkpoint."},
});

struct ReasonRemedy {
  kinds::Reason reason;
  Remedy (*remedy)(const Scene& scene, const Problem& problem);
};

constexpr auto kRemedies = std::to_array<ReasonRemedy>({
    {kinds::Reason::kNameConflict, name_conflict},
    {kinds::Reason::kScaledToZero, scaled_to_zero},
    {kinds::Reason::kKept, serve_again},
    {kinds::Reason::kIdle, failed_before_idling},
    {kinds::Reason::kPodNotReady, pod_not_ready},
    {kinds::Reason::kUnreachable, unreachable},
    {kinds::Reason::kTimeout, timeout},
    {kinds::Reason::kLoraDisabled, lora_disabled},
    {kinds::Reason::kAgentDenied, agent_denied},
    {kinds::Reason::kAgentRequired, agent_required},
    {kinds::Reason::kCanaryUnsupported, canary_unsupported},
    {kinds::Reason::kNoGateway, no_gateway},
    {kinds::Reason::kGatewayRequired, no_gateway},
    {kinds::Reason::kFrontendMisconfigured, frontend_misconfigured},
    {kinds::Reason::kNotEnoughWorkers, not_enough_workers},
    {kinds::Reason::kCapacityExceeded, capacity_exceeded},
    {kinds::Reason::kSourceNotFound, source_not_found},
    {kinds::Reason::kSourceDenied, source_denied},
    {kinds::Reason::kSourceUnavailable, source_unavailable},
    {kinds::Reason::kSourceChanged, source_changed},
    {kinds::Reason::kSourceGone, source_gone},
    {kinds::Reason::kDigestMismatch, digest_mismatch},
    {kinds::Reason::kRankTooHigh, rank_too_high},
    {kinds::Reason::kLoadFailed, load_failed},
    {kinds::Reason::kSomeLoadsFailing, loads_failing},
    {kinds::Reason::kLoadsFailing, loads_failing},
    {kinds::Reason::kRequestsFailing, requests_failing},
    {kinds::Reason::kUpdateFailed, update_failed},
});

}  // namespace

lora::Cause cause_of(const Scene& scene, const Problem& problem) {
  const kinds::DynamoModelStatus& status = scene.model.status;
  std::string_view word = problem.pod.empty() ? status.source_cause.view() : "";
  const auto find_among = [&](const auto& workers) {
    for (const auto& worker : workers) {
      if (worker.pod_name == problem.pod && worker.reason == problem.reason) word = worker.cause;
    }
  };
  find_among(status.endpoints);
  if (status.weights) find_among(status.weights->workers);
  return word.empty() ? StatusMessage{problem.message}.cause() : lora::parse_cause(word);
}

Remedy remedy_for(const Scene& scene, const Problem& problem) {
  std::optional<Remedy> for_weights = weights_remedy(scene, problem);
  if (for_weights && (scene.is_managed || scene.model.status.weights))
    return *std::move(for_weights);
  const auto is_for_problem = [&](const auto& row) { return problem.reason == row.reason; };
  const auto* fixed = std::ranges::find_if(kFixedAdvice, is_for_problem);
  if (fixed != kFixedAdvice.end()) return fixed->commands(scene, problem, fixed->advice);
  const auto* found = std::ranges::find_if(kRemedies, is_for_problem);
  if (found != kRemedies.end()) return found->remedy(scene, problem);
  if (kinds::find_reason(problem.reason).outlook == kinds::Outlook::kProgress) {
    return read_log(scene, problem,
                    "Nothing has finished for more than 5 minutes. The worker's log shows whether "
                    "it waits for the source, the engine or requests in flight.");
  }
  if (for_weights) return *std::move(for_weights);
  return {.advice =
              "The status names no cause that this version knows. Read the model's events, "
              "and check that the CRD is current.",
          .inspect = {scene.commands.kubectl({"describe", scene.resource()}),
                      scene.commands.plugin({"doctor"})}};
}

}  // namespace dynamod::diagnosis
