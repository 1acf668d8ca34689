// Each link is a function of the scene. It returns nothing if it does not apply to the model, or if
// the facts neither confirm nor refute it.
#include "ui/diagnosis/why/chain.h"

#include <algorithm>
#include <array>
#include <span>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "kinds/model/folder_model.h"
#include "kinds/model/proposal.h"
#include "kinds/model/reasons.h"
#include "protocol/lora/plain_message.h"
#include "protocol/lora/source_uri.h"
#include "ui/diagnosis/redactor.h"
#include "ui/diagnosis/why/base_model.h"
#include "ui/diagnosis/why/graph_update.h"
#include "ui/diagnosis/why/idle_workers.h"
#include "ui/diagnosis/why/pods.h"
#include "ui/diagnosis/why/remedies.h"
#include "ui/diagnosis/why/status_message.h"
#include "ui/diagnosis/why/version.h"
#include "ui/diagnosis/why/weights.h"
#include "ui/model_routes.h"

namespace dynamod::diagnosis {

namespace {

using kinds::Link;
using Step = std::optional<Finding>;

bool is_lora(const Scene& scene) {
  return scene.model.spec.model_type == kinds::ModelType::kLora;
}

Finding as_finding(const Scene& scene, std::string check, const Problem& problem) {
  const std::string where = problem.pod.empty() ? "" : " on " + problem.pod;
  return {std::move(check), Verdict::kBroken, problem.reason,
          problem.reason + where +
              (problem.message.empty() ? "" : ": " + lora::plain_message(problem.message)),
          remedy_for(scene, problem)};
}

// Whether it usually ends without help.
bool is_transient(const kinds::ReasonTraits& reason) {
  return reason.outlook == kinds::Outlook::kProgress || reason.link == Link::kPods;
}

// A transient problem is broken only after kPatience without progress, which a download reports as
// its speed.
void allow_time(const Scene& scene, WallTime last_progress, std::string_view condition,
                Finding& finding) {
  const Duration age = scene.facts.now - last_progress;
  if (age >= kPatience && !StatusMessage{finding.message}.reports_download_speed()) {
    finding.message += fmt::format(" (no progress for {})", age_text(age));
    return;
  }
  finding.verdict = Verdict::kWaiting;
  finding.remedy = {.advice =
                        "This is in progress. Wait, and ask again if nothing changes for 5 "
                        "minutes.",
                    .inspect = {scene.commands.kubectl(
                        {"wait", scene.resource(), fmt::format("--for=condition={}", condition),
                         "--timeout=5m"})}};
}

WallTime last_progress(const Scene& scene) {
  const kube::Condition* ready = scene.assessment.ready;
  WallTime last = ready == nullptr ? WallTime() : ready->last_transition_time;
  for (const kinds::ModelEndpoint& endpoint : scene.model.status.endpoints)
    last = std::max(last, endpoint.since.value_or(last));
  return last;
}

// The endpoints first, because they name a pod.
std::vector<Problem> problems_of(const Scene& scene) {
  std::vector<Problem> problems;
  for (const kinds::ModelEndpoint& endpoint : scene.model.status.endpoints) {
    if (!endpoint.ready && !endpoint.lora_fallback_covered)
      problems.push_back({endpoint.reason.str(), endpoint.message.str(), endpoint.pod_name.str()});
  }
  if (const kube::Condition* ready = scene.assessment.ready;
      ready != nullptr && !scene.assessment.is_ready())
    problems.push_back({ready->reason, ready->message});
  if (const kube::Condition* degraded = scene.condition(kinds::kDegradedCondition))
    problems.push_back({degraded->reason, degraded->message});
  return problems;
}

// The link's first lasting problem, or else its first transient one.
Step reported_problem(const Scene& scene, Link link, std::string check) {
  const std::vector<Problem> problems = problems_of(scene);
  const Problem* first = nullptr;
  bool may_pass = true;
  for (const Problem& problem : problems) {
    const kinds::ReasonTraits& known = kinds::find_reason(problem.reason);
    if (known.link != link || (first != nullptr && (is_transient(known) || !may_pass))) continue;
    first = &problem;
    may_pass = is_transient(known);
  }
  // A ready model has all the copies that it needs; others in its status are being moved.
  if (first == nullptr || (may_pass && scene.assessment.is_ready())) return std::nullopt;
  Finding finding = as_finding(scene, std::move(check), *first);
  const auto alike = std::ranges::count_if(problems, [&](const Problem& problem) {
    return problem.reason == first->reason && !problem.pod.empty();
  });
  if (alike > 1) finding.message += fmt::format(" (and on {} more)", alike - 1);
  if (may_pass) allow_time(scene, last_progress(scene), kinds::kReadyCondition, finding);
  if (scene.assessment.is_ready() && first->reason != kinds::Reason::kUpdateFailed)
    finding.verdict = Verdict::kWarning;
  return finding;
}

// Whether a worker has got further than `link`.
bool has_passed(const Scene& scene, Link link) {
  // Loads for requests fail for many causes, among them the source.
  if (link == Link::kSource && scene.condition(kinds::kDegradedCondition) != nullptr) return false;
  return scene.assessment.is_ready() || scene.model.status.ready_endpoints > 0 ||
         std::ranges::any_of(problems_of(scene), [&](const Problem& problem) {
           const kinds::ReasonTraits& known = kinds::find_reason(problem.reason);
           return known.link > link && (link != Link::kSource || !is_transient(known));
         });
}

Step model_link(const Scene& scene) {
  const kinds::DynamoModelSpec& spec = scene.model.spec;
  return passed("model",
                fmt::format("{}, type {}{}", spec.model_name, kube::enum_text(spec.model_type),
                            kinds::is_folder_model(scene.model.metadata)
                                ? ", created by a gateway for --adapters-from"
                                : ""));
}

Step operator_link(const Scene& scene) {
  const ModelFacts& facts = scene.facts;
  Finding finding = check_operator(facts.installation, facts.ns, facts.now, scene.commands);
  if (finding.verdict == Verdict::kBroken) {
    // An operator outside the cluster may leave no trace but the status.
    if (facts.installation.form == InstallForm::kNotFound && is_observed(scene.model)) {
      finding.verdict = Verdict::kWarning;
      finding.message += ", so the status may be outdated";
    }
    return finding;
  }
  const Remedy remedy{.advice = "Check the operator's permissions and its log.",
                      .inspect = {scene.commands.plugin({"doctor"}),
                                  operator_log_command(facts.installation, scene.commands)}};
  const kube::Condition* ready = scene.condition(kinds::kEndpointsReadyCondition);
  if (ready != nullptr && ready->reason == kinds::Reason::kEndpointDiscoveryFailed)
    return Finding{"operator", Verdict::kBroken, ready->reason, ready->message, remedy};
  const std::int64_t generation = scene.model.metadata.generation;
  if (is_observed(scene.model))
    return passed("operator", fmt::format("has seen generation {}", generation));
  if (scene.model.metadata.deleting()) return std::nullopt;
  return Finding{"operator", Verdict::kBroken, "NotObserved",
                 fmt::format("has written no status for generation {}", generation), remedy};
}

Step deletion_link(const Scene& scene) {
  const kube::ObjectMeta& metadata = scene.model.metadata;
  if (!metadata.deleting()) return std::nullopt;
  if (Step in_use = check_weights_in_use(scene)) return in_use;
  const Duration age = scene.facts.now - *metadata.deletion_timestamp;
  const auto ours = std::ranges::find(metadata.finalizers, kinds::kFinalizer);
  const bool is_ours = ours != metadata.finalizers.end();
  std::vector<std::string> pods;
  for (const kinds::ModelEndpoint& endpoint : scene.model.status.endpoints)
    pods.push_back(endpoint.pod_name.str());
  Finding finding{"deletion",
                  Verdict::kWaiting,
                  word_of(kinds::Reason::kDeleting),
                  fmt::format("began {} ago, and waits for the finalizer {}", age_text(age),
                              short_list(metadata.finalizers)),
                  {.advice = "The object goes when its adapter is unloaded, or after 5 minutes.",
                   .inspect = {scene.commands.kubectl(
                       {"wait", scene.resource(), "--for=delete", "--timeout=6m"})}}};
  if (is_ours && !pods.empty()) finding.message += "; still loaded on " + short_list(pods);
  if (metadata.finalizers.empty() || (is_ours && age < kinds::kDeletionOverdue)) return finding;
  const auto index = is_ours ? ours - metadata.finalizers.begin() : 0;
  const std::string path = fmt::format("/metadata/finalizers/{}", index);
  json::array patch;
  patch.emplace_back(json::object{{"op", "test"},
                                  {"path", path},
                                  {"value", metadata.finalizers[static_cast<std::size_t>(index)]}});
  patch.emplace_back(json::object{{"op", "remove"}, {"path", path}});
  finding.verdict = Verdict::kBroken;
  finding.reason = "DeletionStuck";
  finding.remedy = {.advice = is_ours ? "If you remove the finalizer, the adapter may stay loaded."
                                      : "Another controller must finish its cleanup. Remove its "
                                        "finalizer only if that controller is gone.",
                    .fix = {scene.commands.kubectl(
                        {"patch", scene.resource(), "--type=json", "-p", encode_json(patch)})}};
  return finding;
}

Step checkpoint_link(const Scene& scene) {
  const kinds::Assessment& found = scene.assessment;
  const auto& source = scene.model.spec.source;
  if (found.reason != kinds::Reason::kCheckpointRefused || !source) return std::nullopt;
  return Finding{
      "checkpoint",
      found.serves ? Verdict::kWarning : Verdict::kBroken,
      std::string(found.reason),
      fmt::format("refused{}: {}", found.serves ? ", so the previous weights serve" : "",
                  found.message),
      {.advice = "Save the adapter again. Without --watch, also restart `dynamod serve`.",
       .inspect = {"dynamod check " + ui::shell_quote(lora::redact_uri(source->uri))}}};
}

Step spec_link(const Scene& scene) {
  if (kinds::is_parked(scene.model.metadata))
    return as_finding(scene, "spec", {word_of(kinds::Reason::kKept), "it is not served"});
  if (const kube::Condition* stalled = scene.condition(kinds::kStalledCondition))
    return as_finding(scene, "spec", {stalled->reason, stalled->message});
  if (Step problem = reported_problem(scene, Link::kSpec, "spec")) return problem;
  if (!scene.model.spec.suspend) return passed("spec", "valid, and its name is not taken");
  Finding finding = as_finding(
      scene, "spec", {word_of(kinds::Reason::kSuspended), "what is loaded keeps serving"});
  finding.verdict = Verdict::kWarning;
  return finding;
}

Step base_model_link(const Scene& scene) {
  if (scene.facts.base.idle_state == kinds::IdleState::kAwake) return check_base_model(scene);
  return passed("base model", scene.model.spec.base_model_name);
}

// The pod of an engine that has hung or died looks like one that starts.
Step examine_pod_and_engine(const Scene& scene, const kube::Pod& pod) {
  Step finding = examine_pod(scene, pod);
  if (!finding || finding->reason != kinds::Reason::kPodNotReady) return finding;
  std::vector<view::Attention> items = scene.facts.attention;
  std::erase_if(items,
                [&pod](const view::Attention& item) { return item.name != pod.metadata.name; });
  Step sick = from_attention("", items, view::kSickWorker);
  if (!sick) return finding;
  sick->verdict = Verdict::kBroken;
  return sick;
}

Step worst_pod(const Scene& scene, const std::vector<kube::Pod>& pods, std::string check) {
  Step worst;
  for (const kube::Pod& pod : pods) {
    Step finding = examine_pod_and_engine(scene, pod);
    if (finding && (!worst || finding->verdict > worst->verdict)) worst = std::move(finding);
    if (worst && worst->verdict == Verdict::kBroken) break;
  }
  if (worst) worst->check = std::move(check);
  return worst;
}

Step idle_link(const Scene& scene) {
  return check_idle_base(scene.facts.base, worst_pod(scene, scene.workers, "pods"), scene.commands);
}

Step pods_link(const Scene& scene) {
  if (scene.facts.base.is_idle_or_waking()) return std::nullopt;
  if (scene.workers.empty()) return reported_problem(scene, Link::kPods, "pods");
  const auto ready = std::ranges::count_if(scene.workers, kube::containers_ready);
  const std::string count = fmt::format("{} of {} ready", ready, scene.workers.size());
  Step finding = worst_pod(scene, scene.workers, "pods");
  if (!finding) finding = reported_problem(scene, Link::kPods, "pods");
  if (!finding) return passed("pods", count);
  finding->message = count + "; " + finding->message;
  // A pod without an address, or one that is to hold no copy, does not keep the model from serving.
  const bool is_needed = std::ranges::any_of(problems_of(scene), [](const Problem& problem) {
    return problem.reason == kinds::Reason::kPodNotReady ||
           problem.reason == kinds::Reason::kNotEnoughWorkers;
  });
  if (ready > 0 && !is_needed && (scene.assessment.is_ready() || finding->reason != "OutOfMemory"))
    finding->verdict = Verdict::kWarning;
  return finding;
}

Step sickness_link(const Scene& scene) {
  return from_attention("workers", scene.facts.attention, view::kSickWorker);
}

Step worker_api_link(const Scene& scene) {
  if (Step problem = reported_problem(scene, Link::kWorkerApi, "worker API")) return problem;
  if (!is_lora(scene) || !has_passed(scene, Link::kWorkerApi) ||
      scene.facts.base.is_idle_or_waking())
    return std::nullopt;
  return passed("worker API", "answers the operator");
}

// The gateway of the workers' graph, and those that belong to no graph.
Step gateway_link(const Scene& scene) {
  std::vector<kube::Pod> gateways;
  for (const json::object& document : scene.facts.gateways.items) {
    auto pod = typed<kube::Pod>(document);
    const std::string_view graph = pod.metadata.label(kinds::kGraphDeploymentLabel);
    const auto is_in_graph = [&](const kube::Pod& worker) {
      return worker.metadata.label(kinds::kGraphDeploymentLabel) == graph;
    };
    const bool wakes_workers = !graph.empty() && graph == scene.facts.base.idle_graph;
    if (!kube::terminating(pod) &&
        (wakes_workers || std::ranges::any_of(scene.workers, is_in_graph)))
      gateways.push_back(std::move(pod));
  }
  const auto ready = std::ranges::count_if(gateways, kube::containers_ready);
  std::vector<view::Attention> items = scene.facts.attention;
  std::erase_if(items, [&gateways](const view::Attention& item) {
    return std::ranges::none_of(
        gateways, [&](const kube::Pod& pod) { return pod.metadata.name == item.name; });
  });
  if (Step sick = from_attention("gateway", items, view::kSickGateway)) return sick;
  if (ready > 0) return passed("gateway", fmt::format("{} of {} ready", ready, gateways.size()));
  if (!gateways.empty()) return worst_pod(scene, gateways, "gateway");
  const Workload* graph = scene.workload(scene.worker(""));
  // The view knows from the agents whether another graph's gateway serves these workers.
  const bool has_others = std::ranges::any_of(scene.facts.gateways.items, [](const auto& one) {
    return !kube::terminating(typed<kube::Pod>(one));
  });
  if (graph == nullptr || !graph->has_gateway || scene.facts.gateways.error || has_others)
    return from_attention("gateway", scene.facts.attention, view::kMissingGateway);
  return Finding{"gateway",
                 Verdict::kBroken,
                 "GatewayNotRunning",
                 fmt::format("the gateway of graph {} has no pod", graph->name),
                 {.advice = "Check the graph's condition GatewayReady, and its annotation "
                            "dynamod.dev/gateway-replicas.",
                  .inspect = {scene.commands.kubectl({"describe", graph->resource()})}}};
}

Step placement_link(const Scene& scene) {
  if (Step problem = reported_problem(scene, Link::kPlacement, "placement")) return problem;
  const kinds::PlacementPolicy policy = scene.model.spec.policy();
  if (policy == kinds::PlacementPolicy::kAll || !has_passed(scene, Link::kPlacement))
    return std::nullopt;
  return passed("placement", fmt::format("{}; kept copies: {}", kube::enum_text(policy),
                                         scene.model.spec.placement->kept_copies()));
}

Step source_link(const Scene& scene) {
  if (Step problem = reported_problem(scene, Link::kSource, "source")) return problem;
  if (const kube::Condition* condition = scene.condition(kinds::kFetchFailedCondition)) {
    Finding finding = as_finding(scene, "source", {condition->reason, condition->message});
    finding.verdict = Verdict::kWarning;
    return finding;
  }
  const auto& source = scene.model.spec.source;
  if (!is_lora(scene) || !source || !has_passed(scene, Link::kSource)) return std::nullopt;
  return passed("source", lora::redact_uri(source->uri));
}

Step adapter_link(const Scene& scene) {
  const kinds::DynamoModelStatus& status = scene.model.status;
  std::string count =
      fmt::format("loaded on {} of {} workers", status.ready_endpoints, status.total_endpoints);
  if (status.outdated_endpoints > 0)
    count += fmt::format(", and its previous version on {}", status.outdated_endpoints);
  if (status.served_by_spares) count += ", and spare copies answer meanwhile";
  if (Step problem = reported_problem(scene, Link::kAdapter, "adapter")) {
    problem->message = count + "; " + problem->message;
    return problem;
  }
  if (!is_lora(scene) || !scene.assessment.is_ready()) return std::nullopt;
  if (status.total_endpoints == 0) count = "loaded when a request needs it";
  if (scene.facts.base.is_idle_or_waking()) count = "loaded again after the workers have woken";
  if (status.adapter && status.adapter->rank > 0)
    count = fmt::format("rank {}, {}", status.adapter->rank, count);
  return passed("adapter", count);
}

Step rollout_link(const Scene& scene) {
  const std::int32_t outdated = scene.model.status.outdated_endpoints;
  if (outdated == 0) return std::nullopt;
  return Finding{
      "rollout",
      Verdict::kWaiting,
      "RollingOut",
      fmt::format("{} worker(s) still serve the previous source", outdated),
      {.advice = "The workers are updated a few at a time.",
       .inspect = {scene.commands.plugin({"rollout", "status", scene.model.metadata.name})}}};
}

Step canary_link(const Scene& scene) {
  const kube::Condition* ready = scene.condition(kinds::kCanaryReadyCondition);
  if (!scene.model.spec.canary) return std::nullopt;
  if (ready == nullptr) {
    return Finding{"canary",
                   Verdict::kBroken,
                   "CanaryIgnored",
                   "the status does not mention it",
                   {.advice = "The operator is older than this program. Upgrade it.",
                    .inspect = {scene.commands.plugin({"doctor"})}}};
  }
  if (ready->status == kube::ConditionStatus::kTrue) {
    const auto status = scene.model.status.canary.value_or(kinds::CanaryStatus());
    return passed("canary", fmt::format("takes {} % of the requests", status.weight));
  }
  // The earlier links have found the workers' problem, if it lasts.
  const std::string reason = ready->reason == kinds::Reason::kNoReadyEndpoints
                                 ? word_of(kinds::Reason::kWaiting)
                                 : ready->reason;
  Finding finding = as_finding(scene, "canary", {reason, ready->message, "", Version::kCanary});
  if (is_transient(kinds::find_reason(reason)))
    allow_time(scene, ready->last_transition_time, kinds::kCanaryReadyCondition, finding);
  return finding;
}

Step frontend_link(const Scene& scene) {
  return check_frontends(scene.facts.attention, scene.facts.unasked_frontend);
}

Step base_weights_link(const Scene& scene) {
  return from_attention("base weights", scene.facts.attention, view::kBaseWeightsChanged);
}

Step graph_link(const Scene& scene) {
  if (Step paused = from_attention("graph", scene.facts.attention, view::kUpdatePaused))
    return paused;
  return from_attention("graph", scene.facts.attention, view::kGraphTrouble);
}

// It is a warning, because it lasts for half a minute after the cause has gone.
Step requests_link(const Scene& scene) {
  std::vector<view::Attention> items = scene.facts.attention;
  std::erase_if(items, [](const view::Attention& item) {
    return item.subject != view::Attention::Subject::kModel;
  });
  Step finding = from_attention("requests", items, view::kRequestTrouble);
  if (!finding) return finding;
  finding->verdict = Verdict::kWarning;
  finding->remedy.inspect = {scene.commands.plugin({"top"})};
  return finding;
}

// Other pods of its base model may start from other weights, so only its own count.
Step weights_pods_link(const Scene& scene) {
  if (scene.workers.empty()) return std::nullopt;
  const auto ready = std::ranges::count_if(scene.workers, kube::containers_ready);
  const std::string count = fmt::format("{} of {} ready", ready, scene.workers.size());
  Step finding = worst_pod(scene, scene.workers, "pods");
  if (!finding) return passed("pods", count);
  // The link before has reported the downloads.
  if (finding->verdict == Verdict::kWaiting && finding->reason != kinds::Reason::kPodNotReady &&
      scene.model.status.weights && !scene.model.status.weights->workers.empty())
    return std::nullopt;
  finding->message = count + "; " + finding->message;
  return finding;
}

using LinkCheck = Step (*)(const Scene& scene);

constexpr LinkCheck kChain[] = {model_link,
                                operator_link,
                                deletion_link,
                                checkpoint_link,
                                spec_link,
                                check_paused_update,
                                check_unnamed_weights,
                                base_model_link,
                                base_weights_link,
                                idle_link,
                                pods_link,
                                sickness_link,
                                worker_api_link,
                                gateway_link,
                                placement_link,
                                source_link,
                                adapter_link,
                                check_content,
                                check_answers,
                                rollout_link,
                                canary_link,
                                graph_link,
                                frontend_link,
                                requests_link};
// This chain checks a base model that pods start from.
constexpr LinkCheck kWeightsChain[] = {
    model_link,    operator_link,      deletion_link, spec_link,          check_paused_update,
    check_pin,     check_chosen_files, check_weights, check_weights_disk, base_weights_link,
    idle_link,     weights_pods_link,  sickness_link, gateway_link,       graph_link,
    frontend_link, requests_link};

void follow_chain(const Scene& scene, Report& report) {
  // Pods that the user may not read are not known to be down.
  const bool all_down =
      !scene.facts.workers.error && std::ranges::none_of(scene.workers, kube::containers_ready);
  using Chain = std::span<const LinkCheck>;
  for (const LinkCheck link : scene.is_managed ? Chain(kWeightsChain) : Chain(kChain)) {
    Step finding = link(scene);
    if (!finding) continue;
    // Without a running pod or a gateway, the later links only repeat that.
    const bool blocks = finding->verdict == Verdict::kWaiting &&
                        (finding->check == "deletion" || finding->check == "gateway" ||
                         (all_down && finding->check != "weights"));
    report.findings.push_back(*std::move(finding));
    if (blocks || report.verdict() == Verdict::kBroken) return;
  }
  if (scene.assessment.is_ready() || report.verdict() == Verdict::kWaiting) return;
  // An older CRD prunes the endpoints' reasons, and a newer operator may have others.
  const kube::Condition* ready = scene.assessment.ready;
  if (ready == nullptr) return;
  // Its own pods have passed, so the one that is not ready starts from other weights.
  if (scene.is_managed && ready->reason == kinds::Reason::kNotReady) return;
  Finding finding = as_finding(scene, "status", {ready->reason, ready->message});
  // The pods are ready, and the operator has not seen that yet.
  if (ready->reason == kinds::Reason::kNoEndpoints) {
    WallTime newest = ready->last_transition_time;
    for (const kube::Pod& pod : scene.workers)
      newest = std::max(newest, pod.metadata.creation_timestamp.value_or(newest));
    allow_time(scene, newest, kinds::kReadyCondition, finding);
  }
  report.findings.push_back(std::move(finding));
}

// Clients can call a base model that has workers, although no DynamoModel declares it.
Finding base_without_object(const ModelFacts& facts, const ui::ShellCommands& commands) {
  const auto workers = workers_of(facts.name, facts.workers.items);
  if (Step paused = check_paused_base(facts, workers, commands)) return *std::move(paused);
  const auto ready = std::ranges::count_if(workers, kube::containers_ready);
  Step finding = passed("base model", fmt::format("{} of {} workers ready", ready, workers.size()));
  const auto worst = std::ranges::find_if(facts.attention, [](const view::Attention& item) {
    return item.subject != view::Attention::Subject::kModel;
  });
  if (worst != facts.attention.end())
    finding = from_attention("base model", {*worst}, worst->reason);
  if (ready == 0) finding->verdict = Verdict::kBroken;
  return *std::move(finding);
}

Finding missing_model(const ModelFacts& facts, const ui::ShellCommands& commands) {
  if (Step named = missing_weights(facts, commands)) return *std::move(named);
  if (Step idle = check_idle_base(facts.base, std::nullopt, commands)) return *std::move(idle);
  if (!workers_of(facts.name, facts.workers.items).empty())
    return base_without_object(facts, commands);
  Finding finding{"model", Verdict::kBroken, "ModelNotFound", facts.model.error().message};
  const auto has_folder = [&facts](const json::object& gateway) {
    return ui::has_folder_for(typed<kube::Pod>(gateway), facts.name);
  };
  if (std::ranges::any_of(facts.gateways.items, has_folder)) {
    finding.remedy = {.advice =
                          "A gateway creates the model of an adapter in its --adapters-from folder "
                          "on the first request. If it cannot, that request's error says why.",
                      .fix = {commands.plugin({"ask", facts.name, "Hello"})}};
  }
  if (facts.namesakes.empty()) return finding;
  finding.reason = "WrongNamespace";
  finding.message = fmt::format("{} is in namespace {}, not in {}", facts.name,
                                short_list(facts.namesakes), facts.ns);
  finding.remedy = {.advice = "Ask in that namespace.",
                    .inspect = {commands.in(facts.namesakes.front()).plugin({"why", facts.name})}};
  return finding;
}

Step unread_facts(const ModelFacts& facts) {
  std::vector<std::string> names;
  const Error* first = nullptr;
  const auto add = [&](const char* name, const std::optional<Error>& error) {
    if (!error) return;
    names.emplace_back(name);
    if (first == nullptr || first->kind == Error::Kind::kForbidden) first = &*error;
  };
  add("the operator", facts.installation.unread);
  add("pods", facts.workers.error);
  add("workloads", facts.workloads.error);
  add("other namespaces", facts.workers_elsewhere.error);
  add("events", facts.events.error);
  std::optional<Error> probe;
  if (!facts.probes.empty() && !facts.probes.begin()->second)
    probe = facts.probes.begin()->second.error();
  add("the worker's port", probe);
  if (first == nullptr) return std::nullopt;
  return Finding{"access", Verdict::kUnknown, "NotChecked",
                 fmt::format("could not check {}: {}", fmt::join(names, ", "),
                             first->kind == Error::Kind::kForbidden ? "you lack the permission"
                                                                    : first->message)};
}

// Messages quote workers' logs and events, which may quote credentials.
void redact_messages(const ModelFacts& facts, Report& report) {
  Redactor redactor(Suspects::kCredentials);
  if (facts.model) redactor.learn(kube::to_json(facts.model->spec));
  for (const Listing* pods : {&facts.workers, &facts.gateways, &facts.weights_pods}) {
    for (const json::object& pod : pods->items) redactor.learn(object_in(pod, "spec"));
  }
  for (Finding& finding : report.findings) {
    finding.message = redactor.text(finding.message);
    if (finding.check == "frontend" || finding.check == "graph" || !facts.model)
      finding.remedy.advice = redactor.text(finding.remedy.advice);
  }
}

void replace_kubectl(const std::string& logs_command, Remedy& remedy) {
  const bool loses_fix = std::ranges::any_of(remedy.fix, ui::runs_kubectl);
  if (loses_fix) remedy.fix = remedy.needs = {};
  std::erase_if(remedy.alternatives,
                [](const Alternative& other) { return ui::runs_kubectl(other.command); });
  if (std::erase_if(remedy.inspect, ui::runs_kubectl) > 0 || loses_fix)
    remedy.inspect.push_back(logs_command);
}

}  // namespace

Report diagnose_model(const ModelFacts& facts, const ui::ShellCommands& commands) {
  Report report{.subject = fmt::format("DynamoModel {}/{}", facts.ns,
                                       facts.model ? facts.model->metadata.name : facts.name)};
  if (facts.model) {
    follow_chain(Scene(facts, commands), report);
  } else if (const auto graph = asked_graph(facts)) {
    report = {fmt::format("DynamoGraphDeployment {}/{}", facts.ns, graph->metadata.name),
              check_graph(*graph, facts, commands)};
  } else {
    report.findings.push_back(missing_model(facts, commands));
  }
  if (Step unread = unread_facts(facts)) report.findings.push_back(*std::move(unread));
  redact_messages(facts, report);
  if (commands.logs_command.empty()) return report;
  for (Finding& finding : report.findings) replace_kubectl(commands.logs_command, finding.remedy);
  return report;
}

}  // namespace dynamod::diagnosis
