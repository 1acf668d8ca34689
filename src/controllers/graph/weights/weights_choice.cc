#include "controllers/graph/weights/weights_choice.h"

#include <utility>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "controllers/graph/render/pod_parts.h"
#include "kinds/graph/pod_template.h"
#include "kube/quantity.h"
#include "kube/validation.h"

namespace dynamod::controllers::graph {

namespace {

// A smaller number has lost its unit, or has "m" for "M".
constexpr std::int64_t kWeightsVolumeBytesMin = std::int64_t{1} << 20;
// Far above eight models of the largest size, and safe to add to.
constexpr std::int64_t kWeightsVolumeBytesMax = std::int64_t{1} << 50;

}  // namespace

std::string weights_annotation(const kube::Labels& annotations) {
  const auto found = annotations.find(weights::kAnnotation);
  if (found == annotations.end()) return "";
  return trimmed(found->second).empty() || found->second == "false" ? "" : found->second;
}

bool has_managed_weights(const kinds::Component& component) {
  return kinds::is_worker_type(component.type) &&
         !weights_annotation(kinds::template_annotations(component.pod_template)).empty();
}

void inherit_weights(kinds::Component& component, const kube::ObjectMeta& owner) {
  if (!kinds::is_worker_type(component.type)) return;
  for (const std::string_view key : {weights::kAnnotation, weights::kSizeAnnotation}) {
    if (const std::string_view value = owner.annotation(key); !value.empty())
      add_below(component.pod_template, "annotations", {{std::string(key), std::string(value)}});
  }
}

Result<WeightsChoice> read_weights_choice(const kinds::Component& component) {
  const kube::ObjectMeta pod{.annotations = kinds::template_annotations(component.pod_template)};
  WeightsChoice choice{.annotation = weights_annotation(pod.annotations)};
  auto references = weights::parse_references(choice.annotation);
  if (!references) {
    return fail(Error::Kind::kInvalid, fmt::format("the annotation {} {}", weights::kAnnotation,
                                                   references.error().message));
  }
  choice.references = *std::move(references);
  const std::string_view text = pod.annotation(weights::kSizeAnnotation);
  if (text.empty()) return choice;
  const auto size = kube::Quantity::parse(text);
  if (!size || size->value() < kWeightsVolumeBytesMin || size->value() > kWeightsVolumeBytesMax) {
    return fail(
        Error::Kind::kInvalid,
        fmt::format("the annotation {} must be a size from 1Mi to 1Pi, such as 20Gi, not {}",
                    weights::kSizeAnnotation, kube::quote(text)));
  }
  choice.size_bytes = size->value();
  return choice;
}

}  // namespace dynamod::controllers::graph
