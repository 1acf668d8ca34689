#include "controllers/graph/weights/weights_engine.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/document/json_fields.h"
#include "controllers/graph/injection/agent_resources.h"
#include "controllers/graph/render/agent_sidecar.h"
#include "controllers/graph/render/pod_parts.h"
#include "controllers/graph/weights/weights_choice.h"
#include "kinds/graph/pod_template.h"
#include "protocol/engines/command_edit.h"
#include "protocol/engines/hub_cache.h"

namespace dynamod::controllers::graph {

namespace {

// Dynamo's other workers, such as dynamo.trtllm, spell the model as SGLang does.
engines::CommandLine weights_line(const kinds::Component& component, std::string_view framework) {
  const json::object& main = kinds::main_container(component.pod_template);
  return engines::read_command_line(
      main, engine_of(main, framework).value_or(engines::EngineKind::kSglang));
}

// Null if the option is not given, or was only guessed from a script's text.
const engines::OptionValue* stated_option(const engines::CommandLine& line,
                                          engines::Option option) {
  const bool is_guess =
      line.form == engines::CommandForm::kScript && line.launcher == engines::Launcher::kUnnamed;
  return is_guess ? nullptr : line.options.find(option);
}

std::string literal_option(const engines::CommandLine& line, engines::Option option) {
  const engines::OptionValue* value = stated_option(line, option);
  return value != nullptr && value->is_final && value->word.is_known ? value->word.text : "";
}

// Without `command`, a first argument such as `serve` may belong to the image's entrypoint.
EngineModel stated_model(const engines::CommandLine& line) {
  EngineModel model{literal_option(line, engines::Option::kModel),
                    literal_option(line, engines::Option::kRevision)};
  if (line.launcher == engines::Launcher::kUnnamed && model.name == "serve") model.name.clear();
  return model;
}

bool is_path_or_url(const engines::Word& model) {
  if (model.is_known) return !model.text.empty() && !weights::is_repository_name(model.text);
  return model.text.starts_with('/') || model.text.starts_with('.') || model.text.contains(':');
}

bool loses_served_name(const kinds::Component& component, const engines::CommandLine& line) {
  const json::object& main = kinds::main_container(component.pod_template);
  return engines::labels_metrics_with_path(line) && !is_agent_container(main) &&
         !runs_dynamo(main) && !is_beside_dynamo(agent_role(component));
}

// The model argument, in a form that is safe in the engine's command; "" if there is none.
std::string served_name_value(const engines::CommandLine& line) {
  if (std::string name = stated_model(line).name; weights::is_repository_name(name)) return name;
  const engines::OptionValue* model = line.options.find(engines::Option::kModel);
  if (model == nullptr || line.form != engines::CommandForm::kDirect ||
      !model->word.comes_from(engines::Origin::Kind::kVariable))
    return "";
  return fmt::format("$({})", model->word.origin.name);
}

std::string repositories_warning(const engines::HubFlags& flags, const std::string& model,
                                 std::size_t listed) {
  std::set<std::string> repositories;
  std::vector<std::string> naming;
  for (const engines::HubFlag& flag : flags.models) {
    if (flag.value != model && weights::is_repository_name(flag.value) &&
        repositories.insert(flag.value).second)
      naming.push_back(fmt::format("{} ({})", flag.value, flag.name));
  }
  if (repositories.size() < listed) return "";
  return fmt::format(
      "its engine is offline, and also needs {}: add a base DynamoModel for each to the annotation "
      "{}, after a comma",
      fmt::join(naming, " and "), weights::kAnnotation);
}

// Larger defaults could make pods unschedulable that fit today.
void warn_of_agent_limits(json::object pod_spec, const json::object& engine,
                          std::vector<std::string>& warnings) {
  constexpr std::int64_t kLargeEngineCpus = 4;
  const json::object* own = find_agent(pod_spec);
  if (own != nullptr && own->contains("resources")) return;
  const json::object resources = agent_resources(pod_spec, engine, AgentRole::kCarrier);
  if (positive_quantity(resources, "limits.cpu") == 1 &&
      positive_quantity(engine, "resources.limits.cpu") >= kLargeEngineCpus) {
    warnings.emplace_back(
        "in this Guaranteed pod the agent has less than one CPU, so 100 GB of weights take at "
        "least five minutes: "
        "give the container dynamod-agent a resources.limits.cpu of 4, with the same request");
  }
  const json::object* volume = named(array_in(pod_spec, "volumes"), weights::kFilesVolume);
  if (volume != nullptr && text_at(*volume, "emptyDir.medium") == "Memory" &&
      positive_quantity(resources, "limits.memory")) {
    warnings.emplace_back(
        "weights in memory count against the agent's memory limit, which leaves them 256Mi: "
        "give the container dynamod-agent a resources.limits.memory of the model's size plus "
        "512Mi");
  }
}

}  // namespace

EngineModel engine_model_of(const kinds::Component& component, std::string_view framework) {
  if (is_agent_container(kinds::main_container(component.pod_template))) return {};
  return stated_model(weights_line(component, framework));
}

void keep_served_name(kinds::Component& component, std::string_view framework) {
  const engines::CommandLine line = weights_line(component, framework);
  // The flag would override a name in a configuration file.
  if (!loses_served_name(component, line) || !line.is_complete()) return;
  const std::vector words{std::string(engines::kServedNameFlag), served_name_value(line)};
  if (!words.back().empty())
    engines::insert_flags(make_main_container(component.pod_template), line, words);
}

Result<> check_weights_engine(const kinds::Component& component, std::string_view framework) {
  const auto refuse = [](const std::string& cause) {
    return fail(Error::Kind::kInvalid,
                fmt::format("with the annotation {}, {}", weights::kAnnotation, cause));
  };
  const kube::ObjectMeta pod{.annotations = kinds::template_annotations(component.pod_template)};
  if (pod.annotation(kAgent) == "false") {
    return refuse(fmt::format(
        R"(an agent fetches the weights: remove the annotation {}: "false", or set {} to "false" )"
        "on this worker",
        kAgent, weights::kAnnotation));
  }
  const engines::CommandLine line = weights_line(component, framework);
  if (is_agent_container(kinds::main_container(component.pod_template))) {
    if (line.launcher == engines::Launcher::kUnnamed) return {};
    return refuse(
        "the engine must wait for the agent, so they cannot share a container: remove the agent "
        "from the engine's command");
  }
  const engines::OptionValue* model = stated_option(line, engines::Option::kModel);
  if (model != nullptr && is_path_or_url(model->word)) {
    // The message does not quote the argument, because a URL may contain a password.
    return refuse(
        "the engine's model argument must be a name such as Qwen/Qwen3-8B, not a path or a URL: "
        "write the DynamoModel's spec.modelName there, and the location in its spec.source.uri");
  }
  const std::string setting = engines::setting_against_cache(line, kWeightsHubPath);
  if (setting.empty()) return {};
  return refuse(fmt::format(
      "the engine reads its model offline from {}, and its {} would bypass that: remove {}",
      kWeightsHubPath, setting, setting));
}

std::vector<std::string> weights_warnings(const kinds::Component& component,
                                          std::string_view framework) {
  const json::object& main = kinds::main_container(component.pod_template);
  const Result<WeightsChoice> choice = read_weights_choice(component);
  if (!choice || is_agent_container(main)) return {};
  const engines::CommandLine line = weights_line(component, framework);
  const engines::HubFlags flags = engines::further_hub_flags(main, line);
  const EngineModel model = stated_model(line);
  std::vector<std::string> warnings;
  if (std::string text = repositories_warning(flags, model.name, choice->references.size());
      !text.empty())
    warnings.push_back(std::move(text));
  for (const engines::HubFlag& flag : flags.revisions) {
    if (flag.value == "main" || flag.value == model.revision) continue;
    warnings.push_back(fmt::format(
        "its engine is offline, and has only the pinned revision of each model: remove {}, unless "
        "it names that revision",
        flag.name));
  }
  for (const engines::HubFlag& flag : flags.adapters) {
    if (!flag.value.contains('/') || !weights::is_repository_name(flag.value)) continue;
    warnings.push_back(
        fmt::format("its engine is offline, and cannot download {} ({}): declare that adapter as a "
                    "DynamoModel instead",
                    flag.value, flag.name));
  }
  warn_of_agent_limits(kinds::template_spec(component.pod_template), main, warnings);
  if (loses_served_name(component, line)) {
    warnings.push_back(fmt::format(
        "offline, vLLM labels its metrics with a path in place of the model's name: give it {}, "
        "unless its configuration does",
        engines::kServedNameFlag));
  }
  return warnings;
}

}  // namespace dynamod::controllers::graph
