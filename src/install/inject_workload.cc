// Presents a workload's pod template to the graph renderer as a component, so that both ways of
// injection produce the same pod.
#include "install/inject_workload.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "controllers/graph/injection/agent_auth.h"
#include "controllers/graph/injection/cache_volume.h"
#include "controllers/graph/injection/dynamo_port.h"
#include "controllers/graph/injection/planned_stop.h"
#include "controllers/graph/injection/port_takeover.h"
#include "controllers/graph/injection/trace_variables.h"
#include "controllers/graph/multinode/group_pod.h"
#include "controllers/graph/multinode/parallelism.h"
#include "controllers/graph/names.h"
#include "controllers/graph/render/agent_sidecar.h"
#include "controllers/graph/render/env.h"
#include "controllers/graph/render/pod_parts.h"
#include "controllers/graph/weights/weights_choice.h"
#include "controllers/graph/weights/weights_engine.h"
#include "controllers/graph/weights/weights_pod.h"
#include "install/engine_evidence.h"
#include "install/inject_weights.h"
#include "install/injection_record.h"
#include "install/version.h"
#include "install/workload_layout.h"
#include "kinds/graph/pod_template.h"
#include "kinds/group_pod.h"
#include "kinds/stop_periods.h"
#include "kinds/worker/client_port.h"
#include "protocol/engines/command_edit.h"
#include "protocol/engines/engine_traits.h"
#include "protocol/lora/worker_text.h"

namespace dynamod::install {

namespace {

namespace graph = controllers::graph;
using graph::find_agent;

std::string_view name_of(const json::value& container) {
  return text_in(graph::fields_of(container), "name");
}

// The agent before this run; empty if there was none.
struct EarlierAgent {
  json::object container = {};
  SettingHashes added = {};  // An earlier injection added these.
  json::object own = {};

  // Empty unless injection has set it.
  [[nodiscard]] std::optional<std::string> added_variable(std::string_view name) const {
    if (graph::has_env(array_in(own, "env"), name)) return std::nullopt;
    return graph::literal_env(array_in(container, "env"), name);
  }
};

// One pod template of a workload.
struct PodTarget {
  PodRole role = PodRole::kLeader;
  std::size_t container = 0;
  Layout layout = Layout::kSinglePods;
  bool calls_engine = true;  // false for a follower that only joins Ray

  [[nodiscard]] bool shares_engine() const {
    return layout == Layout::kLeaderGroups || layout == Layout::kStatefulGroup;
  }

  [[nodiscard]] graph::GroupMember member() const {
    if (!shares_engine()) return graph::GroupMember::kEndpoint;
    return role == PodRole::kLeader ? graph::GroupMember::kLeader : graph::GroupMember::kFollower;
  }

  [[nodiscard]] const json::object& engine_in(const json::object& workload) const {
    return graph::fields_of(
        array_at(pod_template_of(workload, role), "spec.containers")[container]);
  }
};

EarlierAgent earlier_agent(json::object& workload, const PodTarget& pod,
                           const std::optional<InjectionRecord>& record) {
  const json::object* agent =
      find_agent(make_object(make_pod_template(workload, pod.role), "spec"));
  if (agent == nullptr) return {};
  EarlierAgent earlier{*agent,
                       record ? record->added : infer_added(*agent, pod.engine_in(workload))};
  // Without their own hashes, the followers had the leader's template.
  if (record && pod.role == PodRole::kFollower && !record->added_to_followers.empty())
    earlier.added = record->added_to_followers;
  earlier.own = without_settings(*agent, earlier.added);
  return earlier;
}

bool has_weights_label(const json::object& pod_template) {
  return text_in(object_at(pod_template, "metadata.labels"), weights::kPodLabel) == "true";
}

bool has_client_port(const json::object& workload) {
  return object_at(pod_template_of(workload), "metadata.annotations")
      .contains(kinds::kClientPortAnnotation);
}

// A flag that is left out undoes nothing, so that a second run cannot open an agent by accident.
InjectOptions with_earlier_settings(InjectOptions options, const json::object& workload,
                                    const EarlierAgent& earlier) {
  const auto operator_account = earlier.added_variable(kOperatorAccountVariable);
  const auto gateway_accounts = earlier.added_variable(kGatewayAccountVariable);
  options.for_gateway = options.for_gateway || is_behind_gateway(workload);
  if (!options.operator_account)
    options.operator_account = operator_account.value_or(std::string(kDefaultOperatorAccount));
  if (options.gateway_accounts.empty())
    options.gateway_accounts = {gateway_accounts.value_or(std::string(kDefaultGatewayAccount))};
  if (options.image.empty()) options.image = text_in(earlier.container, "image");
  if (options.image.empty()) options.image = cli::default_image();
  return options;
}

Result<> check_ports_are_free(const json::object& spec, bool has_moved_engine) {
  json::array containers = array_in(spec, "containers");
  for (const json::value& container : array_in(spec, "initContainers")) {
    if (text_in(graph::fields_of(container), "restartPolicy") == "Always")
      containers.push_back(container);
  }
  for (const json::value& container : containers) {
    if (graph::is_agent_container(graph::fields_of(container))) continue;
    for (const json::value& port : array_in(graph::fields_of(container), "ports")) {
      const json::object& fields = graph::fields_of(port);
      if (has_moved_engine && integer_in(fields, "containerPort") == graph::kMovedEnginePort) {
        return fail(Error::Kind::kInvalid,
                    fmt::format("container {} has port {}, to which the engine moves: give it "
                                "another, or annotate the pod with dynamod.dev/engine-loopback: "
                                "\"false\"",
                                lora::worker_text(name_of(container)), graph::kMovedEnginePort));
      }
      if (integer_in(fields, "containerPort") != engines::kSystemPort &&
          text_in(fields, "name") != "system")
        continue;
      return fail(Error::Kind::kInvalid,
                  fmt::format("container {} has port {} or a port named system, which the agent "
                              "needs: give it another",
                              lora::worker_text(name_of(container)), engines::kSystemPort));
    }
  }
  return {};
}

void label_base_model(json::object& pod_template, const std::string& base_model) {
  json::object& metadata = make_object(pod_template, "metadata");
  make_object(metadata, "annotations")[kinds::kBaseModelAnnotation] = base_model;
  make_object(metadata, "labels")[kinds::kBaseModelHashLabel] = lora::base_model_hash(base_model);
}

// The annotations of a pod that the graph renderer reads or changes for its engine.
void copy_engine_annotations(const json::object& from, json::object& to) {
  for (const std::string_view name :
       {graph::kEngineLoopback, graph::kScrapePort, graph::kScrapePath, weights::kAnnotation,
        weights::kSizeAnnotation, kinds::kClientPortAnnotation}) {
    if (const json::value* value = value_in(object_at(from, "metadata.annotations"), name))
      make_object(make_object(to, "metadata"), "annotations")[name] = *value;
  }
}

Result<> require_tokens(json::object& spec, const InjectOptions& options,
                        std::vector<std::string>& warnings) {
  const graph::AgentCallers callers{options.operator_account.value_or(""),
                                    fmt::format("{}", fmt::join(options.gateway_accounts, ","))};
  TRY(const std::vector<std::string> kept, graph::require_tokens(spec, callers));
  for (const std::string& name : kept)
    warnings.push_back(fmt::format("the agent keeps its own {}: remove it to change it", name));
  return {};
}

// It is rendered again, with the agent's image and resources, if the volume still needs it.
void remove_init_container(json::object& spec, std::string_view name) {
  if (graph::named(array_in(spec, "initContainers"), name) == nullptr) return;
  json::array& containers = make_array(spec, "initContainers");
  containers.erase(std::ranges::find(containers, name, name_of));
  if (containers.empty()) spec.erase("initContainers");
}

// The renderer writes arguments only for an agent that has none, so the user's are merged first.
Result<> add_or_update_agent(json::object& spec, const kinds::ComponentDeploymentSpec& component,
                             const std::string& image, const EarlierAgent& earlier) {
  remove_init_container(spec, graph::kCacheInitContainer);
  remove_init_container(spec, graph::kWeightsInitContainer);
  if (json::object* agent = find_agent(spec)) {
    *agent = earlier.own;
    if (array_in(earlier.own, "args").size() < array_in(earlier.container, "args").size()) {
      json::object empty_pod;
      CHECK_OK(graph::add_agent(empty_pod, component, image));
      (*agent)["args"] = merge_arguments(array_in(earlier.container, "args"), earlier.added,
                                         array_in(*find_agent(empty_pod), "args"));
    }
  }
  return graph::add_agent(spec, component, image);
}

std::string additions_note(std::vector<graph::Addition> additions, bool is_shell_edited) {
  // That event also describes the launch flags, which only a graph's groups get.
  std::erase_if(additions,
                [](const auto& one) { return one.reason == graph::kShellCommandEdited; });
  std::string note = additions.empty() ? "" : additions.back().message;
  if (const std::size_t start = note.find("the container"); start != std::string::npos)
    note.erase(0, start);
  if (is_shell_edited)
    note += fmt::format("{}flags are inserted into its shell's text", note.empty() ? "" : "; ");
  return note;
}

// add_or_update_agent() for a pod with managed weights.
Result<> add_weights_agent(json::object& spec, const kinds::ComponentDeploymentSpec& component,
                           const std::string& image, const EarlierAgent& earlier,
                           std::vector<std::string>& warnings) {
  CHECK_OK(graph::add_weights_volumes(spec, component));
  CHECK_OK(add_or_update_agent(spec, component, image, earlier));
  graph::connect_weights(spec, component.name, component);
  // The last run may have added that name, or the user may want it.
  const auto model = earlier.added_variable(weights::kEngineModelVariable);
  const engines::CommandLine line = engines::read_command_line(
      kinds::main_container(component.pod_template), engines::EngineKind::kVllm);
  const engines::OptionValue* served = line.options.find(engines::Option::kServedName);
  if (model && served != nullptr && served->word.is(*model) &&
      graph::engine_model_of(component, component.backend_framework).name != *model)
    warnings.emplace_back("its --served-model-name is still that of its last model: change it too");
  return {};
}

// Last, because the indexes of the engines' containers may change.
void finish_weights(json::object& workload, std::vector<std::string>& warnings) {
  for (const PodRole role : {PodRole::kLeader, PodRole::kFollower}) {
    if (role == PodRole::kLeader || has_two_templates(workload))
      graph::start_agent_first(make_object(make_pod_template(workload, role), "spec"), "");
  }
  std::ranges::move(protect_weights_rollout(workload), std::back_inserter(warnings));
}

struct InjectedPod {
  std::string
      note;  // what the graph renderer reports about its additions; "" if it made them before
  graph::AgentRole role;
};

Result<InjectedPod> inject_pod(json::object& pod_template, const PodTarget& pod,
                               const InjectOptions& options, const EarlierAgent& earlier,
                               std::vector<std::string>& warnings) {
  const std::size_t engine_index = pod.container;
  json::object& spec = make_object(pod_template, "spec");
  json::array& containers = make_array(spec, "containers");
  json::object engine = containers[engine_index].get_object();
  const std::string name(text_in(engine, "name"));
  engine["name"] = kinds::kMainContainer;

  kinds::ComponentDeploymentSpec component;
  component.backend_framework = options.engine;
  component.model_ref = kinds::ModelRef{.name = options.base_model};
  component.name = name;
  component.type = kinds::kWorker;
  if (pod.shares_engine() || pod.layout == Layout::kServingGroups) component.multinode.emplace();
  graph::set_annotation(component.pod_template, graph::kAgent, "inject");
  if (options.for_gateway)
    graph::set_annotation(component.pod_template, kinds::kGatewayAnnotation, "true");
  copy_engine_annotations(pod_template, component.pod_template.get_object());
  json::object& view = graph::make_template_spec(component.pod_template);
  view["containers"] = json::array{std::move(engine)};
  if (!earlier.own.empty()) make_array(view, "containers").push_back(earlier.own);
  view["volumes"] = array_in(spec, "volumes");
  std::vector<graph::Addition> additions;
  if (pod.calls_engine) {
    graph::move_engine_behind_agent(component);
    additions = graph::complete_worker(component, options.engine);
    warnings = graph::worker_warnings(component, options.engine);
  } else {
    graph::share_cache(component.pod_template);
  }
  const bool is_shell_edited = engines::shell_text(containers[engine_index].get_object()) !=
                               engines::shell_text(kinds::main_container(component.pod_template));

  containers[engine_index] = kinds::main_container(component.pod_template);
  containers[engine_index].get_object()["name"] = name;
  spec["volumes"] = array_in(kinds::template_spec(component.pod_template), "volumes");
  json::object& injected = make_array(spec, "containers")[engine_index].get_object();
  const bool is_moved = graph::client_port(component).has_value();
  if (pod.calls_engine && (options.for_gateway || is_moved))
    graph::complete_engine_probes(injected, component);
  if (options.for_gateway) graph::prepare_for_gateway(spec, injected, graph::agent_role(component));
  if (graph::agent_role(component) == graph::AgentRole::kDynamoLoader)
    graph::move_system_port(make_array(spec, "containers")[engine_index].get_object());
  CHECK_OK(check_ports_are_free(spec, is_moved));
  const bool has_weights = graph::has_managed_weights(component);
  CHECK_OK(has_weights ? add_weights_agent(spec, component, options.image, earlier, warnings)
                       : add_or_update_agent(spec, component, options.image, earlier));
  if (std::ranges::count(texts_in(*find_agent(spec), "args"),
                         fmt::format("--engine-port={}", engines::kSystemPort)) != 0) {
    return fail(Error::Kind::kInvalid,
                fmt::format("the engine has --port {}, which the agent needs: give it another",
                            engines::kSystemPort));
  }
  if (pod.member() != graph::GroupMember::kFollower || has_weights) {
    CHECK_OK(require_tokens(spec, options, warnings));
    CHECK_OK(graph::add_trace_variables(
        spec, array_in(kinds::main_container(component.pod_template), "env"),
        text_in(object_at(pod_template, "metadata.annotations"), graph::kTracesEndpoint)));
  }
  if (!is_moved) graph::erase_metadata(pod_template, "annotations", kinds::kClientPortAnnotation);
  copy_engine_annotations(component.pod_template.get_object(), pod_template);
  label_base_model(pod_template, options.base_model);
  if (options.for_gateway)
    make_object(make_object(pod_template, "metadata"), "annotations")
        .insert_or_assign(kinds::kGatewayAnnotation, "true");
  return InjectedPod{additions_note(std::move(additions), is_shell_edited),
                     graph::agent_role(component)};
}

std::string update_note(const json::object& earlier, const json::object& agent) {
  std::vector<std::string> changed = changed_settings(earlier, agent);
  if (changed.empty()) return "updated for its agent";
  return lora::worker_text(fmt::format("updated the agent's {}", fmt::join(changed, ", ")));
}

Result<> join_group(json::object& workload, const PodTarget& pod,
                    std::vector<std::string>& warnings) {
  json::object& pod_template = make_pod_template(workload, pod.role);
  const json::object& spec = object_in(workload, "spec");
  if (pod.layout == Layout::kStatefulGroup) {
    CHECK_OK(graph::check_group_size(integer_in(spec, "replicas"), "replicas"));
    graph::prepare_stateful_group_pod(pod_template, {.name = text_at(workload, "metadata.name"),
                                                     .service = text_in(spec, "serviceName"),
                                                     .size = integer_in(spec, "replicas")});
  } else if (pod.layout == Layout::kLeaderGroups || pod.layout == Layout::kServingGroups) {
    const std::int64_t size = integer_in(object_in(spec, "leaderWorkerTemplate"), "size");
    if (pod.shares_engine()) CHECK_OK(graph::check_group_size(size, "size"));
    graph::prepare_group_pod(pod_template, pod.member());
  } else if (!graph::has_env(array_in(*find_agent(make_object(pod_template, "spec")), "env"),
                             graph::kGroupSizeVariable)) {
    graph::erase_metadata(pod_template, "annotations", kinds::kGroupLeaderAnnotation);
    if (pod.layout == Layout::kPartOfGroup &&
        !graph::may_be_shared_volume(object_in(pod_template, "spec"), graph::kCacheVolume)) {
      warnings.push_back(fmt::format(
          "its engine spans nodes, and every node reads an adapter's files: run all ranks in a "
          "LeaderWorkerSet, or in one StatefulSet with a replica for each node, a serviceName and "
          "no ordinals.start, so that agents copy them; or mount one ReadWriteMany volume named {} "
          "at the same path on all nodes",
          graph::kCacheVolume));
    }
  }
  // The engine waits for its followers, and they would wait for the agent to be ready.
  if ((pod.shares_engine() || pod.layout == Layout::kServingGroups) &&
      starts_leader_first(workload))
    find_agent(make_object(pod_template, "spec"))->stable_erase("readinessProbe");
  return {};
}

// Returns nothing if an earlier injection has settled how the pod stops, because any change would
// restart it. `before` is the pod's template before this run.
std::optional<graph::GraceChoice> grace_choice(const json::object& workload, const PodTarget& pod,
                                               const json::object& before,
                                               const EarlierAgent& earlier) {
  const json::object& annotations = object_at(before, "metadata.annotations");
  const bool gains_gateway =
      text_in(annotations, kinds::kGatewayAnnotation) != "true" && is_behind_gateway(workload);
  if (!earlier.container.empty() && !gains_gateway &&
      !annotations.contains(kinds::kShutdownSecondsAnnotation))
    return std::nullopt;
  if (value_in(object_in(before, "spec"), "terminationGracePeriodSeconds") != nullptr &&
      !graph::has_long_period(before))
    return graph::GraceChoice::kWritten;
  return has_update_gap(workload, pod.layout) ? graph::GraceChoice::kShort
                                              : graph::GraceChoice::kLong;
}

struct PodReport {
  std::string note = {};  // "" if nothing has changed
  std::vector<std::string> warnings = {};
  SettingHashes added = {};
};

Result<PodReport> inject_template(json::object& workload, const PodTarget& pod,
                                  const InjectOptions& settings, const EarlierAgent& earlier) {
  json::object& pod_template = make_pod_template(workload, pod.role);
  const json::value before = pod_template;
  PodReport report;
  TRY(InjectedPod injected, inject_pod(pod_template, pod, settings, earlier, report.warnings));
  report.note = std::move(injected.note);
  CHECK_OK(join_group(workload, pod, report.warnings));
  const std::string engine(text_in(pod.engine_in(workload), "name"));
  if (const auto grace = grace_choice(workload, pod, before.get_object(), earlier))
    graph::plan_worker_stop(pod_template, {engine, injected.role, *grace});
  graph::share_drain_hook(make_object(pod_template, "spec"), engine);

  json::object& agent = *find_agent(make_object(pod_template, "spec"));
  restore_order(agent, earlier.container);
  if (text_in(agent, "image") != settings.image)
    report.warnings.emplace_back("the agent keeps its own image: remove it to change it");
  if (equal_json(before, pod_template)) {
    report.note.clear();
  } else if (report.note.empty()) {
    report.note = update_note(earlier.container, agent);
  }
  // An object such as `resources` stays the user's if injection has only added to it.
  json::object generated = agent;
  for (const auto& [field, value] : earlier.own) {
    if (value.is_object() && !value.get_object().empty()) generated.erase(field);
  }
  std::ranges::set_difference(setting_hashes(generated), setting_hashes(earlier.own),
                              std::inserter(report.added, report.added.end()));
  return report;
}

// Call this after the leader's template has been injected.
Result<PodReport> inject_followers(json::object& workload, const json::object& leader,
                                   PodTarget pod, InjectOptions settings,
                                   const EarlierAgent& earlier) {
  const auto engine = graph::engine_of(leader, settings.engine);
  if (engine) settings.engine = engines::traits_of(*engine).name;
  pod.calls_engine =
      read_engine_facts(pod.engine_in(workload), settings.engine).evidence == Evidence::kEngine;
  auto report = inject_template(workload, pod, settings, earlier);
  if (!report) return std::unexpected(std::move(report).error().within("workerTemplate"));
  if (!pod.shares_engine()) return report;
  const json::object& follower = pod.engine_in(workload);
  if (!pod.calls_engine) {
    if (!graph::command_mentions(follower, "ray"))
      report->warnings.emplace_back(
          "if its command starts the engine, give it the leader's LoRA flags");
  } else if (const auto flags = differing_lora_flags(leader, follower); !flags.empty()) {
    report->warnings.push_back(
        fmt::format("all ranks need the same {}: write the leader's", fmt::join(flags, " and ")));
  }
  return report;
}

}  // namespace

bool is_behind_gateway(const json::object& workload) {
  return text_in(object_at(pod_template_of(workload), "metadata.annotations"),
                 kinds::kGatewayAnnotation) == "true";
}

Result<WorkloadReport> inject_workload(json::object& workload, const InjectionTarget& target,
                                       const InjectOptions& options) {
  TRY(const std::optional<InjectionRecord> old_record, read_record(workload));
  PodTarget follower{PodRole::kFollower,
                     has_two_templates(workload) ? target.follower_container : target.container};
  follower.layout = layout_of(workload, follower.engine_in(workload));
  const PodTarget leader{PodRole::kLeader, target.container, follower.layout};
  // Only leaders get the base model's label.
  if (leader.layout == Layout::kLeaderGroups && !has_two_templates(workload))
    add_leader_template(workload);

  const bool had_weights = has_weights_label(pod_template_of(workload));
  apply_weights_choice(workload, options);
  const EarlierAgent earlier = earlier_agent(workload, leader, old_record);
  InjectOptions settings = with_earlier_settings(options, workload, earlier);
  settings.base_model = target.base_model;
  const bool had_client_port = has_client_port(workload);
  TRY(PodReport first, inject_template(workload, leader, settings, earlier));
  if (!earlier.added.empty() && !had_client_port && has_client_port(workload)) {
    if (options.image.empty() && !earlier.own.contains("image") &&
        settings.image != cli::default_image()) {
      return fail(Error::Kind::kInvalid,
                  "its agent now takes over the engine's port, which an older agent cannot do: "
                  "name this release's image with --image");
    }
    first.note += "; the agent now serves the engine's clients";
  }
  WorkloadReport report{
      .note = first.note, .warnings = first.warnings, .is_for_gateway = settings.for_gateway};
  InjectionRecord record{.model = target.model, .added = first.added};
  if (has_two_templates(workload)) {
    TRY(PodReport second, inject_followers(workload, leader.engine_in(workload), follower, settings,
                                           earlier_agent(workload, follower, old_record)));
    record.added_to_followers = std::move(second.added);
    if (report.note.empty() && !second.note.empty()) report.note = "updated its workerTemplate";
    for (const std::string& warning : second.warnings) {
      if (std::ranges::count(first.warnings, warning) == 0)
        report.warnings.push_back("workerTemplate: " + warning);
    }
  }
  write_record(workload, record);
  report.has_weights = has_weights_label(pod_template_of(workload));
  if (report.has_weights) finish_weights(workload, report.warnings);
  if (had_weights && !report.has_weights) report.note = "its engine gets its own weights again";

  const json::array& env =
      array_in(*find_agent(make_object(make_pod_template(workload, leader.role), "spec")), "env");
  if (graph::literal_env(env, "DYNAMOD_AGENT_AUTH") == "true")
    report.operator_account = graph::literal_env(env, kOperatorAccountVariable).value_or("");
  if (leader.layout == Layout::kStatefulGroup)
    report.group_service = text_at(workload, "spec.serviceName");
  if (report.note.empty()) {
    report.note = "already has the agent";
  } else if (leader.shares_engine()) {
    report.note += "; the followers' agents copy adapters from their leader";
  }
  if (options.base_model.empty())
    report.note =
        fmt::format("base model {}; {}", lora::worker_text(target.base_model), report.note);
  return report;
}

}  // namespace dynamod::install
