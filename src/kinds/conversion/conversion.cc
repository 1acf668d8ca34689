// Which function converts what, and the annotations.
#include "kinds/conversion/conversion.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/document/json_order.h"
#include "kinds/conversion/conversion_graph.h"
#include "kinds/conversion/conversion_specs.h"
#include "kinds/conversion/conversion_stash.h"
#include "kinds/names.h"

namespace dynamod::kinds {

namespace {

enum class Way : std::uint8_t { kToBeta, kToAlpha };

// Removes the annotation. Empty when there is none, or none that can be read.
json::object take_annotation(json::object& object, std::string_view name) {
  json::value* metadata = object.if_contains("metadata");
  json::value* all = metadata && metadata->is_object()
                         ? metadata->get_object().if_contains("annotations")
                         : nullptr;
  json::value* found = all && all->is_object() ? all->get_object().if_contains(name) : nullptr;
  if (!found) return {};
  auto payload = found->is_string() ? decode_json(found->get_string()) : json::value();
  all->get_object().stable_erase(name);
  if (all->get_object().empty()) metadata->get_object().stable_erase("annotations");
  return payload && payload->is_object() ? std::move(payload->get_object()) : json::object();
}

// The same object always has the same annotation, however its JSON came.
void put_annotation(json::object& object, std::string_view name, const json::value& payload) {
  json::object& metadata = make_object(object, "metadata");
  make_object(metadata, "annotations")[name] = encode_json(in_key_order(payload));
}

// Says of a payload that it is ours: a null in it takes a field away, and what it does not name is
// as the conversion gives it.
constexpr std::string_view kPatchMark = "patch";

struct SaidTwice {
  std::string_view of_container;  // of v1alpha1's extraPodSpec.mainContainer
  std::string_view of_service;
};

constexpr SaidTwice kSaidTwice[] = {
    {"env", "envs"},
    {"envFrom", "envFromSecret"},
    {"resources", "resources"},
    {"volumeMounts", "volumeMounts"},
    {"livenessProbe", "livenessProbe"},
    {"readinessProbe", "readinessProbe"},
};

// Dynamo's operator keeps what its user wrote, and Go's zero values beside it. Where that was in
// the container alone, it must not come back in both places.
void read_as_patch(json::object& service) {
  json::value* extra = service.if_contains("extraPodSpec");
  json::value* found =
      extra && extra->is_object() ? extra->get_object().if_contains("mainContainer") : nullptr;
  if (!found || !found->is_object()) return;
  json::object& main = found->get_object();
  if (text_in(main, "name").empty()) main.stable_erase("name");
  if (object_in(main, "resources").empty()) main.stable_erase("resources");
  for (const auto& [of_container, of_service] : kSaidTwice)
    if (main.contains(of_container) && !service.contains(of_service)) service[of_service] = nullptr;
}

json::object spec_of_payload(json::object payload) {
  const json::value* wrapped = payload.if_contains("spec");
  if (true_in(payload, kPatchMark)) return object_in(payload, "spec");
  json::object spec = wrapped ? object_in(payload, "spec") : payload;
  // What Go cannot say as null.
  for (const json::value& value : wrapped ? array_in(payload, "rawJSON") : json::array())
    if (const json::object* record = value.if_object();
        record && text_in(*record, "path") == "serviceName" && true_in(*record, "nil"))
      spec["serviceName"] = nullptr;
  read_as_patch(spec);
  if (json::value* services = spec.if_contains("services"); services && services->is_object())
    for (auto& service : services->get_object())
      if (service.value().is_object()) read_as_patch(service.value().get_object());
  return spec;
}

void put_spec(json::object& object, std::string_view name, json::object stash) {
  if (stash.empty()) return;
  put_annotation(object, name,
                 json::object{{"version", 1}, {kPatchMark, true}, {"spec", std::move(stash)}});
}

Result<> convert_graph_spec(json::object& object, json::object& spec, Way way) {
  const json::object stash = spec_of_payload(take_annotation(object, kGraphSpecAnnotation));
  json::object converted;
  if (way == Way::kToBeta) {
    converted = graph_spec_to_beta(spec, stash);
    put_spec(object, kGraphSpecAnnotation, alpha_graph_stash(spec, converted));
  } else {
    TRY(converted, graph_spec_to_alpha(spec, stash));
    put_spec(object, kGraphSpecAnnotation, beta_graph_stash(spec, converted));
  }
  spec = std::move(converted);
  return {};
}

// Something that converts as a whole: forth, and back to see what was lost.
struct Whole {
  std::function<json::object(const json::object&)> forth;
  std::function<json::object(const json::object&)> back;

  // `part` converted; returns the new stash.
  json::object convert(json::object& part, const json::object& stash) const {
    json::object converted = forth(part);
    const json::object same = back(converted);
    if (!stash.empty())
      restore_stash(converted, stash, [&](const json::object& candidate) {
        const json::value as_live = back(candidate);
        return equal_json(as_live, same) || equal_json(as_live, part);
      });
    json::object left = stash_difference(back(converted), part);
    part = std::move(converted);
    return left;
  }
};

void convert_component_spec(json::object& object, json::object& spec, Way way) {
  const std::string name(text_at(object, "metadata.name"));
  Whole whole{[name](const json::object& alpha) { return component_spec_to_beta(alpha, name); },
              component_spec_to_alpha};
  if (way == Way::kToAlpha) std::swap(whole.forth, whole.back);
  const json::object stash = spec_of_payload(take_annotation(object, kComponentSpecAnnotation));
  put_spec(object, kComponentSpecAnnotation, whole.convert(spec, stash));
}

void convert_status(json::object& object, std::string_view annotation, Whole to_beta, Way way) {
  const json::object stash = take_annotation(object, annotation);
  json::value* status = object.if_contains("status");
  if (!status || !status->is_object()) return;
  if (way == Way::kToAlpha) std::swap(to_beta.forth, to_beta.back);
  const json::object left = to_beta.convert(status->get_object(), stash);
  if (!left.empty()) put_annotation(object, annotation, left);
}

// The object's spec, for as long as it is converted: annotations are written meanwhile.
Result<> convert_kind(json::object& object, std::string_view kind, Way way) {
  json::value* found = object.if_contains("spec");
  if (found && !found->is_object()) return fail(Error::Kind::kInvalid, "spec must be an object");
  json::object spec = found ? std::move(found->get_object()) : json::object();
  if (kind == "DynamoGraphDeployment") {
    if (found) CHECK_OK(convert_graph_spec(object, spec, way));
    convert_status(object, kGraphStatusAnnotation, {graph_status_to_beta, graph_status_to_alpha},
                   way);
  } else if (kind == "DynamoComponentDeployment") {
    if (found) convert_component_spec(object, spec, way);
    convert_status(object, kComponentStatusAnnotation,
                   {component_status_to_beta, component_status_to_alpha}, way);
  } else if (kind == "DynamoGraphDeploymentScalingAdapter") {
    spec = way == Way::kToBeta ? adapter_spec_to_beta(spec) : adapter_spec_to_alpha(spec);
  } else {
    return fail(Error::Kind::kInvalid, fmt::format("{} has one version", kind));
  }
  if (found) object["spec"] = std::move(spec);
  return {};
}

}  // namespace

Result<> convert_graph_object(json::object& object, std::string_view api_version) {
  const std::string from(text_in(object, "apiVersion"));
  if (from == api_version) return {};
  const std::string alpha = fmt::format("{}/v1alpha1", kGroup);
  const std::string beta = fmt::format("{}/v1beta1", kGroup);
  const bool known =
      (from == alpha && api_version == beta) || (from == beta && api_version == alpha);
  if (!known)
    return fail(Error::Kind::kInvalid,
                fmt::format("cannot convert {} to {}: only {} and {} are known", from, api_version,
                            alpha, beta));
  const std::string kind(text_in(object, "kind"));
  const Way way = from == alpha ? Way::kToBeta : Way::kToAlpha;
  CHECK_OK(convert_kind(object, kind, way));
  object["apiVersion"] = api_version;
  return {};
}

}  // namespace dynamod::kinds
