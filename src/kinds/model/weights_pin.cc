// The annotation has the members of weights::encode_pin(), with `spec` and `version`. The version
// is the number of the pin's rule, so that an operator that lacks the rule ignores it.
#include "kinds/model/weights_pin.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/document/json_fields.h"
#include "base/text/hash.h"
#include "kinds/model/dynamo_model_validation.h"
#include "kube/decode.h"
#include "kube/encode.h"
#include "protocol/lora/source_uri.h"
#include "protocol/weights/pod_contract.h"

namespace dynamod::kinds {

std::string PinnedSpec::hash() const {
  std::vector<std::string> parts{model_name, uri, verify ? "verify " + verify->public_key : "",
                                 verify ? verify->certificate_authority : ""};
  parts.insert(parts.end(), include.begin(), include.end());
  std::string text;
  for (const std::string& part : parts) text += fmt::format("{} {}\n", part.size(), part);
  return sha256_hex(text);
}

PinnedSpec pinned_spec(const DynamoModelSpec& spec) {
  const ModelSource source = spec.source.value_or(ModelSource());
  return {spec.model_name, source.uri, source.include, source.verify};
}

weights::Pin pin_of(const WeightsStatus& status) {
  return {status.revision,
          status.digest,
          static_cast<std::uint64_t>(status.files),
          static_cast<std::uint64_t>(status.size_bytes),
          {weights::rule_of(status.rule), status.names, status.left_out, status.missing}};
}

void put_pin(const weights::Pin& pin, WeightsStatus& status) {
  status.revision = pin.revision;
  status.digest = pin.digest;
  status.files = static_cast<std::int32_t>(pin.files);
  status.size_bytes = static_cast<std::int64_t>(pin.size_bytes);
  status.rule = pin.selection == weights::Selection() ? 0 : std::to_underlying(pin.selection.rule);
  status.names = pin.selection.names;
  status.left_out = pin.selection.left_out;
  status.missing = pin.selection.missing;
}

bool names_weights(const json::object& workload, std::string_view model) {
  constexpr std::array kTemplates{"spec.template", "spec.leaderWorkerTemplate.workerTemplate",
                                  "spec.leaderWorkerTemplate.leaderTemplate"};
  return std::ranges::any_of(kTemplates, [&](const char* path) {
    const json::object& annotations = object_at(object_at(workload, path), "metadata.annotations");
    const auto references = weights::parse_references(text_in(annotations, weights::kAnnotation));
    return references && std::ranges::count(*references, model, &weights::Reference::name) > 0;
  });
}

std::string encode_pin_record(const PinRecord& record) {
  json::object object = weights::encode_pin(record.pin);
  object["version"] = std::to_underlying(record.pin.selection.rule);
  object["spec"] = kube::to_json(record.spec);
  return encode_json(object);
}

std::optional<PinRecord> decode_pin_record(std::string_view text) {
  const Result<json::value> value = decode_json(text);
  if (!value || !value->is_object()) return std::nullopt;
  const json::object& object = value->get_object();
  std::vector<kube::Problem> problems;
  PinRecord record{kube::from_json<PinnedSpec>(object_in(object, "spec"), problems),
                   weights::decode_pin(object)};
  if (integer_in(object, "version") != std::to_underlying(record.pin.selection.rule) ||
      !problems.empty() || !weights::is_valid(record.pin))
    return std::nullopt;
  return record;
}

bool follows_pin(const DynamoModelSpec& spec, const WeightsStatus& status) {
  return spec.source && pinned_spec(spec).hash() == status.source_hash &&
         (spec.source->digest.empty() || spec.source->digest == status.digest);
}

std::string weights_problem(const DynamoModelSpec& spec) {
  if (spec.model_type != ModelType::kBase) return R"(spec.modelType must be "base")";
  if (!spec.source || spec.source->uri.empty())
    return "spec.source.uri must say where its files are";
  if (spec.source->uri.size() > kSourceUriMax)
    return fmt::format("spec.source.uri must have at most {} bytes", kSourceUriMax);
  if (const auto parsed = lora::parse_model_uri(spec.source->uri); !parsed)
    return "spec.source.uri " + parsed.error().message;
  if (!weights::is_repository_name(spec.model_name))
    return "spec.modelName must be the engine's model argument, in the form ORGANISATION/NAME or "
           "NAME";
  return "";
}

void check_pinned_edit(const DynamoModel& old_model, const DynamoModel& model,
                       kube::Verdict& verdict) {
  const std::optional<WeightsStatus>& status = old_model.status.weights;
  if (!status || !status->is_pinned() || follows_pin(model.spec, *status)) return;
  // An edit that was stored while the webhook was down must not block a change of the Secret.
  const auto digest_of = [](const DynamoModel& one) {
    return one.spec.source ? one.spec.source->digest : "";
  };
  if (pinned_spec(model.spec) == pinned_spec(old_model.spec) &&
      digest_of(model) == digest_of(old_model))
    return;
  verdict.problems.push_back(
      {.path =
           model.spec.model_name == old_model.spec.model_name ? "spec.source" : "spec.modelName",
       .kind = kube::Problem::Kind::kForbidden,
       .detail = fmt::format("the model is pinned to revision {}, so only its secretRef and within "
                             "can change: create "
                             "a new DynamoModel, and name it in the workload's {}",
                             status->revision, weights::kAnnotation)});
}

}  // namespace dynamod::kinds
