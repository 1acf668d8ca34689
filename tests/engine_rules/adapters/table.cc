// Prints the rules for adapters. "loader" has those that the test checks by running an engine.
// With further arguments, pairs of directories BASE ADAPTER, it prints the verdicts of the code
// behind `dynamod check` instead, which saves starting that program thousands of times.
#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "adapter/verify/architectures.h"
#include "adapter/verify/inspect.h"
#include "adapter/verify/inspector.h"
#include "adapter/verify/judge.h"
#include "adapter/verify/tensor_names.h"
#include "base/document/json.h"
#include "print_table.h"
#include "protocol/engines/adapter_modules.h"
#include "protocol/engines/base_models.h"
#include "protocol/engines/engine_traits.h"
#include "protocol/engines/engine_version.h"
#include "protocol/engines/rule_scope.h"

namespace dynamod::engines {
namespace {

json::object loader_rules(EngineKind engine, EngineVersion version) {
  using enum Behavior;
  json::array behaviors;
  for (const Behavior behavior :
       {kReadsPeftOptions, kTakesTextOnlyNames, kAssumesClassifier, kSkipsEmbeddings,
        kTakesShortEmbedding, kIgnoresPreClassifier, kSkipsUnknownWeights})
    behaviors.emplace_back(has_behavior(engine, version, behavior));
  json::array rules;
  for (const ModuleRule& rule : all_module_rules()) {
    if (rule.engine == engine && rule.evidence == Evidence::kExecuted &&
        rule.versions.contains(version))
      rules.push_back(json::array{rule.types, rule.names});
  }
  json::array targets;
  for (const std::string_view target : fixed_targets(engine, version)) targets.emplace_back(target);
  return {{"behaviors", behaviors}, {"rules", rules}, {"targets", targets}};
}

// By model type. A multimodal type has those of its decoder.
json::object known_modules() {
  json::object modules;
  for (const std::string_view type : adapter::known_model_types()) {
    json::array names;
    for (const auto& module : adapter::architecture_of({.type = std::string(type)}).modules)
      names.emplace_back(adapter::leaf_of(module.first));
    modules[type] = std::move(names);
  }
  return modules;
}

json::value adapter_table(EngineKind engine, EngineVersion version) {
  json::array classes;
  for (const ClassWithoutLora& row : classes_without_lora(engine)) {
    if (row.versions.contains(version)) classes.emplace_back(row.name);
  }
  json::array prompt_only;
  for (const ModuleRule* rule : module_rules(engine, version, {})) {
    if (rule->handling == Handling::kPromptOnly) prompt_only.emplace_back(rule->names);
  }
  json::array flags;
  for (const AdapterForm form : {AdapterForm::kOtherExpertLayout, AdapterForm::kSharedExperts}) {
    const FormSupport* support = form_support(engine, form);
    if (support != nullptr && support->versions.contains(version))
      flags.emplace_back(support->flag);
  }
  json::array prefixed;
  for (const std::string_view type : adapter::known_model_types()) {
    if (adds_model_prefix(engine, version, type)) prefixed.emplace_back(type);
  }
  const FormSupport* bias = form_support(engine, AdapterForm::kBias);
  const FormSupport* head = form_support(engine, AdapterForm::kClassificationHead);
  return json::object{{"loader", loader_rules(engine, version)},
                      {"modules", known_modules()},
                      {"classesWithoutLora", classes},
                      {"promptOnly", prompt_only},
                      {"flags", flags},
                      {"takesBias", bias != nullptr && bias->versions.contains(version)},
                      {"addsPrefix", prefixed},
                      {"takesHead", head != nullptr && head->versions.contains(version)}};
}

json::object verdict(const adapter::EngineLimits& engine, const char* base, const char* directory) {
  adapter::Inspector inspector({.engine = engine, .base = adapter::read_base_config(base).value()});
  const auto inspected = inspector.inspect(directory, "");
  adapter::AdapterReport report = inspected.value_or(adapter::AdapterReport());
  if (!inspected) report.problems.push_back({.message = inspected.error().message});
  json::array problems;
  for (const auto& problem : report.problems)
    problems.push_back(json::object{{"message", problem.message}});
  json::object skipped;
  for (const auto& [name, count] : report.skipped) skipped[name] = count;
  return {{"ok", problems.empty()},
          {"problems", problems},
          {"notes", json::array(report.notes.begin(), report.notes.end())},
          {"hasEffect", report.has_effect},
          {"skippedModules", skipped}};
}

int print_verdicts(std::span<char*> arguments) {
  const bool is_sglang = std::string_view(arguments[1]) == "sglang";
  const adapter::EngineLimits engine{
      .rank_max = 16,
      .loader = is_sglang ? adapter::Loader::kSglang : adapter::Loader::kVllm,
      .version = parse_engine_version(arguments[2])};
  json::array verdicts;
  for (std::size_t i = 3; i + 1 < arguments.size(); i += 2)
    verdicts.push_back(verdict(engine, arguments[i], arguments[i + 1]));
  fmt::print("{}\n", base::encode_json(verdicts));
  return 0;
}

}  // namespace
}  // namespace dynamod::engines

int main(int argc, char** argv) {
  if (argc > 3) return dynamod::engines::print_verdicts({argv, static_cast<std::size_t>(argc)});
  return dynamod::engines::print_table(argc, argv, dynamod::engines::adapter_table);
}
