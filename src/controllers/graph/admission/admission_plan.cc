// Renders the new and the stored spec as the controllers do, and compares them.
#include "controllers/graph/admission/admission_plan.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "controllers/graph/admission/field_names.h"
#include "controllers/graph/admission/pod_rules.h"
#include "controllers/graph/apply/pod_upkeep.h"
#include "controllers/graph/gateway/dynamo_gateway.h"
#include "controllers/graph/gateway/gateway_args.h"
#include "controllers/graph/gateway/render_gateway.h"
#include "controllers/graph/generations/edit_review.h"
#include "controllers/graph/idle/idle_review.h"
#include "controllers/graph/injection/default_agent.h"
#include "controllers/graph/picker/endpoint_picker.h"
#include "controllers/graph/render/engine.h"
#include "controllers/graph/render/render_component.h"
#include "controllers/graph/render/render_graph.h"
#include "controllers/graph/render/volumes.h"
#include "controllers/graph/weights/base_weights_change.h"
#include "controllers/graph/weights/weights_choice.h"
#include "controllers/graph/workload/workload.h"
#include "kinds/conversion/conversion.h"
#include "kinds/graph/component_validation.h"
#include "kinds/graph/pod_template.h"
#include "kube/decode.h"

namespace dynamod::controllers::graph {

namespace {

using kinds::DynamoComponentDeployment;
using kinds::DynamoGraphDeployment;

// What one component, or the list of claims, is rendered to.
struct Part {
  std::string key;  // It is the same in the new and the stored spec.
  std::string path;
  Result<std::vector<Wanted>> objects;
  std::string base_model = {};  // It is empty unless the part is a worker that takes adapters.
  BaseWeights base_weights = {};
};

template <class T>
T read_leniently(const json::value& object) {
  std::vector<kube::Problem> ignored;
  return kube::from_json<T>(object, ignored);
}

Result<std::vector<Wanted>> render_workload(DynamoComponentDeployment component,
                                            const RenderOptions& options) {
  CHECK_OK(check_component_template(component.spec.pod_template));
  component.spec.replicas.reset();
  inherit_weights(component.spec, component.metadata);
  (void)complete_worker(component.spec, component.spec.backend_framework);
  if (options.agent_auth.has_tokens())
    (void)add_default_agent(component.spec, component.spec.backend_framework);
  TRY(std::vector<Wanted> objects, render_component(std::move(component), options));
  for (const std::string_view path : pod_template_paths(objects.front().type))
    CHECK_OK(check_pod_rules(object_at(objects.front().object, path)));
  // The copy of the template in an annotation counts toward the size limit of annotations.
  (void)keep_pods(objects.front(), nullptr, PodSource{});
  return objects;
}

Part component_part(std::string key, std::string path, DynamoComponentDeployment component,
                    const RenderOptions& options) {
  Part part{std::move(key), std::move(path), render_workload(component, options)};
  if (!takes_adapters(component.spec)) return part;
  inherit_weights(component.spec, component.metadata);
  const json::value& pod = component.spec.pod_template;
  part.base_model = component.spec.model_ref->name;
  part.base_weights = read_base_weights(kinds::main_container(pod),
                                        weights_annotation(kinds::template_annotations(pod)));
  return part;
}

Part gateway_part(const Result<std::optional<GatewayPlan>>& plan, const RenderOptions& options) {
  Part part{"/gateway", fmt::format("metadata.annotations[{}]", kinds::kGatewayAnnotation), {}};
  if (!plan) part.objects = std::unexpected(plan.error());
  if (plan && *plan) part.objects = render_gateway(**plan, options);
  return part;
}

std::vector<Part> graph_parts(const DynamoGraphDeployment& graph, std::string_view api_version,
                              const RenderOptions& options) {
  RenderedGraph rendered = render_graph(graph, GraphContext{});
  std::vector<Part> parts;
  for (const RenderedComponent& component : rendered.components) {
    std::string path = api_version.ends_with("/v1alpha1")
                           ? fmt::format("spec.services[{}]", component.name)
                           : fmt::format("spec.components[{}]", parts.size());
    const auto deployment = read_leniently<DynamoComponentDeployment>(component.object.object);
    Part part = component_part(component.name, std::move(path), deployment, options);
    if (part.objects && deployment.spec.type == kinds::kEpp)
      part.objects->push_back(render_inference_pool(place_of(deployment)));
    parts.push_back(std::move(part));
  }
  std::erase_if(rendered.first, [](const Wanted& object) { return object.type != kClaims; });
  parts.push_back({"", "spec.pvcs", std::move(rendered.first)});
  parts.push_back(gateway_part(rendered.gateway, options));
  return parts;
}

std::vector<Part> parts_of(const json::value& written, const std::string& ns,
                           const RenderOptions& options) {
  if (!written.is_object()) return {};
  json::object object = written.get_object();
  make_object(object, "metadata")["namespace"] = ns;
  const auto converted = kinds::convert_graph_object(object, "nvidia.com/v1beta1");
  if (!converted || !text_at(object, "metadata.deletionTimestamp").empty()) return {};
  if (text_in(object, "kind") == DynamoGraphDeployment::kType.kind) {
    return graph_parts(read_leniently<DynamoGraphDeployment>(object),
                       string_at(written, "apiVersion"), options);
  }
  auto component = read_leniently<DynamoComponentDeployment>(object);
  if (!component.metadata.annotation(kSource).empty()) return {};  // checked with its graph
  return {component_part("", "spec", std::move(component), options)};
}

// A Deployment with the pod template at `path` of a LeaderWorkerSet.
Wanted deployment_with_pods_of(const Wanted& set, std::string_view path) {
  Wanted deployment = wanted_object(kDeployments, set.key(), {});
  const json::object& pods = object_at(set.object, path);
  json::object& spec = make_object(deployment.object, "spec");
  make_object(make_object(spec, "selector"), "matchLabels")[kComponentLabel] =
      text_in(object_at(pods, "metadata.labels"), kComponentLabel);
  spec["template"] = pods;
  return deployment;
}

// The CRD checks only the types in a pod template, so Kubernetes' rules need a Deployment.
void plan_group_pods(const PlannedObject& set, AdmissionPlan& plan) {
  for (const std::string_view path : pod_template_paths(kLeaderWorkerSets)) {
    PlannedObject pods{.path = set.path,
                       .object = deployment_with_pods_of(set.object, path),
                       .failed_before = set.failed_before,
                       .subject = "the pods of " + set.subject};
    if (set.before) pods.before = deployment_with_pods_of(*set.before, path);
    plan.objects.push_back(std::move(pods));
  }
}

void warn_of_other_workload(const Part& part, const Part& stored, AdmissionPlan& plan) {
  if (!stored.objects || stored.objects->empty() || part.objects->empty()) return;
  const std::string_view before = stored.objects->front().type.kind;
  const std::string_view after = part.objects->front().type.kind;
  if (before == after) return;
  plan.verdict.warnings.push_back(
      fmt::format("{}: a {} replaces its {}: all its pods stop before the new ones are ready",
                  part.path, after, before));
}

// Admission does not see the DynamoModels, so it assumes that such a worker has adapters. A worker
// with a new name is compared with a removed one of its base model.
void warn_of_other_weights(const std::vector<Part>& stored, const std::vector<Part>& parts,
                           kube::Verdict& verdict) {
  for (const Part& part : parts) {
    auto before = std::ranges::find(stored, part.key, &Part::key);
    if (before == stored.end()) {
      before = std::ranges::find_if(stored, [&](const Part& old) {
        return old.base_model == part.base_model &&
               std::ranges::count(parts, old.key, &Part::key) == 0;
      });
    }
    if (part.base_model.empty() || before == stored.end() || before->base_model != part.base_model)
      continue;
    if (const auto warning = base_weights_warning(before->base_weights, part.base_weights))
      verdict.warnings.push_back(fmt::format("{}: {}", part.path, *warning));
  }
}

// `stored` is null for a new graph.
void plan_part(Part part, const Part* stored, AdmissionPlan& plan) {
  const bool failed_before = stored != nullptr && !stored->objects;
  if (!part.objects) {
    const std::string& message = part.objects.error().message;
    if (failed_before)
      plan.verdict.warnings.push_back(part.path + ": " + message);
    else
      plan.verdict.problems.push_back(kinds::forbidden(part.path, message));
    return;
  }
  if (stored != nullptr) warn_of_other_workload(part, *stored, plan);
  for (Wanted& object : *part.objects) {
    PlannedObject planned{.path = part.path, .failed_before = failed_before};
    if (stored != nullptr && stored->objects) {
      const auto before = std::ranges::find_if(*stored->objects, [&](const Wanted& other) {
        return other.type == object.type && other.key() == object.key();
      });
      if (before != stored->objects->end()) planned.before = *before;
    }
    if (planned.before && planned.before->object == object.object) continue;
    planned.subject = fmt::format("its {} {}", object.type.kind, object.key().name);
    planned.object = std::move(object);
    if (planned.object.type == kLeaderWorkerSets) plan_group_pods(planned, plan);
    plan.objects.push_back(std::move(planned));
  }
}

// `parts` starts with the components, in their order.
void review_workers(const kube::AdmissionRequest& request, const std::vector<Part>& parts,
                    kube::Verdict& verdict) {
  const auto read_graph = [&](const json::value& written) {
    json::object object = written.get_object();
    (void)kinds::convert_graph_object(object, "nvidia.com/v1beta1");
    auto graph = read_leniently<DynamoGraphDeployment>(object);
    graph.metadata.ns = request.ns;
    return graph;
  };
  const DynamoGraphDeployment graph = read_graph(request.object);
  const std::string_view choice = graph.metadata.annotation(kWorkerGenerations);
  if (!choice.empty() && choice != "true" && choice != "false") {
    verdict.problems.push_back(
        kinds::forbidden(fmt::format("metadata.annotations[{}]", kWorkerGenerations),
                         R"(it must be "true" or "false")"));
  }
  if (const auto args = parse_gateway_args(graph.metadata.annotation(kGatewayArgs))) {
    std::vector<std::string> warnings = unknown_flag_warnings(*args);
    if (auto warning = folder_warning(*args)) warnings.push_back(*std::move(warning));
    for (const std::string& warning : warnings)
      verdict.warnings.push_back(
          fmt::format("metadata.annotations[{}]: {}", kGatewayArgs, warning));
  }
  if (auto warning = idle_setting_warning(graph)) verdict.warnings.push_back(*std::move(warning));
  std::vector<EditFinding> findings = request.old_object.is_object()
                                          ? review_edit(read_graph(request.old_object), graph)
                                          : review_new_graph(graph);
  const std::vector<kinds::Component> components = inherited_components(graph);
  for (std::size_t i = 0; i < components.size(); ++i) {
    if (auto gap = adapter_gap(graph, components[i])) findings.push_back({i, *std::move(gap)});
    if (std::string replaced = shared_memory_warning(components[i]); !replaced.empty())
      findings.push_back({i, std::move(replaced)});
    if (auto download = idle_download_warning(graph, components[i]))
      findings.push_back({i, *std::move(download)});
  }
  for (auto& [component, message, is_refusal] : findings) {
    const std::string& path = parts.at(component).path;
    if (is_refusal) {
      verdict.problems.push_back(kinds::forbidden(path, std::move(message)));
    } else {
      verdict.warnings.push_back(fmt::format("{}: {}", path, message));
    }
  }
}

}  // namespace

AdmissionPlan plan_admission(const kube::AdmissionRequest& request, const RenderOptions& options) {
  const bool is_graph = string_at(request.object, "kind") == DynamoGraphDeployment::kType.kind;
  AdmissionPlan plan{
      .type = is_graph ? DynamoGraphDeployment::kType : DynamoComponentDeployment::kType,
      .name = string_at(request.object, "metadata.name")};
  if (!request.sub_resource.empty()) return plan;
  const std::vector<Part> stored = parts_of(request.old_object, request.ns, options);
  std::vector<Part> parts = parts_of(request.object, request.ns, options);
  if (is_graph && !parts.empty()) review_workers(request, parts, plan.verdict);
  warn_of_other_weights(stored, parts, plan.verdict);
  for (Part& part : parts) {
    const auto before = std::ranges::find(stored, part.key, &Part::key);
    plan_part(std::move(part), before == stored.end() ? nullptr : &*before, plan);
  }
  return plan;
}

kube::AdmissionResponse conclude_admission(const AdmissionPlan& plan,
                                           std::span<const ObjectCheck> checks) {
  using State = ObjectCheck::State;
  DYN_ASSERT(checks.size() == plan.objects.size());
  kube::Verdict verdict = plan.verdict;
  bool warned_of_unchecked = false;
  for (std::size_t i = 0; i < checks.size(); ++i) {
    const PlannedObject& planned = plan.objects[i];
    const auto& [state, message] = checks[i];
    if (state == State::kValid) continue;
    const std::string& object = planned.subject;
    if (state == State::kUnchecked) {
      if (!std::exchange(warned_of_unchecked, true))
        verdict.warnings.push_back(
            fmt::format("{}: {} could not be validated: {}", planned.path, object, message));
      continue;
    }
    // A follower has most problems of its leader.
    if (i > 0 && plan.objects[i - 1].subject == object && checks[i - 1].state == state) continue;
    std::string detail = state == State::kNotServed
                             ? message
                             : fmt::format("Kubernetes refuses {}: {}", object,
                                           name_list_elements(message, planned.object.object));
    const bool was_not_served = state == State::kNotServed && planned.before;
    if (state == State::kStillInvalid || was_not_served || planned.failed_before)
      verdict.warnings.push_back(planned.path + ": " + detail);
    else
      verdict.problems.push_back(kinds::forbidden(planned.path, std::move(detail)));
  }
  return kube::admission_response(plan.type, plan.name, verdict);
}

}  // namespace dynamod::controllers::graph
