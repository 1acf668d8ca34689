// The choice between two templates.
#include "controllers/graph/apply/pod_upkeep.h"

#include <optional>

#include "base/document/json_fields.h"
#include "controllers/graph/names.h"
#include "controllers/graph/render/env.h"
#include "controllers/graph/render/pod_parts.h"
#include "controllers/graph/workload/workload.h"
#include "kinds/gateway_pod.h"
#include "kinds/graph/pod_template.h"
#include "protocol/engines/dynamo_namespace.h"

namespace dynamod::controllers::graph {

namespace {

// As it was written for this source; nothing when the pods have to be of another one.
std::optional<json::object> template_to_keep(const Child* live, const PodSource& source,
                                             std::string_view field) {
  if (live == nullptr || !is_made_from(*live, source)) return std::nullopt;
  const std::string_view text = live->metadata.annotation(kTemplate);
  if (text.empty()) {
    const json::object& there = object_in(fields_of(live->spec), field);
    return there.empty() ? std::nullopt : std::optional(there);
  }
  auto written = decode_json(text);
  if (!written || !written->is_object()) return std::nullopt;
  return std::move(written->get_object());
}

// A backup can be restored into another namespace, and the pods of a graph name theirs.
bool names_other_namespace(const json::object& pods, const std::string& ns) {
  constexpr std::string_view kFlag = "--namespace=";
  for (const std::string_view path :
       {"spec.containers", "leaderTemplate.spec.containers", "workerTemplate.spec.containers"}) {
    for (const json::value& one : array_at(pods, path)) {
      const json::object& container = fields_of(one);
      if (literal_env(array_in(container, "env"), "DYN_PARENT_DGD_K8S_NAMESPACE").value_or(ns) !=
          ns)
        return true;
      const std::vector<std::string> args = texts_in(container, "args");
      if (text_in(container, "name") == kinds::kGatewayType && args.size() > 1 &&
          args[1].starts_with(kFlag) && args[1].substr(kFlag.size()) != ns)
        return true;
    }
  }
  return false;
}

// An edit of the workers has moved them to a Dynamo namespace that this frontend does not see.
bool lacks_needed_prefix(const json::object& pods, const json::object& rendered) {
  return object_at(rendered, "metadata.annotations").contains(kNamespaceScope) &&
         !encode_json(pods).contains("\"DYN_NAMESPACE_PREFIX\"");
}

bool sees_workers(const json::value& pods, const PodSource& source) {
  return source.worker_namespace.empty() ||
         engines::frontend_sees(kinds::main_container(pods), source.worker_namespace);
}

// Which Secrets there are is no matter of the version.
json::value without_pull_secrets(json::object pod_template) {
  make_object(pod_template, "spec").erase("imagePullSecrets");
  for (const std::string_view role : {"leaderTemplate", "workerTemplate"})
    make_object(make_object(pod_template, role), "spec").erase("imagePullSecrets");
  return pod_template;
}

}  // namespace

bool is_made_from(const Child& live, const PodSource& source) {
  if (live.metadata.annotation(kTemplate).empty()) return source.adopt;
  return live.metadata.annotation(kSource) == source.source;
}

PodUpkeep keep_pods(Wanted& deployment, const Child* live, const PodSource& source) {
  json::object& spec = make_object(deployment.object, "spec");
  const std::string_view field = pods_field(deployment.type);
  json::object& rendered = make_object(spec, field);
  PodUpkeep upkeep = PodUpkeep::kRendered;
  std::optional<json::object> kept = template_to_keep(live, source, field);
  const bool is_restored = kept && live->metadata.controller_owner() == nullptr;
  if (is_restored && names_other_namespace(*kept, deployment.key().ns)) kept.reset();
  if (kept && !source.adopt && lacks_needed_prefix(*kept, rendered)) kept.reset();
  if (kept && !sees_workers(*kept, source) && sees_workers(rendered, source)) kept.reset();
  if (kept) {
    const bool same = equal_json(without_pull_secrets(*kept), without_pull_secrets(rendered));
    upkeep = same ? PodUpkeep::kKept : PodUpkeep::kOutdated;
    rendered = *std::move(kept);
  }
  json::object& annotations =
      make_object(make_object(deployment.object, "metadata"), "annotations");
  annotations[kSource] = source.source;
  annotations[kTemplate] = encode_json(rendered);
  return upkeep;
}

}  // namespace dynamod::controllers::graph
