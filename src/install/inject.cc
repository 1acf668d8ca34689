// Finds the workloads of a file, and reports what became of each.
#include "install/inject.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/document/manifest_text.h"
#include "base/document/yaml.h"
#include "controllers/graph/injection/cache_volume.h"
#include "controllers/graph/render/agent_sidecar.h"
#include "controllers/graph/render/pod_parts.h"
#include "install/inject_weights.h"
#include "install/inject_workload.h"
#include "install/injection_record.h"
#include "install/workload_choice.h"
#include "install/workload_layout.h"
#include "kinds/worker/container_reading.h"
#include "protocol/lora/base_model.h"
#include "protocol/lora/worker_text.h"

namespace dynamod::install {

namespace {

namespace graph = controllers::graph;

constexpr std::size_t kReasonsInErrorMax = 10;

struct Workload {
  json::object* object = nullptr;
  std::size_t container = 0;  // the index of the engine's
  std::string engine = {};    // --engine, of this run or an earlier one
  std::size_t follower_container = 0;
};

// The two vectors run in parallel.
struct Workloads {
  std::vector<Workload> places;
  std::vector<Candidate> candidates;
  std::map<std::string, json::object*> services;  // The key is NAMESPACE/NAME.
};

struct EngineContainer {
  std::size_t index = 0;
  EngineFacts facts = {};
  bool has_rival = false;  // another container is as likely the engine
};

EngineContainer find_engine_container(const json::array& containers, const InjectOptions& options) {
  EngineContainer best;
  for (std::size_t i = 0; i < containers.size(); ++i) {
    const json::object& container = graph::fields_of(containers[i]);
    if (container.empty() || graph::is_agent_container(container)) continue;
    if (!options.container.empty() && text_in(container, "name") != options.container) continue;
    EngineFacts facts = read_engine_facts(container, options.engine);
    if (facts.evidence > best.facts.evidence) {
      best = {.index = i, .facts = std::move(facts)};
    } else if (facts.evidence == best.facts.evidence) {
      best.has_rival = true;
    }
  }
  return best;
}

// Returns the containers, including the agent if it is a native sidecar.
json::array all_containers(const json::object& workload) {
  json::array containers = array_at(pod_template_of(workload), "spec.containers");
  for (const json::value& container : array_at(pod_template_of(workload), "spec.initContainers")) {
    if (graph::is_agent_container(graph::fields_of(container))) containers.push_back(container);
  }
  return containers;
}

// What an earlier run was told with --engine and --container, as the pod shows it.
InjectOptions with_earlier_engine(InjectOptions options, const json::array& containers) {
  for (const json::value& value : containers) {
    const json::object& container = graph::fields_of(value);
    if (graph::is_agent_container(container)) {
      const engines::EngineTraits* engine = kinds::driven_engine(container);
      if (options.engine.empty() && engine != nullptr && engine->is_standalone)
        options.engine = engine->name;
    } else if (options.container.empty() &&
               graph::named(array_in(container, "volumeMounts"), graph::kCacheVolume) != nullptr) {
      options.container = text_in(container, "name");
    }
  }
  return options;
}

// A follower may only join Ray, so that nothing but its name or its image shows the engine.
std::optional<std::size_t> find_follower_container(const json::object& workload,
                                                   const json::object& leader) {
  const json::array& containers =
      array_at(pod_template_of(workload, PodRole::kFollower), "spec.containers");
  std::map<int, std::vector<std::size_t>> by_score;
  for (std::size_t i = 0; i < containers.size(); ++i) {
    const json::object& container = graph::fields_of(containers[i]);
    if (container.empty() || graph::is_agent_container(container)) continue;
    int score = 0;
    for (const bool sign : {text_in(container, "name") == text_in(leader, "name"),
                            read_engine_facts(container, "").evidence == Evidence::kEngine,
                            text_in(container, "image") == text_in(leader, "image")})
      score = 2 * score + (sign ? 1 : 0);
    by_score[score].push_back(i);
  }
  if (by_score.empty() || by_score.rbegin()->second.size() > 1) return std::nullopt;
  return by_score.rbegin()->second.front();
}

std::string service_key(const json::object& object, std::string_view name) {
  return fmt::format("{}/{}", text_at(object, "metadata.namespace"), name);
}

// A group's pods are not ready until they have found each other by name.
void publish_unready_pods(const Workloads& found, const json::object& workload,
                          WorkloadReport& report) {
  if (report.group_service.empty()) return;
  const std::string name = lora::worker_text(report.group_service);
  const auto service = found.services.find(service_key(workload, report.group_service));
  if (service == found.services.end()) {
    report.warnings.push_back(fmt::format(
        "its pods must find each other before they are ready: set publishNotReadyAddresses: true "
        "on the headless Service {}",
        name));
  } else if (!true_in(object_in(*service->second, "spec"), "publishNotReadyAddresses")) {
    make_object(*service->second, "spec")["publishNotReadyAddresses"] = true;
    report.note += fmt::format("; the Service {} gets publishNotReadyAddresses", name);
  }
}

// Searches an object of any kind, wherever it has its pod templates.
bool contains_engine(const json::value& value) {
  if (const json::array* elements = value.if_array())
    return std::ranges::any_of(*elements, contains_engine);
  const json::object& fields = graph::fields_of(value);
  if (find_engine_container(array_in(fields, "containers"), {}).facts.evidence == Evidence::kEngine)
    return true;
  return std::ranges::any_of(fields,
                             [](const auto& member) { return contains_engine(member.value()); });
}

std::string obstacle_of(const json::object& workload, const EngineContainer& engine,
                        const InjectOptions& options) {
  const json::object& container =
      graph::fields_of(array_at(pod_template_of(workload), "spec.containers")[engine.index]);
  if (graph::runs_dynamo(container) && !options.for_gateway && !is_behind_gateway(workload) &&
      chosen_weights(workload, options).empty()) {
    return "it runs Dynamo's own worker, which loads adapters without an agent; behind a gateway "
           "it needs one: add --gateway";
  }
  return engine.facts.startup_conflict;
}

// `kind` applies to an object without one: the API server leaves it out in the items of a list.
Result<> collect(json::value& document, std::string kind, const InjectOptions& options,
                 Workloads& found) {
  if (!document.is_object()) return {};
  json::object& object = document.get_object();
  if (!text_in(object, "kind").empty()) kind = text_in(object, "kind");
  if (kind.ends_with("List") && !array_in(object, "items").empty()) {
    kind.resize(kind.size() - std::string_view("List").size());
    for (json::value& item : make_array(object, "items"))
      CHECK_OK(collect(item, kind, options, found));
    return {};
  }
  Candidate candidate{.name = std::string(text_at(object, "metadata.name"))};
  candidate.title = lora::worker_text(kind + " " + candidate.name);
  EngineContainer engine;
  std::string stated_engine = options.engine;
  std::optional<std::size_t> follower = 0;
  if (kind == "Service") found.services[service_key(object, candidate.name)] = &object;
  if (kind == "Deployment" || kind == "StatefulSet" || kind == "LeaderWorkerSet") {
    const json::array& containers = array_at(pod_template_of(object), "spec.containers");
    engine = find_engine_container(containers, options);
    if (engine.facts.evidence <= Evidence::kOtherProgram || engine.has_rival) {
      const InjectOptions earlier = with_earlier_engine(options, all_containers(object));
      if (!earlier.engine.empty()) engine = find_engine_container(containers, earlier);
      stated_engine = earlier.engine;
    }
    if (engine.facts.evidence == Evidence::kNone) return {};
    candidate.model_source =
        model_source(object, graph::fields_of(containers[engine.index]), engine.facts.model);
    const auto record = read_record(object);
    if (!record) return std::unexpected(Error(record.error()).within(candidate.title));
    if (*record) candidate.labelled_model = (*record)->model;
    candidate.label = text_in(object_at(pod_template_of(object), "metadata.annotations"),
                              lora::kBaseModelAnnotation);
    candidate.engine = engine.facts;
    candidate.has_several_engines = engine.has_rival;
    candidate.obstacle = obstacle_of(object, engine, options);
    if (has_two_templates(object))
      follower = find_follower_container(object, graph::fields_of(containers[engine.index]));
    if (!follower) {
      candidate.obstacle =
          "its workerTemplate does not show which container is the engine: give it the name that "
          "it has in leaderTemplate";
    }
  } else {
    if (!contains_engine(document)) return {};
    candidate.obstacle = "only Deployments, StatefulSets and LeaderWorkerSets get the agent";
  }
  found.places.push_back({&object, engine.index, std::move(stated_engine), follower.value_or(0)});
  found.candidates.push_back(std::move(candidate));
  return {};
}

Result<> apply_choice(const Workloads& found, std::size_t index, const Choice& choice,
                      InjectOptions options, Injected& injected) {
  const Workload& workload = found.places[index];
  const Candidate& candidate = found.candidates[index];
  options.engine = workload.engine;
  const std::string prefix = candidate.title + ": ";
  if (!choice.warning.empty()) injected.warnings.push_back(prefix + choice.warning);
  if (choice.base_model.empty()) {
    injected.skipped.push_back(prefix + choice.reason);
    return {};
  }
  if (candidate.has_several_engines) {
    return fail(Error::Kind::kInvalid,
                prefix + "more than one container may be the engine: name it with --container");
  }
  const InjectionTarget target{workload.container, choice.base_model, candidate.engine.model,
                               workload.follower_container};
  auto report = inject_workload(*workload.object, target, options);
  if (!report) return std::unexpected(std::move(report).error().within(candidate.title));
  publish_unready_pods(found, *workload.object, *report);
  injected.notes.push_back(prefix + report->note);
  for (const std::string& warning : report->warnings) injected.warnings.push_back(prefix + warning);
  if (!candidate.engine.warning.empty())
    injected.warnings.push_back(prefix + candidate.engine.warning);
  if (!report->operator_account.empty())
    injected.operator_accounts.insert(report->operator_account);
  injected.is_for_gateway = injected.is_for_gateway || report->is_for_gateway;
  injected.has_weights = injected.has_weights || report->has_weights;
  return {};
}

std::string why_nothing_changed(std::vector<std::string> skipped, const InjectOptions& options) {
  if (!skipped.empty()) {
    skipped.resize(std::min(skipped.size(), kReasonsInErrorMax));
    return fmt::format("no workload gets the agent. {}", fmt::join(skipped, ". "));
  }
  return fmt::format(
      "no Deployment or StatefulSet runs vLLM or SGLang{}, and no LeaderWorkerSet. If neither the "
      "command nor the image names the engine, add --engine vllm or sglang",
      options.container.empty() ? "" : " in a container named " + options.container);
}

}  // namespace

Result<Injected> inject_agent(std::string_view manifest, const InjectOptions& options) {
  TRY(ManifestDocuments file, decode_manifest_text(manifest));
  Workloads found;
  for (json::value& document : file.documents) CHECK_OK(collect(document, "", options, found));
  TRY(const std::vector<Choice> choices, choose_workloads(found.candidates, options));
  Injected injected{.warnings = std::move(file.warnings)};
  for (std::size_t i = 0; i < choices.size(); ++i)
    CHECK_OK(apply_choice(found, i, choices[i], options, injected));
  if (injected.notes.empty())
    return fail(Error::Kind::kInvalid, why_nothing_changed(std::move(injected.skipped), options));
  for (const json::value& document : file.documents)
    injected.yaml += "---\n" + encode_yaml(document);
  return injected;
}

}  // namespace dynamod::install
