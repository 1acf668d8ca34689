// The rules, one function each; they all look at the adapter's modules: pairs of a low matrix
// (lora_A, rank x in) and a high one (lora_B, out x rank).
#include "adapter/verify/judge.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <string_view>
#include <utility>

#include <fmt/format.h>

namespace dynamod::adapter {

namespace {

using Reason = lora::EndpointReason;

constexpr std::size_t kProblemsMax = 20;  // an adapter that is wrong is wrong in every layer
constexpr std::uint64_t kSlotBytesPerWeight = 2;
// What vLLM takes as --max-lora-rank.
constexpr std::array kEngineRanks = {1U, 8U, 16U, 32U, 64U, 128U, 256U, 320U, 512U};

// Decoders whose layers are the plain ones: there a module that is missing or has another shape is
// a wrong base model.
constexpr std::array<std::string_view, 11> kPlainDecoders = {
    "llama",       "mistral", "qwen2", "qwen3",   "gemma",   "gemma2",
    "gemma3_text", "granite", "olmo2", "smollm3", "stablelm"};

struct Module {
  std::vector<std::uint64_t> low;
  std::vector<std::uint64_t> high;
};

using Modules = std::map<std::string, Module>;

// Of a module's input and output; 0 when it is not known.
struct Widths {
  std::uint64_t in = 0;
  std::uint64_t out = 0;
};

struct Parsed {
  Modules modules;
  std::vector<std::string> vocabulary;  // whole matrices of it
  std::vector<std::string> magnitudes;  // of DoRA
  std::vector<std::string> biases;      // of lora_B
  std::vector<std::string> others;
};

std::string_view last_part(std::string_view path) {
  return path.substr(path.rfind('.') + 1);
}

bool is_vocabulary(std::string_view path) {
  const std::string_view module = last_part(path);
  return module == "embed_tokens" || module == "lm_head" || module == "wte";
}

// "base_model.model.model.layers.0.self_attn.q_proj" without what PEFT put before it.
std::string_view model_path(std::string_view name) {
  for (const std::string_view prefix : {"base_model.model.", "base_model."}) {
    if (name.starts_with(prefix)) return name.substr(prefix.size());
  }
  return name;
}

void sort_tensor(const Tensor& tensor, Parsed& parsed) {
  const std::string_view name = model_path(tensor.name);
  const auto mark = name.rfind(".lora_");
  if (mark == std::string_view::npos) {
    const std::string_view path = name.substr(0, name.rfind('.'));
    // PEFT saves the base model's own matrix beside the pair for it; engines leave it alone.
    const bool is_base =
        last_part(path) == "base_layer" && is_vocabulary(path.substr(0, path.rfind('.')));
    if (is_base) return;
    auto& kind = is_vocabulary(path) ? parsed.vocabulary : parsed.others;
    kind.emplace_back(tensor.name);
    return;
  }
  const std::string path(name.substr(0, mark));
  const std::string_view part = name.substr(mark + 1);
  if (part.starts_with("lora_magnitude")) {
    parsed.magnitudes.emplace_back(tensor.name);
  } else if (part.ends_with(".bias")) {
    parsed.biases.emplace_back(tensor.name);
  } else if (part.starts_with("lora_A") || part == "lora_embedding_A") {
    parsed.modules[path].low = tensor.shape;
  } else if (part.starts_with("lora_B") || part == "lora_embedding_B") {
    parsed.modules[path].high = tensor.shape;
  } else {
    parsed.others.emplace_back(tensor.name);
  }
}

std::string shape_text(const std::vector<std::uint64_t>& shape) {
  return fmt::format("[{}]", fmt::join(shape, ", "));
}

class Judge {
 public:
  Judge(AdapterReport& report, const Expected& expected) : report_(report), expected_(expected) {}

  void judge(const std::vector<Tensor>& tensors) {
    Parsed parsed;
    for (const Tensor& tensor : tensors) {
      report_.dtypes.insert(tensor.dtype);
      report_.weight_bytes += tensor.size_bytes;
      sort_tensor(tensor, parsed);
    }
    judge_kind(parsed);
    judge_dtypes();
    for (const auto& [path, module] : parsed.modules) judge_module(path, module);
    judge_rank();
    judge_targets(parsed.modules);
    if (parsed.modules.empty() && report_.problems.empty()) {
      refuse("no tensor in it is a LoRA weight (lora_A, lora_B): nothing would change");
    }
    add_notes();
    const std::uint64_t rank = std::max(report_.rank, expected_.engine.rank_max);
    report_.slot_bytes = rank * width_ * kSlotBytesPerWeight;
  }

 private:
  void refuse(std::string message, Reason reason = Reason::kInvalidAdapter) {
    if (report_.problems.size() < kProblemsMax) {
      report_.problems.push_back({reason, std::move(message)});
    }
  }

  void judge_kind(const Parsed& parsed) {
    using enum EngineLimits::Support;
    const AdapterConfig& config = report_.config;
    if ((config.use_dora || !parsed.magnitudes.empty()) && expected_.engine.dora == kNo) {
      refuse("it is a DoRA adapter, which the engine cannot serve: train with use_dora=False");
    }
    if (!parsed.vocabulary.empty()) {
      refuse(
          fmt::format("it replaces the vocabulary ({}), which no engine serves: train embed_tokens "
                      "and lm_head by target_modules, not modules_to_save, and add no tokens",
                      parsed.vocabulary.front()));
    } else if (!config.modules_to_save.empty()) {
      refuse(
          fmt::format("it replaces whole modules (modules_to_save: {}), which the engine cannot "
                      "serve: train with target_modules alone",
                      fmt::join(config.modules_to_save, ", ")));
    }
    if (config.bias != "none") {
      refuse(fmt::format("bias is \"{}\", which the engine cannot serve: train with bias=\"none\"",
                         config.bias));
    }
    if (!parsed.biases.empty()) {
      refuse(fmt::format(
          "it has a bias ({}), which the engine cannot serve: train with lora_bias=False",
          parsed.biases.front()));
    }
    if (!parsed.others.empty()) {
      refuse(fmt::format("tensor {} is no LoRA weight", parsed.others.front()));
    }
  }

  void judge_dtypes() {
    for (const std::string& dtype : report_.dtypes) {
      if (dtype == "F32" || dtype == "F16" || dtype == "BF16") continue;
      refuse(fmt::format("it has weights of type {}: engines take F32, F16 and BF16", dtype));
    }
  }

  void judge_module(const std::string& path, const Module& module) {
    if (module.low.size() != 2 || module.high.size() != 2) {
      const bool half = module.low.empty() || module.high.empty();
      refuse(fmt::format("{} {}", path,
                         half ? "has only one of lora_A and lora_B: the file is incomplete"
                              : "has a lora_A or lora_B that is no matrix"));
      return;
    }
    if (module.low[0] != module.high[1] || module.low[0] == 0 || module.low[1] == 0 ||
        module.high[0] == 0) {
      refuse(fmt::format("{}: lora_A {} and lora_B {} do not fit each other", path,
                         shape_text(module.low), shape_text(module.high)));
      return;
    }
    constexpr std::uint64_t kRankSane = 65'536;
    report_.rank =
        std::max(report_.rank, static_cast<unsigned>(std::min(module.low[0], kRankSane)));
    width_ += module.low[1] + module.high[0];
    ++report_.modules[std::string(last_part(path))];
    if (expected_.base) judge_shape(path, module, *expected_.base);
  }

  void judge_shape(const std::string& path, const Module& module, const BaseModel& base) {
    // What sees and hears in a model has modules and layers of its own.
    if (base.is_part && !path.contains("language_model.")) return;
    constexpr std::string_view kLayers = "layers.";
    if (const auto place = path.find(kLayers); place != std::string::npos) {
      std::uint64_t layer = 0;
      const char* start = path.data() + place + kLayers.size();
      const auto [end, error] = std::from_chars(start, path.data() + path.size(), layer);
      if (error == std::errc{} && base.layers != 0 && layer >= base.layers) {
        refuse(fmt::format("{}: the base model has {} layers: the adapter was trained for another",
                           path, base.layers));
        return;
      }
    }
    if (is_vocabulary(path)) judge_vocabulary(path, module, base);
    const auto widths =
        is_plain(base) ? widths_of(last_part(path), base) : widths_of_any(path, base);
    if (!widths) {
      refuse(
          fmt::format("{}: a model of type {} has no such module: the adapter was trained for "
                      "another base model",
                      path, base.type));
      return;
    }
    const auto [in, out] = *widths;
    if ((in == 0 || in == module.low[1]) && (out == 0 || out == module.high[0])) return;
    const auto text = [](std::uint64_t width) {
      return width == 0 ? "any" : std::to_string(width);
    };
    refuse(
        fmt::format("{} takes {} values and gives {}, in the base model {} and {}: the adapter "
                    "was trained for another base model",
                    path, module.low[1], module.high[0], text(in), text(out)));
  }

  void judge_vocabulary(const std::string& path, const Module& module, const BaseModel& base) {
    const std::uint64_t tokens = last_part(path) == "lm_head" ? module.high[0] : module.low[1];
    if (base.vocabulary == 0 || tokens <= base.vocabulary) return;
    refuse(fmt::format(
        "{} has a vocabulary of {} tokens, the base model of {}: train it without new tokens", path,
        tokens, base.vocabulary));
  }

  static bool is_plain(const BaseModel& base) {
    return std::ranges::find(kPlainDecoders, base.type) != kPlainDecoders.end();
  }

  // Whatever else a decoder does, the attention of a layer itself takes and gives hidden_size
  // values.
  static Widths widths_of_any(std::string_view path, const BaseModel& base) {
    const bool is_decoder = path.starts_with("model.layers.") || path.contains("language_model.");
    const auto attention = path.rfind(".self_attn.");
    if (!is_decoder || attention == std::string_view::npos) return {};
    const std::string_view layer = path.substr(0, attention);
    if (!layer.substr(0, layer.rfind('.')).ends_with("layers")) return {};
    if (last_part(path) == "o_proj") return {0, base.hidden};
    if (last_part(path) == "q_proj" || last_part(path) == "qkv_proj") return {base.hidden, 0};
    return {};
  }

  // Of a plain decoder's module; nothing when it has none of this name: engines refuse the whole
  // adapter then.
  static std::optional<Widths> widths_of(std::string_view module, const BaseModel& base) {
    const std::uint64_t queries = base.heads * base.head_size;
    const std::uint64_t keys = base.key_value_heads * base.head_size;
    if (module == "q_proj") return Widths{base.hidden, queries};
    if (module == "k_proj" || module == "v_proj") return Widths{base.hidden, keys};
    if (module == "o_proj") return Widths{queries, base.hidden};
    if (module == "gate_proj" || module == "up_proj") return Widths{base.hidden, base.intermediate};
    if (module == "down_proj") return Widths{base.intermediate, base.hidden};
    if (module == "embed_tokens") return Widths{0, base.hidden};
    if (module == "lm_head") return Widths{base.hidden, 0};
    return std::nullopt;
  }

  // Engines look at r even where rank_pattern gives every module another rank.
  void judge_rank() {
    const unsigned limit = expected_.engine.rank_max;
    const unsigned rank = std::max(report_.rank, report_.config.rank);
    if (limit == 0 || rank <= limit) return;
    const auto enough = std::ranges::lower_bound(kEngineRanks, rank);
    refuse(fmt::format("LoRA rank {} is greater than max_lora_rank {}. Start the engine with "
                       "--max-lora-rank {}, or train with a smaller r",
                       rank, limit, enough == kEngineRanks.end() ? rank : *enough),
           Reason::kRankTooHigh);
  }

  // Weights of modules that the config does not name are ignored or refused by engines.
  void judge_targets(const Modules& modules) {
    const auto& targets = report_.config.target_modules;
    if (targets.empty() || modules.empty()) return;
    const bool any = std::ranges::any_of(modules, [&](const auto& module) {
      return std::ranges::any_of(targets, [&](const std::string& target) {
        return module.first == target || module.first.ends_with("." + target);
      });
    });
    if (any) return;
    refuse(
        fmt::format("none of its modules ({}, ...) is one of target_modules ({}): weights and "
                    "adapter_config.json belong to different adapters",
                    modules.begin()->first, fmt::join(targets, ", ")));
  }

  void add_notes() {
    if (report_.problems.empty() && report_.rank != report_.config.rank) {
      report_.notes.push_back(
          fmt::format("adapter_config.json says r={}, the largest module has {}",
                      report_.config.rank, report_.rank));
    }
    if (!expected_.base) {
      report_.notes.emplace_back(
          "shapes were not compared with the base model, whose config.json is not known");
    } else if (!is_plain(*expected_.base)) {
      report_.notes.push_back(fmt::format(
          "most shapes were not compared with the base model: its type \"{}\" is not known",
          expected_.base->type));
    }
  }

  AdapterReport& report_;
  const Expected& expected_;
  std::uint64_t width_ = 0;  // inputs and outputs of all modules
};

}  // namespace

AdapterReport judge_adapter(AdapterConfig config, const std::vector<Tensor>& tensors,
                            const Expected& expected) {
  AdapterReport report;
  report.config = std::move(config);
  Judge(report, expected).judge(tensors);
  return report;
}

}  // namespace dynamod::adapter
