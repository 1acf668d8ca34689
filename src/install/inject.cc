// Finds the workloads of a file, and reports what became of each.
#include "install/inject.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/document/manifest_text.h"
#include "base/document/yaml.h"
#include "controllers/graph/injection/cache_volume.h"
#include "controllers/graph/render/agent_sidecar.h"
#include "controllers/graph/render/pod_parts.h"
#include "install/inject_workload.h"
#include "install/injection_record.h"
#include "install/workload_choice.h"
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
};

// The two vectors run in parallel.
struct Workloads {
  std::vector<Workload> places;
  std::vector<Candidate> candidates;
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

// What an earlier run was told with --engine and --container, as the pod shows it.
InjectOptions with_earlier_engine(InjectOptions options, const json::array& containers) {
  for (const json::value& value : containers) {
    const json::object& container = graph::fields_of(value);
    if (graph::is_agent_container(container)) {
      const std::vector<std::string> words = graph::words_of(container);
      for (const std::string_view engine : {"vllm", "sglang"}) {
        if (options.engine.empty() &&
            std::ranges::count(words, fmt::format("--engine={}", engine)) != 0)
          options.engine = engine;
      }
    } else if (options.container.empty() &&
               graph::named(array_in(container, "volumeMounts"), graph::kCacheVolume) != nullptr) {
      options.container = text_in(container, "name");
    }
  }
  return options;
}

// In an object of any kind, wherever it has its pod templates.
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
      graph::fields_of(array_at(workload, "spec.template.spec.containers")[engine.index]);
  if (graph::runs_dynamo(container) && !options.for_gateway && !is_behind_gateway(workload)) {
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
  if (kind == "Deployment" || kind == "StatefulSet") {
    const json::array& containers = array_at(object, "spec.template.spec.containers");
    engine = find_engine_container(containers, options);
    if (engine.facts.evidence <= Evidence::kOtherProgram || engine.has_rival) {
      const InjectOptions earlier = with_earlier_engine(options, containers);
      if (!earlier.engine.empty()) engine = find_engine_container(containers, earlier);
      stated_engine = earlier.engine;
    }
    if (engine.facts.evidence == Evidence::kNone) return {};
    candidate.model_source =
        model_source(object, graph::fields_of(containers[engine.index]), engine.facts.model);
    const auto record = read_record(object);
    if (!record) return std::unexpected(Error(record.error()).within(candidate.title));
    if (*record) candidate.labelled_model = (*record)->model;
    candidate.label = text_in(object_at(object, "spec.template.metadata.annotations"),
                              lora::kBaseModelAnnotation);
    candidate.engine = engine.facts;
    candidate.has_several_engines = engine.has_rival;
    candidate.obstacle = obstacle_of(object, engine, options);
  } else {
    if (!contains_engine(document)) return {};
    candidate.obstacle = "only Deployments and StatefulSets get the agent";
  }
  found.places.push_back({&object, engine.index, std::move(stated_engine)});
  found.candidates.push_back(std::move(candidate));
  return {};
}

Result<> apply_choice(const Workload& workload, const Candidate& candidate, const Choice& choice,
                      InjectOptions options, Injected& injected) {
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
  const InjectionTarget target{workload.container, choice.base_model, candidate.engine.model};
  auto report = inject_workload(*workload.object, target, options);
  if (!report) return std::unexpected(std::move(report).error().within(candidate.title));
  injected.notes.push_back(prefix + report->note);
  for (const std::string& warning : report->warnings) injected.warnings.push_back(prefix + warning);
  if (!report->operator_account.empty())
    injected.operator_accounts.insert(report->operator_account);
  injected.is_for_gateway = injected.is_for_gateway || report->is_for_gateway;
  return {};
}

std::string why_nothing_changed(std::vector<std::string> skipped, const InjectOptions& options) {
  if (!skipped.empty()) {
    skipped.resize(std::min(skipped.size(), kReasonsInErrorMax));
    return fmt::format("no workload gets the agent. {}", fmt::join(skipped, ". "));
  }
  return fmt::format(
      "no Deployment or StatefulSet runs vLLM or SGLang{}. If neither the command nor the image "
      "names the engine, add --engine vllm or sglang",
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
    CHECK_OK(apply_choice(found.places[i], found.candidates[i], choices[i], options, injected));
  if (injected.notes.empty())
    return fail(Error::Kind::kInvalid, why_nothing_changed(std::move(injected.skipped), options));
  for (const json::value& document : file.documents)
    injected.yaml += "---\n" + encode_yaml(document);
  return injected;
}

}  // namespace dynamod::install
