// Applies the launch plan to two copies of the single-node pod.
#include "controllers/graph/multinode/group_templates.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "controllers/graph/injection/agent_access.h"
#include "controllers/graph/multinode/group_pod.h"
#include "controllers/graph/multinode/launch_plan.h"
#include "controllers/graph/render/agent_sidecar.h"
#include "controllers/graph/render/pod_parts.h"
#include "kinds/graph/pod_template.h"
#include "protocol/engines/command_edit.h"

namespace dynamod::controllers::graph {

namespace {

// The container `main` of both roles.
struct GroupEngines {
  json::object leader;
  json::object follower;
  LaunchPlan plan = {.followers_serve = true};
  bool is_shell_edited = false;
};

LaunchSettings launch_settings(const kinds::Component& component,
                               const engines::CommandLine& line) {
  const kube::ObjectMeta pod{.annotations = kinds::template_annotations(component.pod_template)};
  const engines::Word* port = line.variables.find("DYN_SYSTEM_PORT");
  const auto system_port = port == nullptr ? std::nullopt : port->number();
  return {.nodes = std::max(component.multinode.value_or(kinds::Multinode()).node_count, 1),
          .executor = pod.annotation(kVllmExecutor) == "ray" ? VllmExecutor::kRay
                                                             : VllmExecutor::kMultiprocessing,
          .health_route = has_agent(component)
                              ? fmt::format("{}/health", engines::kSystemPort)
                              : fmt::format("{}/live", system_port.value_or(engines::kSystemPort))};
}

bool apply_launch(json::object& container, engines::EngineKind engine, const RankLaunch& launch) {
  const auto line = [&] { return engines::read_command_line(container, engine); };
  if (!engines::insert_flags(container, line(), launch.flags)) return false;
  // vLLM refuses --headless beside a positive count, and LoRA needs a count of 1 on the leader.
  if (std::ranges::count(launch.flags, "--headless") != 0 &&
      line().options.has(engines::Option::kApiServerCount) &&
      !engines::set_flag(container, line(), {"--api-server-count", "0"}))
    return false;
  return launch.script.empty() || engines::wrap_engine(container, line(), launch.script);
}

std::string describe(const LaunchPlan& plan) {
  const auto flags_of = [](const RankLaunch& launch) {
    return launch.flags.empty() ? "no more flags" : fmt::format("{}", fmt::join(launch.flags, " "));
  };
  if (plan.parallelism == Parallelism::kRay) {
    return fmt::format(
        "Ray's head and then the engine with {} on the leader, and only `ray start "
        "--block` on the followers",
        flags_of(plan.leader));
  }
  return fmt::format("the engine with {} on the leader, and with {} on the followers",
                     flags_of(plan.leader), flags_of(plan.follower));
}

// A program that is neither vLLM nor SGLang runs unchanged in every pod.
Result<GroupEngines> launch_engines(const kinds::Component& component, std::string_view framework,
                                    const json::object& main) {
  GroupEngines group{.leader = main, .follower = main};
  const auto engine = engine_of(main, framework);
  if (!kinds::is_worker_type(component.type) || !engine) return group;
  const engines::CommandLine line = engines::read_command_line(main, *engine);
  TRY(group.plan, plan_launch(main, line, launch_settings(component, line)));
  if (apply_launch(group.leader, *engine, group.plan.leader) &&
      apply_launch(group.follower, *engine, group.plan.follower)) {
    group.is_shell_edited = line.shell && group.follower != main;
  } else if (line.form == engines::CommandForm::kDirect) {
    return fail(Error::Kind::kInvalid,
                "a shell has to start the engine, and the image's entrypoint is not known: write "
                "the container's command, such as [vllm, serve]");
  } else {
    group.leader = group.follower = main;
    if (!command_mentions(main, "LWS_WORKER_INDEX")) {
      group.plan.warnings.push_back(fmt::format(
          "its command has no single call of the engine to add flags to: unless it does "
          "so already, make it start {} (in a script file, write $NAME for $(NAME))",
          describe(group.plan)));
    }
  }
  const Parallelism parallelism = group.plan.parallelism;
  // Ray would copy the leader's value to the other nodes.
  if (*engine == engines::EngineKind::kVllm && parallelism != Parallelism::kRay &&
      parallelism != Parallelism::kOwnRay) {
    for (json::object* container : {&group.leader, &group.follower})
      default_field_variable(*container, "VLLM_NIXL_SIDE_CHANNEL_HOST", "status.podIP");
  }
  if (group.plan.followers_serve) return group;
  for (const char* probe : {"livenessProbe", "readinessProbe", "startupProbe"})
    group.follower.erase(probe);
  return group;
}

json::object member_template(json::value pod_template, json::object main, std::string_view role,
                             GroupMember member) {
  make_main_container(pod_template) = std::move(main);
  json::object& result = pod_template.get_object();
  json::object& labels = make_object(make_object(result, "metadata"), "labels");
  labels[kGroupRoleLabel] = role;
  labels.erase(kinds::kSelectorLabel);
  if (member == GroupMember::kFollower) labels.erase(kComponentClassLabel);
  prepare_group_pod(result, member);
  return std::move(result);
}

bool has_shared_adapter_directory(const kinds::Component& component) {
  const json::object& main = kinds::main_container(component.pod_template);
  const engines::CommandLine line = engines::read_command_line(main, engines::EngineKind::kVllm);
  const engines::Word* path = line.variables.find("DYN_LORA_PATH");
  const json::object* mount = path == nullptr ? nullptr : shareable_mount(main, path->text);
  if (mount == nullptr) return false;
  const json::object& spec = kinds::template_spec(component.pod_template);
  const std::string_view volume = text_in(*mount, "name");
  // A mount without a volume gets the claim of that name.
  return named(array_in(spec, "volumes"), volume) == nullptr || may_be_shared_volume(spec, volume);
}

}  // namespace

Result<GroupTemplates> render_group_templates(const kinds::ComponentDeploymentSpec& component,
                                              const json::object& pod_template) {
  const json::value pod = pod_template;
  auto group = launch_engines(component, component.backend_framework, kinds::main_container(pod));
  if (!group)
    return std::unexpected(std::move(group).error().within("component " + component.name));
  const bool all_serve = group->plan.followers_serve;
  if (!all_serve && has_agent(component) && component.multinode)
    CHECK_OK(check_group_size(component.multinode->node_count, "multinode.nodeCount"));
  return GroupTemplates{
      .leader = member_template(pod, std::move(group->leader), kLeaderRole,
                                all_serve ? GroupMember::kEndpoint : GroupMember::kLeader),
      .follower = member_template(pod, std::move(group->follower), kFollowerRole,
                                  all_serve ? GroupMember::kEndpoint : GroupMember::kFollower),
      .followers_serve = all_serve && kinds::is_worker_type(component.type)};
}

GroupReview review_group(const kinds::Component& component, std::string_view framework) {
  if (!component.multinode) return {};
  auto group = launch_engines(component, framework, kinds::main_container(component.pod_template));
  if (!group) return {};  // render_group_templates() reports it
  GroupReview review{.shell_edit = group->is_shell_edited ? describe(group->plan) : "",
                     .warnings = std::move(group->plan.warnings)};
  if (takes_adapters(component) && !has_agent(component) && !group->plan.followers_serve &&
      !has_shared_adapter_directory(component)) {
    review.warnings.push_back(fmt::format(
        "every node reads an adapter's files, and Dynamo downloads them only on the leader: add "
        "the "
        "annotation {}: \"true\" to the graph, so that agents copy them, or put DYN_LORA_PATH and "
        "HF_HOME on a ReadWriteMany volume",
        kinds::kGatewayAnnotation));
  }
  return review;
}

}  // namespace dynamod::controllers::graph
