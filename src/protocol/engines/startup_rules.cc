// The conditions, then the table that names them.
#include "protocol/engines/startup_rules.h"

#include <algorithm>
#include <initializer_list>
#include <utility>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "protocol/engines/engine_slots.h"

namespace dynamod::engines {

namespace {

using enum Certainty;
using Values = std::initializer_list<std::string_view>;

// A size that an unreadable word may replace is still more likely than any other.
std::optional<std::int64_t> product_of(const Options& options,
                                       std::initializer_list<Option> factors) {
  std::int64_t product = 1;
  for (const Option factor : factors) {
    const OptionValue* value = options.find(factor);
    const std::int64_t size = value == nullptr ? 1 : value->word.number().value_or(0);
    if (size < 1 || size > kParallelSizeMax) return std::nullopt;
    product *= size;
  }
  return product;
}

Certainty certain_if(bool condition) {
  return condition ? kCertain : kNo;
}

// `test` judges the option's text. An option that is not given does not pass.
Certainty passes(const Options& options, Option option, const auto& test) {
  const OptionValue* value = options.find(option);
  if (value == nullptr) return kNo;
  if (!value->word.is_known) return kPossible;
  return std::min(certain_if(test(value->word)), value->is_final ? kCertain : kPossible);
}

template <Option kOption>
Certainty is_on(const Options& options) {
  return certain_if(options.is_on(kOption));
}

template <Option kOption>
Certainty exceeds_one(const Options& options) {
  return passes(options, kOption, [](const Word& word) { return word.number() > 1; });
}

Certainty is_one_of(const Options& options, Option option, Values values) {
  return passes(options, option, [values](const Word& word) {
    return std::ranges::count(values, lower(word.text)) != 0;
  });
}

Certainty is_none_of(const Options& options, Option option, Values values) {
  return passes(options, option, [values](const Word& word) {
    return std::ranges::count(values, lower(word.text)) == 0;
  });
}

// vLLM's LoRA layer for experts makes its own checks, and exists only if the experts are targets.
Certainty splits_lora_experts(const Options& options) {
  const OptionValue* targets = options.find(Option::kLoraTargetModules);
  const auto is_experts = [](const Word& word) { return !word.is_known || word.is("experts"); };
  if (!options.is_on(Option::kExpertParallel) ||
      (targets != nullptr && std::ranges::none_of(targets->words, is_experts)))
    return kNo;
  // A configuration file may name the targets.
  return std::min(targets != nullptr || options.is_complete() ? kCertain : kPossible,
                  std::max({exceeds_one<Option::kTensorParallelSize>(options),
                            exceeds_one<Option::kDataParallelSize>(options),
                            exceeds_one<Option::kPrefillContextSize>(options)}));
}

Certainty has_other_exchange(const Options& options) {
  // With LoRA, vLLM takes the first of these in place of the others.
  return std::min(splits_lora_experts(options),
                  is_none_of(options, Option::kAllToAllBackend,
                             {"allgather_reducescatter", "auto", "pplx", "naive"}));
}

// Most models with experts then use sequence parallelism, but Mixtral, for example, does not.
Certainty has_parallel_sequences(const Options& options) {
  return std::min({kPossible, splits_lora_experts(options),
                   exceeds_one<Option::kTensorParallelSize>(options),
                   exceeds_one<Option::kDataParallelSize>(options)});
}

Certainty shards_experts_twice(const Options& options) {
  return std::min(splits_lora_experts(options), is_on<Option::kFullyShardedLoras>(options));
}

// vLLM falls back to linear placement for models whose experts are not in groups.
Certainty has_other_placement(const Options& options) {
  return std::min({kPossible, splits_lora_experts(options),
                   is_none_of(options, Option::kExpertPlacement, {"linear"})});
}

Certainty has_mega_kernel(const Options& options) {
  return is_one_of(options, Option::kMoeBackend,
                   {"deep_gemm_mega_moe", "aiter_mega_moe", "flashinfer_moe_ep_cutedsl",
                    "flashinfer_moe_ep_mega_deep_gemm"});
}

Certainty has_other_draft(const Options& options) {
  return is_none_of(options, Option::kSpeculativeAlgorithm,
                    {"ngram", "eagle", "eagle3", "nextn", "dflash", "dspark"});
}

Certainty has_adaptive_draft(const Options& options) {
  return std::min(is_on<Option::kSpeculativeAdaptive>(options),
                  is_one_of(options, Option::kSpeculativeAlgorithm, {"eagle", "eagle3", "nextn"}));
}

Certainty splits_attention_twice(const Options& options) {
  const auto data = product_of(options, {Option::kAttentionDataParallelSize});
  const auto tensor = product_of(options, {Option::kTensorParallelSize});
  return std::min({exceeds_one<Option::kAttentionDataParallelSize>(options),
                   data && tensor ? certain_if(data != tensor) : kNo,
                   options.is_complete() ? kCertain : kPossible});
}

Certainty has_other_lora_backend(const Options& options) {
  return std::min(exceeds_one<Option::kAttentionDataParallelSize>(options),
                  is_none_of(options, Option::kLoraBackend, {"triton"}));
}

Certainty overlaps_parallel_attention(const Options& options) {
  return std::min(exceeds_one<Option::kAttentionDataParallelSize>(options),
                  is_on<Option::kOverlapLoading>(options));
}

constexpr std::string_view kLeaveExpertsOut =
    "remove that flag, or leave the experts out with --lora-target-modules";

constexpr ConflictRule kConflicts[] = {
    {.versions = {.before = EngineVersion{0, 21}},
     .evidence = Evidence::kSyntaxTree,
     .applies = splits_lora_experts,
     .problem = "vLLM does not start with both LoRA and --enable-expert-parallel",
     .remedy = "remove that flag, or use a newer vLLM"},
    {.versions = {.since = {0, 21}},
     .evidence = Evidence::kSyntaxTree,
     .applies = has_other_exchange,
     .problem = "vLLM does not start with LoRA, expert parallelism and another --all2all-backend "
                "than allgather_reducescatter",
     .remedy = kLeaveExpertsOut},
    {.versions = {.since = {0, 21}},
     .evidence = Evidence::kSyntaxTree,
     .applies = has_parallel_sequences,
     .problem = "vLLM starts few models with LoRA, --enable-expert-parallel and both tensor and "
                "data parallelism",
     .remedy = kLeaveExpertsOut},
    {.versions = {.since = {0, 21}},
     .evidence = Evidence::kSyntaxTree,
     .applies = shards_experts_twice,
     .problem = "vLLM does not start with expert parallelism and --fully-sharded-loras",
     .remedy = kLeaveExpertsOut},
    {.versions = {.since = {0, 34}},
     .evidence = Evidence::kSyntaxTree,
     .applies = has_other_placement,
     .problem = "vLLM does not start with LoRA, expert parallelism and another "
                "--expert-placement-strategy than linear",
     .remedy = kLeaveExpertsOut},
    {.versions = {.since = {0, 26}},
     .applies = exceeds_one<Option::kPrefillContextSize>,
     .problem = "vLLM does not start with both LoRA and --prefill-context-parallel-size",
     .remedy = "use --tensor-parallel-size or --pipeline-parallel-size instead"},
    {.versions = {.since = {0, 33}},
     .applies = has_mega_kernel,
     .problem = "vLLM does not start with both LoRA and a MegaMoE kernel",
     .remedy = "remove --moe-backend"},
    {.versions = {.since = {0, 36}},
     .applies = is_on<Option::kExpertBalancing>,
     .problem = "vLLM does not start with both LoRA and --enable-eplb",
     .remedy = "remove it"},
    {.versions = {.since = {0, 36}},
     .effect = ConflictEffect::kStopsWithRuntimeLoading,
     .applies = exceeds_one<Option::kDataParallelSize>,
     .needs_experts = true,
     .problem = "vLLM does not start a mixture-of-experts model with data parallelism and run-time "
                "loading of adapters",
     .remedy = "use more replicas or --tensor-parallel-size instead of --data-parallel-size"},
    // It follows from the agent calling one port, not from a check in the engine.
    {.evidence = Evidence::kUnchecked,
     .effect = ConflictEffect::kLimitsLoading,
     .applies = is_on<Option::kPortPerRank>,
     .problem = "with --data-parallel-multi-port-external-lb, only the first rank's server gets "
                "adapters and a gateway's requests",
     .remedy = "remove the flag, or use more replicas"},

    {.engine = EngineKind::kSglang,
     .applies = has_other_draft,
     .problem = "SGLang does not start with both LoRA and this --speculative-algorithm",
     .remedy = "use EAGLE, EAGLE3, NEXTN, NGRAM, DFLASH or DSPARK"},
    {.engine = EngineKind::kSglang,
     .applies = has_adaptive_draft,
     .problem = "SGLang does not start with both LoRA and --speculative-adaptive",
     .remedy = "remove it"},
    {.engine = EngineKind::kSglang,
     .evidence = Evidence::kSyntaxTree,
     .applies = splits_attention_twice,
     .problem = "SGLang does not start with LoRA if --attn-dp-size differs from --tp-size",
     .remedy = "give both the same value"},
    {.engine = EngineKind::kSglang,
     .evidence = Evidence::kSyntaxTree,
     .applies = has_other_lora_backend,
     .problem = "SGLang does not start with --attn-dp-size and this --lora-backend",
     .remedy = "write --lora-backend triton"},
    {.engine = EngineKind::kSglang,
     .evidence = Evidence::kSyntaxTree,
     .applies = overlaps_parallel_attention,
     .problem = "SGLang does not start with --attn-dp-size and --enable-lora-overlap-loading",
     .remedy = "remove one of them"},
    {.engine = EngineKind::kSglang,
     .evidence = Evidence::kSyntaxTree,
     .effect = ConflictEffect::kLimitsLoading,
     .applies = exceeds_one<Option::kDataParallelSize>,
     .problem = "SGLang refuses to load adapters at run time with --dp-size above 1",
     .remedy = "use more replicas instead"},
    // Only a running engine with several processes shows it.
    {.engine = EngineKind::kSglang,
     .evidence = Evidence::kUnchecked,
     .effect = ConflictEffect::kLimitsLoading,
     .applies = exceeds_one<Option::kTokenizerWorkers>,
     .problem = "with --tokenizer-worker-num above 1, a load reaches only one of SGLang's "
                "processes, and requests to the others fail",
     .remedy = "remove the flag"}};

std::string conflict_message(const ConflictRule& rule) {
  std::string scope;
  if (rule.versions.since != EngineVersion{})
    scope = fmt::format("since {}, ", rule.versions.since.text());
  if (rule.versions.before) scope += fmt::format("before {}, ", rule.versions.before->text());
  return fmt::format("{}{}: {}", scope, rule.problem, rule.remedy);
}

}  // namespace

RankCounts rank_counts(const Options& options) {
  return {.model = product_of(options, {Option::kTensorParallelSize, Option::kPipelineParallelSize,
                                        Option::kPrefillContextSize}),
          .data = product_of(options, {Option::kDataParallelSize})};
}

std::span<const ConflictRule> conflict_rules() {
  return kConflicts;
}

std::vector<Conflict> lora_conflicts(const CommandLine& line) {
  const VersionHistory& history = traits_of(line.engine).versions;
  const EngineVersion version = line.version.value_or(history.newest);
  const EngineVersion oldest = line.is_version_pinned ? version : history.assumed;
  const bool shows_experts =
      line.options.is_on(Option::kExpertParallel) || line.options.is_on(Option::kExpertBalancing);
  std::vector<Conflict> conflicts;
  for (const ConflictRule& rule : kConflicts) {
    if (rule.engine != line.engine || !rule.versions.contains(version)) continue;
    const Certainty certainty = rule.applies(line.options);
    const bool depends_on_model = rule.needs_experts && !shows_experts;
    // Neither the model nor the version is known, so a warning would be wrong too often.
    if (certainty == kNo || (depends_on_model && !line.version)) continue;
    conflicts.push_back({.effect = rule.effect,
                         .is_certain = certainty == kCertain && !depends_on_model &&
                                       rule.versions.contains(oldest) && version <= history.newest,
                         .depends_on_model = depends_on_model,
                         .message = conflict_message(rule)});
  }
  return conflicts;
}

std::string startup_conflict(const CommandLine& line) {
  for (Conflict& conflict : lora_conflicts(line)) {
    if (conflict.is_certain && conflict.effect != ConflictEffect::kLimitsLoading)
      return std::move(conflict.message);
  }
  return "";
}

std::vector<Flag> further_lora_flags(const CommandLine& line) {
  const Options& options = line.options;
  if (line.engine != EngineKind::kSglang) return {};
  std::vector<Flag> flags;
  const bool is_marlin =
      is_one_of(options, Option::kMoeBackend, {"experimental_sgl_marlin"}) == kCertain;
  // The default backend supports neither that runner nor data-parallel attention.
  if ((is_marlin || exceeds_one<Option::kAttentionDataParallelSize>(options) != kNo) &&
      !options.has(Option::kLoraBackend))
    flags.push_back({"--lora-backend", "triton"});
  if (is_marlin && !options.has(Option::kEnableLora))
    flags.push_back({"--lora-use-virtual-experts"});
  // The batch slots may not exceed the host slots.
  if (options.is_complete() && !options.has(Option::kBatchSlots) &&
      options.number(Option::kHostSlots).value_or(kSglangBatchSlots) < kSglangBatchSlots)
    flags.push_back({"--max-loras-per-batch", options.find(Option::kHostSlots)->word.text});
  return flags;
}

std::vector<Flag> further_lora_variables(const CommandLine& line) {
  // With sparse attention, "all" includes the indexer, whose fused form SGLang cannot adapt.
  if (line.engine != EngineKind::kSglang ||
      is_one_of(line.options, Option::kLoraTargetModules, {"all"}) == kNo)
    return {};
  return {{"SGLANG_DISABLE_DSA_INDEXER_FUSION", "1"}};
}

}  // namespace dynamod::engines
