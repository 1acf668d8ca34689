// The operator derives a graph's agent from its engine. An agent that a template has is changed
// here, as a second `dynamod inject` would change it.
#include "install/slot_change.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/document/json.h"
#include "base/document/json_fields.h"
#include "base/result.h"
#include "controllers/graph/names.h"
#include "controllers/graph/render/agent_sidecar.h"
#include "controllers/graph/workload/workload.h"
#include "install/injection_record.h"
#include "install/workload_layout.h"
#include "kinds/worker/container_reading.h"
#include "protocol/engines/command_line.h"
#include "protocol/engines/engine_options.h"
#include "protocol/engines/engine_slots.h"
#include "protocol/engines/engine_traits.h"
#include "protocol/engines/slot_edit.h"
#include "protocol/placement/slots.h"

namespace dynamod::install {

namespace {

namespace graph = controllers::graph;

struct EngineContainer {
  json::object* container;
  engines::EngineKind kind;
};

// An image of an engine may also run a helper, so a container with LoRA flags takes precedence.
std::optional<EngineContainer> find_engine(json::object& pod_spec, std::string_view framework) {
  std::optional<EngineContainer> found;
  for (json::value& value : make_array(pod_spec, "containers")) {
    json::object* container = value.if_object();
    if (container == nullptr || graph::is_agent_container(*container)) continue;
    const std::optional<engines::EngineKind> kind = graph::engine_of(*container, framework);
    const engines::Options options = kinds::read_engine_line(*container, framework).options;
    if (kind && options.has(engines::Option::kEnableLora)) return EngineContainer{container, *kind};
    if (kind && !found) found = EngineContainer{container, *kind};
  }
  return found;
}

// The engine that the agent was told about stands in for a graph's backendFramework.
std::string_view framework_of_agent(const json::object* agent) {
  const engines::EngineTraits* engine = agent == nullptr ? nullptr : kinds::driven_engine(*agent);
  return engine == nullptr ? "" : engine->name;
}

// Returns whether the agent has the flag.
bool replace_agent_flag(json::object& agent, const std::string& flag, const std::string& value) {
  bool has_flag = false;
  for (const char* field : {"command", "args"}) {
    if (array_in(agent, field).empty()) continue;
    json::array& words = make_array(agent, field);
    for (std::size_t i = 0; i < words.size(); ++i) {
      const json::string* word = words[i].if_string();
      if (word != nullptr && word->starts_with(flag + "=")) {
        words[i] = fmt::format("{}={}", flag, value);
        has_flag = true;
      } else if (word != nullptr && *word == flag && i + 1 < words.size()) {
        words[i + 1] = value;
        has_flag = true;
      }
    }
  }
  return has_flag;
}

void set_agent_count(json::object& agent, const std::string& flag, std::string_view variable,
                     std::uint32_t count) {
  const std::string value = std::to_string(count);
  if (count == 0 || replace_agent_flag(agent, flag, value)) return;
  json::array& env = make_array(agent, "env");
  const json::object entry{{"name", variable}, {"value", value}};
  auto* known = std::ranges::find_if(
      env, [variable](const json::value& each) { return string_at(each, "name") == variable; });
  if (known == env.end()) {
    env.push_back(entry);
  } else {
    *known = entry;
  }
}

// `injected` are the agent's settings that came from `dynamod inject`. New values take the place of
// such settings in it, and those that replace the user's stay the user's.
void tell_agent(json::object& agent, placement::Slots slots, SettingHashes& injected) {
  const SettingHashes before = setting_hashes(agent);
  set_agent_count(agent, "--host-slots", "DYNAMOD_HOST_SLOTS", slots.host);
  set_agent_count(agent, "--batch-slots", "DYNAMOD_BATCH_SLOTS", slots.batch);
  const SettingHashes after = setting_hashes(agent);
  const auto is_kept_or_injected = [&](const std::string& hash) {
    return after.contains(hash) || injected.contains(hash);
  };
  if (!std::ranges::all_of(before, is_kept_or_injected)) return;
  std::erase_if(injected, [&](const std::string& hash) {
    return before.contains(hash) && !after.contains(hash);
  });
  for (const std::string& hash : after) {
    if (!before.contains(hash)) injected.insert(hash);
  }
}

// The operator tells a graph's agent the slots, unless the user has.
bool states_slots(const json::object& agent) {
  const std::string text = encode_json(agent);
  return std::ranges::any_of(
      std::vector{"--host-slots", "--batch-slots", "DYNAMOD_HOST_SLOTS", "DYNAMOD_BATCH_SLOTS"},
      [&text](const char* name) { return text.contains(name); });
}

// Without `injected`, the template is a graph's.
Result<> change_template(json::object& pod_template, std::string_view framework,
                         placement::Slots slots, SettingHashes* injected) {
  json::object& spec = make_object(pod_template, "spec");
  json::object* agent = graph::find_agent(spec);
  const std::optional<EngineContainer> engine =
      find_engine(spec, framework.empty() ? framework_of_agent(agent) : framework);
  if (!engine) return fail(Error::Kind::kInvalid, "none of its containers runs vLLM or SGLang");
  CHECK_OK(engines::set_slot_flags(*engine->container, engine->kind, slots));
  if (agent == nullptr || (injected == nullptr && !states_slots(*agent))) return {};
  const placement::Slots stated =
      engines::stated_slots(engines::read_command_line(*engine->container, engine->kind));
  SettingHashes none;
  tell_agent(*agent, stated, injected == nullptr ? none : *injected);
  return {};
}

Result<> change_graph(json::object& spec, std::string_view name, placement::Slots slots) {
  const std::string framework(text_in(spec, "backendFramework"));
  std::vector<json::object*> matches;
  std::vector<std::string> names;
  for (json::value& value : make_array(spec, "components")) {
    json::object* component = value.if_object();
    if (component == nullptr) continue;
    names.emplace_back(text_in(*component, "name"));
    json::object pod_spec = object_at(*component, "podTemplate.spec");
    if (name.empty() ? find_engine(pod_spec, "").has_value() : names.back() == name)
      matches.push_back(component);
  }
  if (matches.size() != 1) {
    return fail(
        Error::Kind::kInvalid,
        fmt::format("choose one of its components with --component: {}", fmt::join(names, ", ")));
  }
  return change_template(make_object(*matches.front(), "podTemplate"), framework, slots, nullptr);
}

Result<> change_injected(json::object& workload, placement::Slots slots) {
  TRY(const std::optional<InjectionRecord> written, read_record(workload));
  InjectionRecord record = written.value_or(InjectionRecord());
  CHECK_OK(
      change_template(make_pod_template(workload, PodRole::kLeader), "", slots, &record.added));
  if (has_two_templates(workload)) {
    // A follower without an engine's command of its own, such as a Ray worker, needs no flags.
    json::object& follower = make_pod_template(workload, PodRole::kFollower);
    json::object pod_spec = object_in(follower, "spec");
    const std::optional<EngineContainer> engine = find_engine(pod_spec, "");
    if (engine && engines::read_command_line(*engine->container, engine->kind)
                      .options.has(engines::Option::kEnableLora))
      CHECK_OK(change_template(follower, "", slots, nullptr));
  }
  if (written) write_record(workload, record);
  return {};
}

SlotRollout pending_rollout(std::string_view step) {
  return {.note = fmt::format(
              "If no GPU is free, a new worker may stay Pending. To let an old one stop first, {}.",
              step)};
}

// `graph_annotations` apply to every component of a graph.
SlotRollout component_rollout(const json::object& component,
                              const json::object& graph_annotations) {
  namespace names = controllers::graph;
  const auto annotation = [&](std::string_view key) {
    const json::object& own = object_at(component, "podTemplate.metadata.annotations");
    return text_in(own.contains(key) ? own : graph_annotations, key);
  };
  const std::string_view unavailable = annotation(names::kMaxUnavailable);
  if (annotation(names::kStrategy) == "Recreate" ||
      (!unavailable.empty() &&
       names::unavailable_pods_max(integer_in(component, "replicas", 1),
                                   annotation(names::kMaxSurge), unavailable) > 0))
    return {};
  return pending_rollout(
      fmt::format(R"(annotate the component's podTemplate with {}: "1" and {}: "0")",
                  names::kMaxUnavailable, names::kMaxSurge));
}

// `path` leads to the limits of a rolling update, and `usual_unavailable` is their default.
SlotRollout rolling_rollout(const json::object& spec, std::string_view path,
                            const char* usual_unavailable) {
  const json::object& limits = object_at(spec, path);
  if (integer_in(limits, "partition") > 0) {
    return {
        false,
        fmt::format("The workers below the partition keep their slots: set spec.{}.partition to 0.",
                    path)};
  }
  const auto limit = [&limits](std::string_view name, const char* usual) {
    const json::value* value = value_in(limits, name);
    if (value == nullptr) return std::string(usual);
    return value->is_string() ? std::string(value->get_string()) : encode_json(*value);
  };
  const std::int64_t replicas = std::max<std::int64_t>(integer_in(spec, "replicas", 1), 1);
  if (controllers::graph::unavailable_pods_max(replicas, limit("maxSurge", ""),
                                               limit("maxUnavailable", usual_unavailable)) > 0)
    return {};
  return pending_rollout(fmt::format("set spec.{}.maxUnavailable to 1", path));
}

}  // namespace

SlotRollout slot_rollout(const json::object& before, const json::object& after) {
  const json::object& spec = object_in(after, "spec");
  const json::array& old_components = array_at(before, "spec.components");
  for (const json::value& component : array_in(spec, "components")) {
    if (component.is_object() && std::ranges::count(old_components, component) == 0)
      return component_rollout(component.get_object(), object_in(spec, "annotations"));
  }
  if (spec.contains("podTemplate")) return component_rollout(spec, {});
  if (spec.contains("leaderWorkerTemplate"))
    return rolling_rollout(spec, "rolloutStrategy.rollingUpdateConfiguration", "1");
  if (text_at(spec, "updateStrategy.type") == "OnDelete")
    return {false,
            "Its update strategy is OnDelete: delete each pod to restart it with the new slots."};
  if (text_in(after, "kind") == "StatefulSet")
    return rolling_rollout(spec, "updateStrategy.rollingUpdate", "100%");  // It never adds a pod.
  if (true_in(spec, "paused"))
    return {false, "Its rollout is paused: `kubectl rollout resume` restarts the workers."};
  if (text_at(spec, "strategy.type") == "Recreate") return {};
  return rolling_rollout(spec, "strategy.rollingUpdate", "");
}

Result<json::object> with_slots(json::object workload, std::string_view component,
                                placement::Slots slots) {
  json::object& spec = make_object(workload, "spec");
  if (spec.contains("components")) {
    CHECK_OK(change_graph(spec, component, slots));
  } else if (!component.empty()) {
    return fail(Error::Kind::kInvalid, "only a graph has components: leave --component out");
  } else if (spec.contains("podTemplate")) {
    const std::string framework(text_in(spec, "backendFramework"));
    CHECK_OK(change_template(make_object(spec, "podTemplate"), framework, slots, nullptr));
  } else {
    CHECK_OK(change_injected(workload, slots));
  }
  return workload;
}

}  // namespace dynamod::install
