// The order of the rules, and those that hold for every engine: values, types and options.
#include "adapter/verify/judge.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "adapter/verify/base_match.h"
#include "adapter/verify/engine_rules.h"
#include "adapter/verify/lora_options.h"
#include "adapter/verify/module_rules.h"
#include "adapter/verify/module_support.h"
#include "adapter/verify/slot_use.h"
#include "adapter/verify/weight_scan.h"
#include "protocol/engines/base_models.h"

namespace dynamod::adapter {

namespace {

using engines::Behavior;

void check_values(const std::vector<Tensor>& tensors, Findings& findings) {
  const auto first = std::ranges::find(tensors, Values::kNotFinite, &Tensor::values);
  if (first == tensors.end()) return;
  findings.refuse(
      fmt::format("{} of its tensors, such as {}, hold NaN or infinite values: the training "
                  "diverged or overflowed; take an earlier checkpoint",
                  std::ranges::count(tensors, Values::kNotFinite, &Tensor::values),
                  excerpt(first->name)));
}

// Engines convert whatever PyTorch can to their own type.
void check_dtypes(const std::set<std::string>& dtypes, Findings& findings) {
  for (const std::string& dtype : dtypes) {
    if (is_float_dtype(dtype)) continue;
    if (dtype.starts_with('I') || dtype.starts_with('U') || dtype == "BOOL") {
      findings.note(fmt::format("it has weights of type {}, which the engine takes as plain "
                                "numbers: if they are quantized, save them as floats",
                                dtype));
    } else {
      findings.refuse(fmt::format("it has weights of type {}: save them as BF16, F16 or F32", dtype));
    }
  }
}

Treatment treatment_by(Loader loader, const LoraOption& option) {
  switch (loader) {
    case Loader::kVllm:
      return option.vllm;
    case Loader::kSglang:
      return option.sglang;
  }
  std::unreachable();
}

void report_option(const LoraOption& option, const AdapterConfig& config, Findings& findings) {
  const EngineLimits& engine = findings.engine();
  const bool is_vllm = engine.loader == Loader::kVllm;
  if (treatment_by(engine.loader, option) == Treatment::kHonoured) return;
  if (is_vllm && option.key == "modules_to_save") return;  // a classification head
  const Treatment later = treatment_since_vllm_032(option, config);
  std::string versions;
  if (is_vllm && later != option.vllm) {
    const bool is_honoured = later == Treatment::kHonoured;
    if (findings.engine_has(Behavior::kReadsPeftOptions)) {
      if (is_honoured) return;
      return findings.refuse_unsupported(fmt::format("vLLM {} refuses {}, because otherwise {}", engine.version->text(), option.key, option.consequence));
    }
    versions = findings.later_versions(Behavior::kReadsPeftOptions, is_honoured ? "honour it" : "refuse it");
  }
  findings.warn(lora::kIgnoredSetting, fmt::format("{} ignores {}: {}{}", findings.engine_name(), option.key, option.consequence, versions));
}

void check_options(const AdapterConfig& config, const SortedTensors& tensors, Findings& findings) {
  std::vector<std::string> keys = config.options;
  if (!tensors.biases.empty() && !config.uses("lora_bias")) keys.emplace_back("lora_bias");
  for (const std::string& key : keys) {
    if (const LoraOption* option = find_lora_option(key)) {
      report_option(*option, config, findings);
    } else {
      const std::string message =
          fmt::format("{} ignores {}: if it changes the computation, the adapter is not "
                      "served as it was trained", findings.engine_name(), excerpt(key));
      // Most keys that end in _config only concern training.
      key.ends_with("_config") ? findings.note(message) : findings.warn(lora::kIgnoredSetting, message);
    }
  }
  constexpr std::string_view kInit = "init_lora_weights";
  if (findings.engine_has(Behavior::kReadsPeftOptions) && !config.uses(kInit) &&
      treatment_since_vllm_032(*find_lora_option(kInit), config) == Treatment::kRefused) {
    findings.refuse_unsupported(fmt::format("vLLM {} does not know the initialisation \"{}\": set {} to true",
                                findings.engine().version->text(),
                                excerpt(config.init_method), kInit));
  }
}

// Engines go by the tensors, so this only hints at mixed-up files.
void note_other_targets(const AdapterConfig& config, const SortedTensors& tensors,
                        Findings& findings) {
  if (config.target_modules.empty() || tensors.modules.empty()) return;
  std::set<std::string_view> targets;
  for (const std::string& target : config.target_modules) targets.insert(leaf_of(target));
  for (const auto& [path, pair] : tensors.modules) {
    if (targets.contains(leaf_of(path)) || is_fused_experts(path)) return;
  }
  findings.note(fmt::format(
      "none of its modules ({}, ...) is one of target_modules ({}): weights and "
      "adapter_config.json may belong to different adapters",
      excerpt(tensors.modules.begin()->first), excerpt(fmt::format("{}", fmt::join(targets, ", ")))));
}

void check_base_class(const BaseModel& base, Findings& findings) {
  const EngineLimits& engine = findings.engine();
  const auto refusal = base_model_refusal(base, engine);
  // An agent's engine has started, so its flags have avoided the fault.
  if (!refusal || engine.setup == EngineLimits::Setup::kUnknown) return;
  switch (engine.loader) {
    case Loader::kVllm:
      return findings.refuse_unsupported(*refusal);
    case Loader::kSglang:
      return findings.note(*refusal);
  }
}

void note_limits_of_check(const Architecture* model, Findings& findings) {
  const EngineLimits& engine = findings.engine();
  // An agent logs the first two once, not for each adapter.
  const bool is_agent = engine.setup == EngineLimits::Setup::kUnknown;
  if (!is_agent && engines::is_newer_than_known(engine.kind(), engine.version)) {
    findings.note(fmt::format("{} {} is newer than these rules, which are those of {}",
                              findings.engine_name(), engine.version->text(),
                              engines::traits_of(engine.kind()).versions.newest.text()));
  }
  if (model == nullptr) {
    if (is_agent) return;
    findings.note("shapes were not compared with the base model, whose config.json is not known");
    return;
  }
  if (model->modules.empty()) {
    findings.note(
        fmt::format("most shapes were not compared with the base model: its type \"{}\" is not known",
                    excerpt(model->base.type)));
  }
  if (model->is_multimodal && model->prefixes.empty()) {
    findings.note(fmt::format("tensor names were not compared with the base model: its type \"{}\" "
                              "is not known, and names of its text model alone may match nothing",
                              excerpt(model->base.outer_type)));
  }
}

}  // namespace

Loader loader_of(engines::EngineKind engine) {
  switch (engine) {
    case engines::EngineKind::kVllm:
    case engines::EngineKind::kDynamo:
    case engines::EngineKind::kMock:
      return Loader::kVllm;
    case engines::EngineKind::kSglang:
      return Loader::kSglang;
  }
  std::unreachable();
}

engines::EngineKind EngineLimits::kind() const {
  switch (loader) {
    case Loader::kVllm:
      return engines::EngineKind::kVllm;
    case Loader::kSglang:
      return engines::EngineKind::kSglang;
  }
  std::unreachable();
}

std::string_view EngineLimits::name() const {
  switch (loader) {
    case Loader::kVllm:
      return "vLLM";
    case Loader::kSglang:
      return "SGLang";
  }
  std::unreachable();
}

lora::AdapterSummary AdapterReport::summary() const {
  lora::AdapterSummary all{.rank = rank};
  for (const lora::AnswerWarning& warning : warnings) all.warn(warning.reason, warning.message);
  return all;
}

std::optional<std::string> base_model_refusal(const BaseModel& base, const EngineLimits& engine) {
  const engines::EngineVersion version = engine.version_or_assumed();
  const auto* row = engines::find_class_without_lora(engine.kind(), version, base.class_name);
  if (row == nullptr) return std::nullopt;
  if (engine.loader == Loader::kSglang) {
    return fmt::format("SGLang {} fails to start with --lora-target-modules all, which dynamod "
                       "passes by default, for the base model's class, {}: list only the adapter's "
                       "modules in that flag, or use vLLM", version.text(), base.class_name);
  }
  const std::string upgrade =
      row->later == engines::LaterVersions::kSupportLora
          ? fmt::format("use version {} or later, or ", row->versions.before->text())
          : "";
  return fmt::format("{} {} does not support LoRA for the base model's class, {}, and fails to "
                     "start with it: {}merge the adapter into the base model",
                     engine.name(), version.text(), base.class_name, upgrade);
}

AdapterReport judge_adapter(AdapterConfig config, const std::vector<Tensor>& tensors,
                            const Expected& expected) {
  AdapterReport report;
  report.config = std::move(config);
  for (const Tensor& tensor : tensors) {
    report.dtypes.insert(tensor.dtype);
    report.weight_bytes += tensor.size_bytes;
  }
  std::optional<Architecture> architecture;
  if (expected.base) architecture = architecture_of(*expected.base);
  Findings findings(report, expected.engine);
  if (architecture && findings.engine_has(Behavior::kTakesTextOnlyNames))
    add_text_only_names(*architecture);
  if (architecture && !architecture->is_multimodal &&
      engines::adds_model_prefix(expected.engine.kind(), expected.engine.version_or_assumed(),
                                 architecture->base.type))
    architecture->prefixes.emplace_back("");
  const Architecture* model = architecture ? &*architecture : nullptr;
  const auto renames = engines::module_renames(expected.engine.kind(), types_of(model));
  const SortedTensors sorted = sort_tensors(tensors, expected.engine.loader, renames);

  check_base_name(report.config, expected, findings);
  if (expected.base) check_base_class(*expected.base, findings);
  if (report.config.use_dora) {
    findings.refuse_unsupported("it is a DoRA adapter, which the engine cannot serve: train with use_dora=False");
  }
  check_engine_rules(report.config, sorted, model, findings);
  check_dtypes(report.dtypes, findings);
  check_values(tensors, findings);
  check_modules(sorted, model, report, findings);
  check_slots(sorted, model, report, findings);
  if (sorted.modules.empty() && report.problems.empty()) {
    findings.refuse("no tensor in it is a LoRA weight (lora_A, lora_B): nothing would change");
  }
  if (report.problems.empty()) {
    check_options(report.config, sorted, findings);
    note_other_targets(report.config, sorted, findings);
    if (report.rank != 0 && report.rank != report.config.rank && !report.config.has_rank_pattern) {
      findings.note(fmt::format("adapter_config.json says r={}, the largest module has {}",
                                report.config.rank, report.rank));
    }
  }
  note_limits_of_check(model, findings);
  return report;
}

}  // namespace dynamod::adapter
