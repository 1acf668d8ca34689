// The rules of vLLM, then those of SGLang.
#include "adapter/verify/engine_rules.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>

#include <fmt/format.h>

#include "adapter/verify/lora_options.h"
#include "adapter/verify/module_match.h"
#include "protocol/engines/adapter_modules.h"

namespace dynamod::adapter {

namespace {

using engines::AdapterForm;
using engines::Behavior;

constexpr std::size_t kTargetsInMessageMax = 10;

bool takes_form(AdapterForm form, const Findings& findings) {
  const auto* support = engines::form_support(findings.engine().kind(), form);
  return support != nullptr && support->versions.contains(findings.engine().version_or_assumed());
}

// `fault` is what the engine does without the flag for the form, which some version has.
void require_form(AdapterForm form, std::string_view fault, Findings& findings) {
  const engines::FormSupport& support = *engines::form_support(findings.engine().kind(), form);
  if (takes_form(form, findings))
    return findings.note(fmt::format("{} unless it runs with {}", fault, support.flag));
  findings.refuse_unsupported(fmt::format("{}; version {} and later take it with {}", fault,
                                          support.versions.since.text(), support.flag));
}

bool is_stacked_experts(const std::string& path, const LoraPair& pair) {
  return pair.a != nullptr && pair.a->shape.size() == 3 && path.contains(".experts.");
}

void refuse_foreign_tensor(const Tensor& tensor, const AdapterConfig& config, Findings& findings) {
  const std::string name = excerpt(tensor.name);
  if (!config.is_lora()) {
    return findings.refuse_unsupported(
        fmt::format("peft_type is \"{}\": engines serve \"LORA\" only", excerpt(config.peft_type)));
  }
  if (tensor.name.contains("lora_magnitude")) {
    return findings.refuse_unsupported(
        fmt::format("tensor {} is of DoRA: train with use_dora=False", name));
  }
  for (const LoraOption& option : lora_options()) {
    if (option.tensor_mark.empty() || !tensor.name.contains(option.tensor_mark)) continue;
    return findings.refuse_unsupported(
        fmt::format("{} cannot load tensor {}: train without {}, or merge the "
                    "adapter into the base model",
                    findings.engine_name(), name, option.key));
  }
  if (is_vocabulary(parent_of(tensor.name))) {
    return findings.refuse_unsupported(fmt::format(
        "it replaces the vocabulary ({}), which no engine serves: train embed_tokens and lm_head "
        "by target_modules, not modules_to_save, and add no tokens",
        name));
  }
  const std::string_view owner = leaf_of(parent_of(parent_of(tensor.name)));
  if (owner == "lora_A" || owner == "lora_B") {
    return findings.refuse_unsupported(fmt::format(
        "tensor {} still has the adapter's name in it: save with save_pretrained(), which removes "
        "\".{}\"",
        name, excerpt(leaf_of(parent_of(tensor.name)))));
  }
  findings.refuse_unsupported(fmt::format("tensor {} is no LoRA weight", name));
}

bool is_classification(const AdapterConfig& config) {
  return config.task_type == "SEQ_CLS" || config.task_type == "TOKEN_CLS";
}

void check_vllm_config(const AdapterConfig& config, const SortedTensors& tensors,
                       Findings& findings) {
  std::vector<std::string> saved = config.modules_to_save;
  constexpr AdapterForm kHead = AdapterForm::kClassificationHead;
  if ((!saved.empty() || !tensors.head.empty()) && !takes_form(kHead, findings)) {
    findings.refuse_unsupported(fmt::format(
        "it replaces whole modules (modules_to_save), which vLLM does only since {}, and only for "
        "score and classifier: train with target_modules alone",
        engines::form_support(findings.engine().kind(), kHead)->versions.since.text()));
  }
  if (is_classification(config) && findings.engine_has(Behavior::kIgnoresPreClassifier))
    std::erase(saved, "pre_classifier");
  const auto other = std::ranges::find_if(
      saved, [](const std::string& name) { return name != "score" && name != "classifier"; });
  if (other != saved.end() && *other == "pre_classifier" && tensors.others.empty()) {
    findings.refuse_by_default(
        "vLLM refuses \"pre_classifier\" in modules_to_save, where PEFT lists it for every "
        "classifier: remove it from adapter_config.json; the adapter has no weights for it" +
        findings.later_versions(Behavior::kIgnoresPreClassifier, "ignore it"));
  } else if (other != saved.end()) {
    findings.refuse_unsupported(
        fmt::format("it replaces whole modules (modules_to_save: {}), and vLLM replaces only score "
                    "and classifier: train with target_modules alone",
                    excerpt(fmt::format("{}", fmt::join(config.modules_to_save, ", ")))));
  }
  if (!tensors.biases.empty() && !takes_form(AdapterForm::kBias, findings)) {
    findings.refuse_unsupported(fmt::format("vLLM cannot load tensor {}: train without lora_bias",
                                            excerpt(tensors.biases.front()->name)));
  }
  if (config.bias != "none") {
    findings.refuse_unsupported(
        fmt::format("bias is \"{}\", which the engine cannot serve: train with bias=\"none\"",
                    excerpt(config.bias)));
  }
}

void check_vllm_head(const Tensor& tensor, const AdapterConfig& config, const Architecture* model,
                     Findings& findings) {
  const std::string name = excerpt(tensor.name);
  const auto& saved = config.modules_to_save;
  const bool is_assumed =
      is_classification(config) && findings.engine_has(Behavior::kAssumesClassifier);
  if (!is_assumed && std::ranges::find(saved, leaf_of(parent_of(tensor.name))) == saved.end()) {
    return findings.refuse_unsupported(
        fmt::format("tensor {} is no LoRA weight, and modules_to_save does not list it", name));
  }
  if (!tensor.name.ends_with(".weight")) return;
  if (tensor.shape.size() != 2) return findings.refuse(fmt::format("{} is no matrix", name));
  if (model == nullptr) return;
  const BaseModel& base = model->base;
  if (base.hidden != 0 && tensor.shape[1] != base.hidden) {
    findings.refuse(
        fmt::format("{} takes {} values, in the base model {}: the adapter was trained "
                    "for another base model",
                    name, tensor.shape[1], base.hidden));
  } else if (base.labels != 0 && tensor.shape[0] > base.labels) {
    findings.note(
        fmt::format("{0} has {1} labels, the base model {2}: vLLM refuses it unless it "
                    "runs with --max-lora-cls-labels {1}",
                    name, tensor.shape[0], base.labels));
  }
}

void check_vllm_outer_modules(const SortedTensors& tensors, const Architecture& model,
                              Findings& findings) {
  bool classifies = !tensors.head.empty();
  for (const auto& module : tensors.modules) classifies = classifies || is_classifier(module.first);
  if (classifies && !model.is_pooling && !model.base.class_name.empty()) {
    findings.note(
        fmt::format("it has a classification head, and the base model is a {}: vLLM "
                    "refuses it unless it runs with --convert classify",
                    excerpt(model.base.class_name)));
  }
}

void check_vllm_experts(const SortedTensors& tensors, const Architecture* model,
                        Findings& findings) {
  const ExpertLayout layout = model == nullptr ? ExpertLayout::kNone : model->expert_layout;
  std::map<std::string_view, std::uint64_t> pairs_by_block;
  bool has_fused = false;
  for (const auto& [path, pair] : tensors.modules) {
    if (layout != ExpertLayout::kNone && !path.contains(model->expert_path)) continue;
    if (const auto expert = split_at(path, ".experts.")) ++pairs_by_block[expert->before];
    if (!path.ends_with(".experts")) continue;
    if (!tensors.modules.contains(path + ".base_layer")) {
      return findings.refuse_by_default(
          fmt::format("{} adapts one parameter, and vLLM needs both: list gate_up_proj and "
                      "down_proj in target_parameters",
                      excerpt(path)));
    }
    has_fused = true;
  }
  if (layout == ExpertLayout::kPerExpert && has_fused) {
    require_form(AdapterForm::kOtherExpertLayout,
                 fmt::format("its experts are fused, and for a {} model vLLM expects a pair for "
                             "each expert: it refuses the adapter",
                             model->base.type),
                 findings);
  }
  if (layout == ExpertLayout::kFused && !pairs_by_block.empty()) {
    require_form(AdapterForm::kOtherExpertLayout,
                 fmt::format("it has a pair for each expert, and for a {} model vLLM expects them "
                             "fused: it refuses the adapter",
                             model->base.type),
                 findings);
  }
  if (layout == ExpertLayout::kNone) return;
  for (const auto& [block, pairs] : pairs_by_block) {
    if (pairs >= 3 * model->experts) continue;
    return findings.refuse_by_default(fmt::format(
        "{}.experts has {} pairs, and vLLM needs all three projections of all {} experts",
        excerpt(block), pairs, model->experts));
  }
}

void check_for_vllm(const AdapterConfig& config, const SortedTensors& tensors,
                    const Architecture* model, Findings& findings) {
  if (!tensors.others.empty()) refuse_foreign_tensor(*tensors.others.front(), config, findings);
  check_vllm_config(config, tensors, findings);
  for (const Tensor* tensor : tensors.head) check_vllm_head(*tensor, config, model, findings);
  if (model != nullptr) check_vllm_outer_modules(tensors, *model, findings);
  check_vllm_experts(tensors, model, findings);
  const auto stacked = std::ranges::find_if(tensors.modules, [](const auto& module) {
    return is_stacked_experts(module.first, module.second);
  });
  if (stacked == tensors.modules.end()) return;
  require_form(
      AdapterForm::kSharedExperts,
      fmt::format("its experts are stacked, as in {}: vLLM refuses it", excerpt(stacked->first)),
      findings);
}

void check_sglang_config(const AdapterConfig& config, Findings& findings) {
  if (config.peft_type.empty() || !config.is_lora()) {
    findings.refuse_by_default("SGLang needs \"peft_type\": \"LORA\" in adapter_config.json");
  }
  if (config.has_float_rank) {
    findings.refuse_unsupported(fmt::format(
        "SGLang fails on the first request unless r is an integer: write {}", config.rank));
  }
  const std::string& pattern = config.target_pattern;
  if (!config.lists_targets && pattern != "all" && pattern != "all-linear") {
    findings.refuse_by_default(
        "SGLang needs a list or \"all-linear\" as target_modules: list the modules' names in "
        "adapter_config.json");
  }
}

// SGLang compares the config's list with the modules for which it has slots.
void check_sglang_targets(const AdapterConfig& config, const Architecture* model,
                          Findings& findings) {
  const EngineLimits& engine = findings.engine();
  std::vector<std::string_view> slots =
      engines::fixed_targets(engine.kind(), engine.version_or_assumed());
  if (model != nullptr && model->is_complete && !model->is_multimodal) {
    std::erase_if(slots, [model](std::string_view target) {
      return !is_vocabulary(target) &&
             std::ranges::none_of(model->modules, [&](const auto& module) {
               return engines::target_of_entry(module.first) == target;
             });
    });
  }
  if (model != nullptr && model->base.sizes.contains("q_lora_rank")) std::erase(slots, "qkv_proj");
  std::set<std::string> others;
  for (const std::string& entry : config.target_modules) {
    if (others.size() < kTargetsInMessageMax &&
        std::ranges::find(slots, engines::target_of_entry(entry)) == slots.end())
      others.insert(excerpt(module_name(entry)));
  }
  if (others.empty()) return;
  findings.refuse_by_default(fmt::format(
      "SGLang has no slots for {}, and refuses an adapter whose target_modules lists them: train "
      "without them, and remove them from adapter_config.json",
      fmt::join(others, ", ")));
}

// SGLang stacks q, k and v into one module, and gate and up. It fills in only k and up.
void check_sglang_stacks(const SortedTensors& tensors, const Architecture* model,
                         Findings& findings) {
  for (const auto& [path, pair] : tensors.modules) {
    if (is_stacked_experts(path, pair) && pair.b != nullptr && !pair.b->shape.empty() &&
        pair.a->shape.front() != pair.b->shape.front()) {
      require_form(AdapterForm::kSharedExperts,
                   "its experts share a factor: SGLang adapts only the first expert", findings);
    }
    if (is_fused_experts(path) && !findings.engine_has(Behavior::kSkipsUnknownWeights)) {
      return findings.refuse_unsupported(fmt::format(
          "SGLang cannot serve fused experts ({}): train a pair for each expert instead "
          "of target_parameters",
          excerpt(path)));
    }
    const auto message = [&](std::string_view other) {
      return fmt::format("SGLang cannot serve {} without {}: add it to target_modules",
                         excerpt(path), other);
    };
    if (leaf_of(path) == "q_proj" &&
        !tensors.modules.contains(fmt::format("{}.v_proj", parent_of(path)))) {
      if (model == nullptr || !model->modules.contains("self_attn.kv_b_proj"))
        return findings.refuse_by_default(message("v_proj"));
      return findings.refuse_by_default(
          "SGLang cannot serve q_proj of latent attention: leave it out of target_modules");
    }
    // Before 1.0 these load, and the first request ends the server.
    const std::string_view head = missing_stack_head(path, tensors, model);
    if (!head.empty() && !findings.engine_has(Behavior::kSkipsUnknownWeights))
      return findings.refuse_unsupported(message(head));
  }
}

void check_for_sglang(const AdapterConfig& config, const SortedTensors& tensors,
                      const Architecture* model, Findings& findings) {
  // Outside the layers, it drops what it does not know; since 1.0 also inside, if no projection has
  // it.
  const auto in_layer = std::ranges::find_if(tensors.others, [&](const Tensor* tensor) {
    if (findings.engine_has(Behavior::kSkipsUnknownWeights) && !tensor->name.contains("_proj"))
      return false;
    return split_at(tensor->name, "layers.").has_value();
  });
  if (in_layer != tensors.others.end()) {
    refuse_foreign_tensor(**in_layer, config, findings);
  } else if (!tensors.others.empty()) {
    findings.note(fmt::format("SGLang drops tensor {}, which is no LoRA weight",
                              excerpt(tensors.others.front()->name)));
  }
  check_sglang_config(config, findings);
  check_sglang_targets(config, model, findings);
  check_sglang_stacks(tensors, model, findings);
}

}  // namespace

void check_engine_rules(const AdapterConfig& config, const SortedTensors& tensors,
                        const Architecture* model, Findings& findings) {
  switch (findings.engine().loader) {
    case Loader::kVllm:
      check_for_vllm(config, tensors, model, findings);
      break;
    case Loader::kSglang:
      check_for_sglang(config, tensors, model, findings);
      break;
  }
}

}  // namespace dynamod::adapter
