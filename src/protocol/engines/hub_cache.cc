// These rules come from the sources of vLLM, SGLang, Dynamo, transformers and huggingface_hub.
#include "protocol/engines/hub_cache.h"

#include <algorithm>
#include <array>
#include <map>
#include <span>
#include <utility>

#include "base/document/json_fields.h"
#include "base/text/ascii.h"
#include "protocol/engines/engine_environment.h"

namespace dynamod::engines {

namespace {

constexpr auto kFurtherModelFlags = std::to_array<std::string_view>(
    {"--tokenizer", "--hf-config-path", "--spec-model", "--speculative-model",
     "--speculative-config.model", "-sc.model",
     // SGLang's:
     "--tokenizer-path", "--speculative-draft-model-path", "--speculative-draft-model"});
// Their value is JSON, with a member "model".
constexpr auto kDraftConfigFlags = std::to_array<std::string_view>({"--speculative-config", "-sc"});
constexpr auto kFurtherRevisionFlags = std::to_array<std::string_view>(
    {"--code-revision", "--tokenizer-revision", "--speculative-draft-model-revision"});

constexpr auto kAdapterFlags = std::to_array<std::string_view>({"--lora-modules", "--lora-paths"});

// An adapter is given as PATH, as NAME=PATH, or as JSON.
std::string adapter_path(const std::string& text) {
  if (!text.starts_with('{')) return text.substr(text.find('=') + 1);
  const json::value value = decode_json(text).value_or(json::value());
  return string_at(value, "path") + string_at(value, "lora_path");
}

bool is_switched_on(const Word& value) {
  const std::string text = lower(trimmed(value.text));
  return value.is_known && (text == "1" || text == "true" || text == "yes" || text == "on");
}

std::vector<Word> engine_words(const json::object& container, const CommandLine& line) {
  if (line.shell) return line.shell->command.words;
  if (line.form != CommandForm::kDirect) return {};
  Variables variables(container);
  std::vector<Word> words;
  for (const std::string_view list : {"command", "args"}) {
    for (const std::string& text : texts_in(container, list))
      words.push_back(variables.expand(text));
  }
  return words;
}

// The table's own text, which outlives `name`; "" if it is not listed.
std::string_view listed_flag(std::span<const std::string_view> flags, std::string_view name) {
  const auto found = std::ranges::find(flags, name);
  return found == flags.end() ? std::string_view() : *found;
}

}  // namespace

std::string setting_against_cache(const CommandLine& line, std::string_view cache_path) {
  if (line.options.has(Option::kDownloadDir)) return "--download-dir";
  // Before version 5, transformers prefers its own variable. HF_HOME and HUGGINGFACE_HUB_CACHE
  // yield to HF_HUB_CACHE.
  for (const std::string_view name : {kHubCacheVariable, std::string_view("TRANSFORMERS_CACHE")}) {
    const Word* value = line.variables.find(name);
    if (value != nullptr && !value->is(cache_path)) return std::string(name);
  }
  const Word* offline = line.variables.find(kHubOfflineVariable);
  if (offline != nullptr && !is_switched_on(*offline)) return std::string(kHubOfflineVariable);
  for (const char* name : {"VLLM_USE_MODELSCOPE", "SGLANG_USE_MODELSCOPE"}) {
    const Word* value = line.variables.find(name);
    if (value != nullptr && is_switched_on(*value)) return name;
  }
  return "";
}

bool labels_metrics_with_path(const CommandLine& line) {
  return line.engine == EngineKind::kVllm && line.launcher != Launcher::kDynamo &&
         !line.options.has(Option::kServedName) && !line.options.has(Option::kHeadless);
}

HubFlags further_hub_flags(const json::object& container, const CommandLine& line) {
  const std::vector<Word> words = engine_words(container, line);
  HubFlags flags;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::size_t equals = words[i].text.find('=');
    const bool is_inline = equals != std::string::npos;
    if (!words[i].text.starts_with('-') || (!is_inline && i + 1 == words.size())) continue;
    const Word value = is_inline ? words[i].from(equals + 1) : words[i + 1];
    if (!value.is_known) continue;
    std::string name = words[i].text.substr(0, equals);
    std::ranges::replace(name, '_', '-');
    if (const auto flag = listed_flag(kFurtherModelFlags, name); !flag.empty())
      flags.models.push_back({flag, value.text});
    if (const auto flag = listed_flag(kFurtherRevisionFlags, name); !flag.empty())
      flags.revisions.push_back({flag, value.text});
    if (const auto flag = listed_flag(kAdapterFlags, name); !flag.empty()) {
      if (is_inline) flags.adapters.push_back({flag, adapter_path(value.text)});
      for (std::size_t next = i + 1; next < words.size() && !words[next].text.starts_with('-');
           ++next)
        flags.adapters.push_back({flag, adapter_path(words[next].text)});
    }
    if (const auto flag = listed_flag(kDraftConfigFlags, name); !flag.empty()) {
      std::string model = string_at(decode_json(value.text).value_or(json::value()), "model");
      if (!model.empty() && model != "ngram" && model != "suffix")
        flags.models.push_back({flag, std::move(model)});
    }
  }
  return flags;
}

FileNeeds file_needs(const json::object& container, const std::string& model) {
  const CommandLine line = read_command_line(container, EngineKind::kVllm);
  const std::vector<Word> words = engine_words(container, line);
  if (model.empty() || words.empty()) return {};
  std::map<std::string, std::string> flags;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::size_t equals = words[i].text.find('=');
    std::string name = words[i].text.substr(0, equals);
    std::ranges::replace(name, '_', '-');
    const std::string next = i + 1 < words.size() ? words[i + 1].text : "";
    flags[name] = equals == std::string::npos ? next : words[i].text.substr(equals + 1);
  }
  const auto names_other = [&](const char* flag) {
    return flags.contains(flag) && flags[flag] != model;
  };
  const std::string format = flags["--load-format"];
  // SGLang chooses the format by this name.
  const bool is_native = line.engine == EngineKind::kSglang && format.empty() &&
                         lower(model).starts_with("mistralai/mistral-small-4");
  const bool has_tokenizer =
      line.is_complete() && !names_other("--tokenizer") && !names_other("--tokenizer-path") &&
      !flags.contains("--skip-tokenizer-init") && !flags.contains("--tokens-only");
  // Dynamo's frontend tokenizes for its workers.
  const bool vllm_tokenizes =
      has_tokenizer && line.engine == EngineKind::kVllm &&
      (line.launcher != Launcher::kDynamo || flags.contains("--use-vllm-tokenizer"));
  const std::string mode = flags["--tokenizer-mode"];
  return {
      .tokenizer = has_tokenizer,
      .consolidated = format == "mistral" || is_native,
      .transformers = format == "hf" || (format != "mistral" && flags["--config-format"] == "hf"),
      .tokenizer_follows_layout = vllm_tokenizes && (mode.empty() || mode == "auto")};
}

}  // namespace dynamod::engines
