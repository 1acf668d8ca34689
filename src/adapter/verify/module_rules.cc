// One pass over the pairs; what concerns many of them is counted and reported once.
#include "adapter/verify/module_rules.h"

#include <algorithm>
#include <array>
#include <string>

#include <fmt/format.h>

#include "adapter/verify/module_match.h"
#include "adapter/verify/module_support.h"
#include "protocol/engines/lora_ranks.h"

namespace dynamod::adapter {

namespace {

using engines::Behavior;

constexpr std::uint64_t kSlotBytesPerWeight = 2;
constexpr std::uint64_t kReportedRankMax = 65'536;
constexpr std::size_t kModuleNamesMax = 256;  // a report stays small, whatever the file holds
constexpr std::string_view kOtherBase = "the adapter was trained for another base model";

struct PairShape {
  std::uint64_t rank = 0;
  std::uint64_t in = 0;
  std::uint64_t out = 0;
  std::uint64_t copies = 1;  // the experts that share the pair
};

struct PathCount {
  std::size_t count = 0;
  std::string_view first;

  void add(std::string_view path) {
    if (count++ == 0) first = path;
  }
};

void count_module(std::map<std::string, std::size_t>& counts, std::string_view path) {
  std::string name = excerpt(module_name(path));
  if (counts.size() >= kModuleNamesMax && !counts.contains(name)) name = "others";
  ++counts[name];
}

class ModuleRules {
 public:
  ModuleRules(const Architecture* model, AdapterReport& report, Findings& findings)
      : model_(model),
        report_(report),
        config_(report.config),
        findings_(findings),
        loader_(findings.engine().loader),
        // These variants store smaller matrices, which vLLM pads with zeros.
        is_padded_(loader_ == Loader::kVllm &&
                   (config_.uses("use_bdlora") || config_.uses("use_qalora"))) {}

  void check(const SortedTensors& tensors) {
    ModuleSupport support(tensors, model_, config_, findings_);
    for (const auto& [path, pair] : tensors.modules) {
      const std::size_t applied_before = applied_;
      if (findings_.engine_has(Behavior::kSkipsUnknownWeights) &&
          !missing_stack_head(path, tensors, model_).empty()) {
        unstacked_.add(path);
      } else if (support.admit(path)) {
        check_pair(path, pair);
      }
      count_module(report_.modules, path);
      if (applied_ == applied_before) count_module(report_.skipped, path);
    }
    support.report_refusals();
    check_rank();
    report_.slot_bytes =
        std::max(report_.rank, findings_.engine().rank_max) * width_ * kSlotBytesPerWeight;
    if (loader_ == Loader::kVllm && !tensors.head.empty()) report_.has_effect = true;
    if (!report_.problems.empty()) return;
    const bool is_zero = !report_.has_effect;
    support.report_skips(applied_);
    report_skipped(tensors.modules.size());
    if (applied_ != 0 && is_zero) {
      findings_.note(config_.alpha == 0
                         ? "lora_alpha is 0, so the adapter changes nothing"
                         : "lora_A or lora_B is all zeros in every module, so the adapter changes "
                           "nothing: it was saved before training, or without its weights");
    }
    if (uncompared_.count != 0 && model_ != nullptr && !model_->modules.empty()) {
      findings_.note(
          fmt::format("{} modules, such as {}, were not fully compared with the base model",
                      uncompared_.count, excerpt(uncompared_.first)));
    }
  }

 private:
  std::optional<PairShape> shape_of(const std::string& path, const LoraPair& pair) {
    const auto refuse = [&](std::string_view why) {
      findings_.refuse(fmt::format("{}{}", excerpt(path), why));
      return std::nullopt;
    };
    if (pair.a == nullptr || pair.b == nullptr) {
      return refuse(" has only one of lora_A and lora_B: the file is incomplete");
    }
    const auto& a = pair.a->shape;
    const auto& b = pair.b->shape;
    // Stacked experts have the expert as their first dimension.
    const std::size_t first = a.size() == 3 && path.contains("experts.") ? 1 : 0;
    if (a.size() != first + 2 || b.size() != first + 2) {
      return refuse(" has a lora_A or lora_B that is no matrix");
    }
    PairShape shape{.rank = a[first], .in = a[first + 1], .out = b[first]};
    const bool ranks_fit = shape.rank == b.back() || (is_padded_ && b.back() < shape.rank);
    if (!ranks_fit || shape.rank == 0 || shape.in == 0 || shape.out == 0) {
      return refuse(fmt::format(": lora_A [{}] and lora_B [{}] do not fit each other{}",
                                fmt::join(a, ", "), fmt::join(b, ", "),
                                shape.in == 0 ? "; empty tensors are what DeepSpeed ZeRO-3 saves "
                                                "unless the weights are gathered first"
                                              : ""));
    }
    if (first == 1) shape.copies = std::max(a[0], b[0]);
    if (!is_fused_experts(path)) return shape;
    const bool knows_experts = model_ != nullptr && model_->experts != 0;
    shape.copies =
        knows_experts ? model_->experts : std::max<std::uint64_t>(1, shape.rank / config_.rank);
    const bool has_own_rank = knows_experts && config_.has_rank_pattern;
    if (shape.rank % shape.copies != 0 ||
        (knows_experts && !has_own_rank && shape.rank != shape.copies * config_.rank)) {
      return refuse(fmt::format(" has {} rows, which is not r={} for each of {} experts: {}",
                                shape.rank, config_.rank, shape.copies, kOtherBase));
    }
    shape.rank /= shape.copies;
    return shape;
  }

  void check_pair(const std::string& path, const LoraPair& pair) {
    const ModuleMatch match = match_module(path, model_, loader_);
    // An encoder's pairs are not applied, and those of its convolutions are no matrices.
    if (match.fate == ModuleMatch::Fate::kTower && pair.a != nullptr && pair.b != nullptr)
      return check_match(path, pair, {}, match);
    if (const auto shape = shape_of(path, pair)) check_match(path, pair, *shape, match);
  }

  void check_match(const std::string& path, const LoraPair& pair, const PairShape& shape,
                   const ModuleMatch& match) {
    using enum ModuleMatch::Fate;
    switch (match.fate) {
      case kUnmatched:
        return unmatched_.add(path);
      case kTower:
        if (loader_ != Loader::kSglang || !split_at(path, "layers.")) return towers_.add(path);
        return findings_.refuse_unsupported(
            fmt::format("SGLang takes {} for a layer of the language model, and fails on the first "
                        "request: train the language model only",
                        excerpt(path)));
      case kNoSuchModule:
        return findings_.refuse(fmt::format(
            "{}: a model of type {} has no such module: {}", excerpt(path), model_->base.type,
            is_module_of_some_model(leaf_of(path)) ? kOtherBase
                                                   : "if the trainer has its own names, export the "
                                                     "adapter with those of transformers"));
      case kNoSuchExpert:
        return findings_.refuse(fmt::format("{}: the base model has {} experts: {}", excerpt(path),
                                            model_->experts, kOtherBase));
      case kNoSuchLayer:
        if (loader_ == Loader::kVllm && config_.uses("layer_replication")) return;
        return findings_.refuse(fmt::format("{}: the base model has {} layers: {}", excerpt(path),
                                            model_->base.layers, kOtherBase));
      case kPoolingOnly:
        pooling_only_.add(path);
        break;
      case kApplied:
        break;
    }
    if (model_ != nullptr && is_vocabulary(path)) check_tokens(path, shape);
    check_widths(path, shape, match.widths);
    if (is_vocabulary(path) && loader_ == Loader::kVllm) {
      embeddings_.add(path);
      if (findings_.engine_has(Behavior::kSkipsEmbeddings)) return;
    }
    ++applied_;
    report_.rank =
        std::max(report_.rank, static_cast<unsigned>(std::min(shape.rank, kReportedRankMax)));
    width_ += (shape.in + shape.out) * shape.copies;
    const bool is_zero = pair.a->values == Values::kZero || pair.b->values == Values::kZero;
    if (!is_zero && config_.alpha != 0) report_.has_effect = true;
    if (loader_ == Loader::kSglang && shape.rank != config_.rank) {
      findings_.refuse_unsupported(
          fmt::format("{} has rank {}, and SGLang needs r={} in every module: train "
                      "without rank_pattern",
                      excerpt(path), shape.rank, config_.rank));
    }
  }

  void check_widths(const std::string& path, const PairShape& shape, const Widths& widths) {
    if ((widths.in == 0 || widths.out == 0) && !is_vocabulary(path) && !is_classifier(path)) {
      uncompared_.add(path);
    }
    const auto fits = [this](std::uint64_t own, std::uint64_t wanted) {
      return wanted == 0 || own == wanted || (is_padded_ && own < wanted);
    };
    if (fits(shape.in, widths.in) && fits(shape.out, widths.out)) return;
    // With one fused parameter, "experts" may be gate_up_proj.
    if (path.ends_with(".experts") && shape.in == widths.out && shape.out == 2 * widths.in) return;
    const auto text = [](std::uint64_t width) {
      return width == 0 ? "any" : std::to_string(width);
    };
    findings_.refuse(fmt::format("{} takes {} values and gives {}, in the base model {} and {}: {}",
                                 excerpt(path), shape.in, shape.out, text(widths.in),
                                 text(widths.out), kOtherBase));
  }

  // Engines pad a shorter lm_head, which leaves the last tokens unchanged.
  void check_tokens(const std::string& path, const PairShape& shape) {
    const bool is_head = leaf_of(path) == "lm_head";
    const std::uint64_t tokens = is_head ? shape.out : shape.in;
    const std::uint64_t known = model_->base.vocabulary;
    if (known == 0 || tokens == known || (is_head && tokens < known)) return;
    if (tokens < known && findings_.engine_has(Behavior::kTakesShortEmbedding)) return;
    const std::string remedy =
        tokens > known ? "new tokens"
                       : "resizing the embeddings" +
                             findings_.later_versions(Behavior::kTakesShortEmbedding, "take it");
    findings_.refuse_unsupported(
        fmt::format("{} has a vocabulary of {} tokens, the base model of {}: train it without {}",
                    excerpt(path), tokens, known, remedy));
  }

  // Engines look at r even where rank_pattern gives every module another rank.
  void check_rank() {
    const unsigned limit = findings_.engine().rank_max;
    const bool reads_pattern = findings_.engine_has(Behavior::kReadsPeftOptions);
    const unsigned rank =
        std::max({report_.rank, config_.rank, reads_pattern ? config_.pattern_rank_max : 0});
    if (limit == 0 || rank <= limit) return;
    if (rank <= findings_.engine().rank_ceiling) {
      report_.awaited_rank = rank;
      return;
    }
    findings_.refuse(
        fmt::format("LoRA rank {} is greater than max_lora_rank {}. Start the engine with "
                    "--max-lora-rank {}, or train with a smaller r",
                    rank, limit, engines::smallest_rank_limit(rank)),
        lora::EndpointReason::kRankTooHigh);
  }

  [[nodiscard]] std::string renaming_advice() const {
    if (const std::string_view residue = trainer_residue(unmatched_.first); !residue.empty()) {
      return fmt::format("remove \"{}\", which the trainer left, from the tensor names", residue);
    }
    if (loader_ != Loader::kVllm || model_ == nullptr || model_->prefixes.empty()) {
      return "train it on the model that the engine serves";
    }
    const bool is_text_only = model_->is_multimodal &&
                              unmatched_.first.starts_with("model.layers.") &&
                              !findings_.engine_has(Behavior::kTakesTextOnlyNames);
    return fmt::format(
        "the base model's are named like {}layers.0.{}: rename the tensors, or train with the "
        "model class that the engine serves{}",
        model_->prefixes.front(), model_->modules.empty() ? "..." : model_->modules.rbegin()->first,
        is_text_only ? findings_.later_versions(Behavior::kTakesTextOnlyNames, "take it") : "");
  }

  void report_skipped(std::size_t total) {
    const std::string_view engine = findings_.engine_name();
    if (unmatched_.count != 0 && applied_ == 0) {
      findings_.refuse_unsupported(
          fmt::format("{} would load it and apply nothing: no module is named like {}; {}", engine,
                      excerpt(unmatched_.first), renaming_advice()));
    } else if (unmatched_.count != 0) {
      findings_.warn(
          lora::kIgnoredWeights,
          fmt::format("{} skips {} of its {} modules: none is named like {}; {}", engine,
                      unmatched_.count, total, excerpt(unmatched_.first), renaming_advice()));
    }
    if (unstacked_.count != 0) {
      const std::string message = fmt::format(
          "SGLang skips {} of its {} modules, such as {}: it applies k_proj and v_proj only with "
          "q_proj, "
          "and up_proj only with gate_proj",
          unstacked_.count, total, excerpt(unstacked_.first));
      if (applied_ == 0) return findings_.refuse_unsupported(message);
      findings_.warn(lora::kIgnoredWeights, message);
    }
    if (towers_.count != 0) report_towers(total);
    if (embeddings_.count != 0) report_embeddings();
    if (pooling_only_.count == 0) return;
    const std::string message = fmt::format(
        "{} lacks the prefix \"model.\", so vLLM applies it only if it serves the base model for "
        "embedding or classification; for generation, train on the model with its lm_head",
        excerpt(pooling_only_.first));
    if (pooling_only_.count != applied_ || config_.task_type == "FEATURE_EXTRACTION") {
      return findings_.note(message);
    }
    report_.has_effect = false;
    if (config_.task_type == "CAUSAL_LM") return findings_.refuse_unsupported(message);
    findings_.refuse_by_default(message);
  }

  void report_embeddings() {
    // A list of target modules takes the place of the flag, and has a rule of its own.
    if (!findings_.engine().slots.targets.empty()) return;
    report_.awaits_vocabulary = findings_.engine().adds_vocabulary;
    if (report_.awaits_vocabulary) return;
    const bool is_skipped = findings_.engine_has(Behavior::kSkipsEmbeddings);
    if (!is_skipped && findings_.engine().version) return;
    if (findings_.engine().slots.has_vocabulary_flag) return;
    const std::string message = fmt::format(
        "since {}, vLLM skips its weights for {}, which changes its answers, unless the engine "
        "runs with --enable-lora-embedding-modules",
        engines::first_version_with(Behavior::kSkipsEmbeddings).text(),
        embeddings_.count == 1 ? leaf_of(embeddings_.first) : "embed_tokens and lm_head");
    if (is_skipped && findings_.engine().knows_vocabulary)
      return findings_.refuse_unsupported(message);
    if (applied_ == 0) return findings_.refuse_by_default(message);
    is_skipped ? findings_.warn(lora::kIgnoredWeights, message) : findings_.note(message);
  }

  void report_towers(std::size_t total) {
    const std::string message =
        fmt::format("{} of its {} modules, such as {}, are outside the language model: {}",
                    towers_.count, total, excerpt(towers_.first),
                    loader_ != Loader::kVllm
                        ? fmt::format("{} skips them", findings_.engine_name())
                        : "vLLM skips them unless it runs with --enable-tower-connector-lora");
    if (applied_ == 0) return findings_.refuse_by_default(message);
    findings_.note(message);
  }

  const Architecture* model_;
  AdapterReport& report_;
  const AdapterConfig& config_;
  Findings& findings_;
  Loader loader_;
  bool is_padded_;
  std::size_t applied_ = 0;
  std::uint64_t width_ = 0;  // inputs and outputs of all applied modules
  PathCount unmatched_;
  PathCount unstacked_;
  PathCount towers_;
  PathCount embeddings_;  // Only vLLM's rules count these.
  PathCount pooling_only_;
  PathCount uncompared_;
};

}  // namespace

void check_modules(const SortedTensors& tensors, const Architecture* model, AdapterReport& report,
                   Findings& findings) {
  ModuleRules(model, report, findings).check(tensors);
}

}  // namespace dynamod::adapter
