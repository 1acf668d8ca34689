// The choice between two templates.
#include "controllers/graph/apply/pod_upkeep.h"

#include <optional>

#include "base/document/json_fields.h"
#include "controllers/graph/names.h"
#include "controllers/graph/render/pod_parts.h"
#include "controllers/graph/workload/workload.h"

namespace dynamod::controllers::graph {

namespace {

// As it was written for this source; nothing when the pods have to be of another one.
std::optional<json::object> template_to_keep(const Child* live, const PodSource& source,
                                             std::string_view field) {
  if (live == nullptr) return std::nullopt;
  const std::string_view text = live->metadata.annotation(kTemplate);
  if (text.empty()) {
    const json::object& there = object_in(fields_of(live->spec), field);
    return source.adopt && !there.empty() ? std::optional(there) : std::nullopt;
  }
  if (live->metadata.annotation(kSource) != source.source) return std::nullopt;
  auto written = decode_json(text);
  if (!written || !written->is_object()) return std::nullopt;
  return std::move(written->get_object());
}

// Which Secrets there are is no matter of the version.
json::value without_pull_secrets(json::object pod_template) {
  make_object(pod_template, "spec").erase("imagePullSecrets");
  for (const std::string_view role : {"leaderTemplate", "workerTemplate"})
    make_object(make_object(pod_template, role), "spec").erase("imagePullSecrets");
  return pod_template;
}

}  // namespace

PodUpkeep keep_pods(Wanted& deployment, const Child* live, const PodSource& source) {
  json::object& spec = make_object(deployment.object, "spec");
  const std::string_view field = pods_field(deployment.type);
  json::object& rendered = make_object(spec, field);
  PodUpkeep upkeep = PodUpkeep::kRendered;
  if (std::optional<json::object> kept = template_to_keep(live, source, field)) {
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
