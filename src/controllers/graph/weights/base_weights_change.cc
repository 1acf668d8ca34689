#include "controllers/graph/weights/base_weights_change.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "controllers/graph/render/agent_sidecar.h"
#include "protocol/engines/command_line.h"

namespace dynamod::controllers::graph {

namespace {

// A command that names no engine may spell the model in either engine's way.
engines::CommandLine line_with_model(const json::object& container) {
  engines::CommandLine line = engines::read_command_line(container, engines::EngineKind::kVllm);
  if (line.options.has(engines::Option::kModel)) return line;
  return engines::read_command_line(container, engines::EngineKind::kSglang);
}

std::string known_value(const engines::CommandLine& line, engines::Option option) {
  const engines::OptionValue* value = line.options.find(option);
  return value != nullptr && value->word.is_known ? value->word.text : "";
}

// The hub ignores the case of a name, and a directory may be written with a final slash.
std::string comparable_model(std::string model) {
  if (weights::is_repository_name(model)) return lower(model);
  while (model.ends_with('/')) model.pop_back();
  return model;
}

std::optional<std::string> model_change(const BaseWeights& before, const BaseWeights& after) {
  if (before.model.empty() || after.model.empty() ||
      comparable_model(before.model) == comparable_model(after.model))
    return std::nullopt;
  // A URL is not quoted, because it may contain a password.
  if (before.model.contains("://") || after.model.contains("://"))
    return "the engine's model argument changes";
  return fmt::format("the engine's model changes from {} to {}", before.model, after.model);
}

std::optional<std::string> revision_change(const BaseWeights& before, const BaseWeights& after) {
  if (before.revision.empty() || after.revision.empty()) return std::nullopt;
  constexpr std::size_t kShortCommit = 7;
  const bool is_same_commit =
      std::min(before.revision.size(), after.revision.size()) >= kShortCommit &&
      before.revision.find_first_not_of("0123456789abcdef") == std::string::npos &&
      (before.revision.starts_with(after.revision) || after.revision.starts_with(before.revision));
  if (before.revision == after.revision || is_same_commit) return std::nullopt;
  return fmt::format("the engine's --revision changes from {} to {}", before.revision,
                     after.revision);
}

// The first name counts as the main model, and adapters do not depend on the draft models after
// it. A list that only loses names has lost draft models, unless the model argument changes too.
std::optional<std::string> managed_change(const BaseWeights& before, const BaseWeights& after) {
  const auto is_new = [&](const weights::Reference& reference) {
    return std::ranges::count(before.managed, reference.name, &weights::Reference::name) == 0;
  };
  const weights::Reference& old = before.managed.front();
  const auto kept = std::ranges::find(after.managed, old.name, &weights::Reference::name);
  const auto added = std::ranges::find_if(after.managed, is_new);
  if (kept == after.managed.end() && added != after.managed.end()) {
    return fmt::format("the annotation {} changes from {} to {}", weights::kAnnotation, old.name,
                       added->name);
  }
  if (kept != after.managed.end() && !old.digest.empty() && !kept->digest.empty() &&
      old.digest != kept->digest)
    return fmt::format("the annotation {} has a new digest for {}", weights::kAnnotation, old.name);
  // Among several DynamoModels, the model argument selects the one that the engine serves.
  if (before.managed.size() == 1 && after.managed.size() == 1) return std::nullopt;
  return model_change(before, after);
}

std::optional<std::string> describe_change(const BaseWeights& before, const BaseWeights& after) {
  if (!before.managed.empty() && !after.managed.empty()) return managed_change(before, after);
  if (auto change = model_change(before, after)) return change;
  // With managed weights the revision is in the DynamoModel's source, so it cannot be compared.
  if (!before.managed.empty() || !after.managed.empty()) return std::nullopt;
  return revision_change(before, after);
}

}  // namespace

BaseWeights read_base_weights(const json::object& main_container,
                              std::string_view weights_annotation) {
  BaseWeights read;
  if (weights_annotation != "false")
    read.managed = weights::parse_references(weights_annotation).value_or(read.managed);
  const engines::CommandLine line = line_with_model(main_container);
  const bool is_unnamed = line.launcher == engines::Launcher::kUnnamed;
  if (is_unnamed && is_agent_container(main_container)) return read;
  read.model = known_value(line, engines::Option::kModel);
  // Without `command`, a first argument such as `serve` may belong to the image's entrypoint.
  if (is_unnamed && read.model == "serve") read.model.clear();
  const bool has_default = !line.options.has(engines::Option::kRevision) && line.is_complete();
  read.revision = has_default ? "main" : known_value(line, engines::Option::kRevision);
  return read;
}

std::optional<std::string> base_weights_warning(const BaseWeights& before,
                                                const BaseWeights& after) {
  const std::optional<std::string> change = describe_change(before, after);
  if (!change) return std::nullopt;
  return fmt::format(
      "The base weights change: {}. Existing adapters were trained for the old weights, and may "
      "answer poorly on the new ones without any error. See \"Move to a new base model\" in the "
      "manual (docs/new-base-model.md).",
      *change);
}

}  // namespace dynamod::controllers::graph
