// Builds a manifest from the command's arguments.
#include "ui/plugin/new_model.h"

#include <algorithm>
#include <cctype>
#include <span>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/timestamp.h"
#include "kube/encode.h"
#include "kube/selector.h"
#include "kube/validation.h"
#include "protocol/lora/source_uri.h"

namespace dynamod::ui {

namespace {

constexpr std::size_t kBasesShownMax = 10;

const std::string& client_name_of(const NewModel& model) {
  return model.model_name.empty() ? model.name : model.model_name;
}

json::object placement_manifest(const NewModel& model) {
  json::object placement;
  if (model.replicas) placement["policy"] = "Replicas";
  if (model.max_replicas) placement["policy"] = "OnDemand";
  if (!model.policy.empty()) placement["policy"] = model.policy;
  if (model.replicas) placement["replicas"] = *model.replicas;
  if (model.max_replicas) placement["maxReplicas"] = *model.max_replicas;
  return placement;
}

}  // namespace

std::string object_name_for(const std::string& name) {
  if (kube::is_dns_subdomain(name)) return name;
  std::string derived;
  for (const char c : name) {
    if (std::isalnum(static_cast<unsigned char>(c)) != 0) {
      derived += static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    } else if (!derived.empty() && !derived.ends_with('-')) {
      derived += '-';
    }
  }
  if (derived.ends_with('-')) derived.pop_back();
  return kube::is_dns_subdomain(derived) ? derived : "";
}

void complete_base_model(NewModel& model) {
  if (model.model_name.empty()) model.model_name = model.base;
  const auto uri = lora::parse_source_uri(model.source.uri);
  if (model.model_name.empty() && !model.name.contains('/') && uri &&
      uri->scheme == lora::SourceScheme::kHf)
    model.model_name = lora::hub_repository(*uri);
  if (model.base.empty()) model.base = client_name_of(model);
}

std::string weights_usage_text(const NewModel& model, const ShellCommands& commands) {
  const std::string name = object_name_for(model.name);
  return fmt::format(
      "Its files are fetched when a workload names it. The engine's model argument must be {}.\n"
      "  for a graph:          {}\n"
      "  for another workload: dynamod inject -f FILE --weights {}\n",
      kube::quote(client_name_of(model)),
      commands.kubectl({"annotate", "--overwrite", "dynamographdeployment", "GRAPH",
                        "dynamod.dev/weights=" + name}),
      name);
}

json::object model_manifest(const NewModel& model) {
  json::object metadata{{"name", object_name_for(model.name)}};
  if (!model.ns.empty()) metadata["namespace"] = model.ns;
  json::object spec{{"modelName", client_name_of(model)},
                    {"baseModelName", model.base},
                    {"modelType", kube::enum_text(model.type)}};
  spec["source"] = kube::to_json(model.source);
  if (json::object placement = placement_manifest(model); !placement.empty())
    spec["placement"] = std::move(placement);
  const kube::ResourceType& type = kinds::DynamoModel::kType;
  return {{"apiVersion", type.api_version()},
          {"kind", type.kind},
          {"metadata", std::move(metadata)},
          {"spec", std::move(spec)}};
}

bool awaits_first_load(const kinds::DynamoModel& model) {
  const auto& accepted = model.status.accepted;
  return model.spec.policy() == kinds::PlacementPolicy::kOnDemand &&
         model.spec.placement->kept_copies() == 0 && (!accepted || accepted->digest.empty());
}

json::object added_annotations(const kinds::DynamoModel& model, WallTime now) {
  json::object annotations;
  annotations[kinds::kIfLostAnnotation] = kinds::kIfLostFails;
  if (awaits_first_load(model)) annotations[kinds::kRetryAnnotation] = format_micro_time(now);
  return annotations;
}

Result<std::string> only_base(const std::vector<std::string>& bases, const std::string& ns) {
  if (bases.size() == 1) return bases.front();
  if (bases.empty()) {
    return fail(Error::Kind::kInvalid,
                fmt::format("--base is required, because namespace {} has no workers", ns));
  }
  return fail(
      Error::Kind::kInvalid,
      fmt::format("--base is required, because namespace {} has {} base models: {}", ns,
                  bases.size(),
                  fmt::join(std::span(bases).first(std::min(bases.size(), kBasesShownMax)), ", ")));
}

std::string name_taken_text(const NewModel& wanted, const kinds::DynamoModel& existing,
                            const ShellCommands& commands) {
  const std::string name(existing.metadata.name);
  const std::string taken = fmt::format("dynamomodel/{} already exists", name);
  if (existing.metadata.deleting()) {
    return fmt::format("{}, and is being deleted. Wait for that:\n  {}", taken,
                       commands.kubectl({"wait", "--for=delete", "dynamomodel/" + name}));
  }
  const kinds::DynamoModelSpec& spec = existing.spec;
  if (!spec.source || spec.model_name != client_name_of(wanted) ||
      spec.base_model_name != wanted.base) {
    return fmt::format(
        "{}, as {} on {}. Choose another NAME; --model-name sets the one for clients.", taken,
        kube::quote(spec.model_name), kube::quote(spec.base_model_name));
  }
  if (spec.model_type == kinds::ModelType::kBase && *spec.source != wanted.source) {
    return fmt::format(
        "{}, with another source. New weights are a new model: choose another NAME, and name that "
        "in the workload's dynamod.dev/weights.",
        taken);
  }
  const bool is_fixed = spec.model_type != kinds::ModelType::kLora || !spec.source->digest.empty();
  if (*spec.source == wanted.source && is_fixed) {
    return fmt::format("{}, with this source. To change other fields:\n  {}", taken,
                       commands.kubectl({"edit", "dynamomodel", name}));
  }
  kinds::ModelSource source = wanted.source;
  if (lora::redact_uri(source.uri) != source.uri) source.uri = "URI";
  // The user's old pin would refuse the new content, and must not be dropped unasked.
  if (source.digest.empty() && !spec.source->digest.empty()) source.digest = "DIGEST";
  std::vector<std::string> set{"set", name, source.uri};
  if (!source.digest.empty()) set.insert(set.end(), {"--digest", source.digest});
  if (source.secret_ref) set.insert(set.end(), {"--secret", source.secret_ref->name});
  if (*spec.source == wanted.source) {
    return fmt::format(
        "{}, with this source. To serve its present files:\n  {}\nTo change other fields:\n  {}",
        taken, commands.plugin(set), commands.kubectl({"edit", "dynamomodel", name}));
  }
  std::vector<std::string> canary = set;
  canary.insert(canary.begin() + 3, {"--weight", "10"});
  canary.insert(canary.begin(), "canary");
  return fmt::format(
      "{}. To try the new source on a share of the requests:\n  {}\nTo replace the source:\n  {}",
      taken, commands.plugin(canary), commands.plugin(set));
}

}  // namespace dynamod::ui
