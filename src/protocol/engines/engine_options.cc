// The spellings of each option, and the parser. tests/engine_rules/commands compares them
// with the engines' own parsers.
#include "protocol/engines/engine_options.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/text/ascii.h"

namespace dynamod::engines {

namespace {

enum class Arity : std::uint8_t { kValue, kList, kOn, kOff };

struct Spelling {
  std::string_view name;
  Option option;
  Arity arity = Arity::kValue;
};

constexpr Spelling kVllmSpellings[] = {
    {"--all2all-backend", Option::kAllToAllBackend},
    {"--api-key", Option::kApiKey},
    {"--api-server-count", Option::kApiServerCount},
    {"-asc", Option::kApiServerCount},
    {"--chat-template", Option::kChatTemplate},
    {"--config", Option::kConfig},
    {"--custom-jinja-template", Option::kChatTemplate},  // This flag belongs to dynamo.vllm.
    {"--data-parallel-address", Option::kDataParallelAddress},
    {"-dpa", Option::kDataParallelAddress},
    {"--data-parallel-backend", Option::kDataParallelBackend},
    {"-dpb", Option::kDataParallelBackend},
    {"--data-parallel-external-lb", Option::kExternalBalancer, Arity::kOn},
    {"-dpe", Option::kExternalBalancer, Arity::kOn},
    {"--no-data-parallel-external-lb", Option::kExternalBalancer, Arity::kOff},
    {"--data-parallel-hybrid-lb", Option::kHybridBalancer, Arity::kOn},
    {"-dph", Option::kHybridBalancer, Arity::kOn},
    {"--no-data-parallel-hybrid-lb", Option::kHybridBalancer, Arity::kOff},
    {"--data-parallel-multi-port-external-lb", Option::kPortPerRank, Arity::kOn},
    {"-dpm", Option::kPortPerRank, Arity::kOn},
    {"--data-parallel-rank", Option::kDataParallelRank},
    {"-dpn", Option::kDataParallelRank},
    {"--data-parallel-rpc-port", Option::kDataParallelPort},
    {"-dpp", Option::kDataParallelPort},
    {"--data-parallel-size", Option::kDataParallelSize},
    {"-dp", Option::kDataParallelSize},
    {"--data-parallel-size-local", Option::kDataParallelSizeLocal},
    {"-dpl", Option::kDataParallelSizeLocal},
    {"--data-parallel-start-rank", Option::kDataParallelStartRank},
    {"-dpr", Option::kDataParallelStartRank},
    {"--distributed-executor-backend", Option::kExecutor},
    {"--download-dir", Option::kDownloadDir},
    {"--dtype", Option::kDtype},
    {"--enable-elastic-ep", Option::kElasticExperts, Arity::kOn},
    {"--no-enable-elastic-ep", Option::kElasticExperts, Arity::kOff},
    {"--enable-eplb", Option::kExpertBalancing, Arity::kOn},
    {"--no-enable-eplb", Option::kExpertBalancing, Arity::kOff},
    {"--enable-expert-parallel", Option::kExpertParallel, Arity::kOn},
    {"-ep", Option::kExpertParallel, Arity::kOn},
    {"--no-enable-expert-parallel", Option::kExpertParallel, Arity::kOff},
    {"--enable-lora", Option::kEnableLora, Arity::kOn},
    {"--no-enable-lora", Option::kEnableLora, Arity::kOff},
    {"--enable-lora-embedding-modules", Option::kLoraEmbeddings, Arity::kOn},
    {"--no-enable-lora-embedding-modules", Option::kLoraEmbeddings, Arity::kOff},
    {"--enable-mixed-moe-lora-format", Option::kMixedExpertFormat, Arity::kOn},
    {"--no-enable-mixed-moe-lora-format", Option::kMixedExpertFormat, Arity::kOff},
    {"--enable-moe-shared-loras", Option::kSharedExpertLoras, Arity::kOn},
    {"--no-enable-moe-shared-loras", Option::kSharedExpertLoras, Arity::kOff},
    {"--enable-prompt-tokens-details", Option::kCacheReport, Arity::kOn},
    {"--no-enable-prompt-tokens-details", Option::kCacheReport, Arity::kOff},
    {"--expert-placement-strategy", Option::kExpertPlacement},
    {"--fully-sharded-loras", Option::kFullyShardedLoras, Arity::kOn},
    {"--no-fully-sharded-loras", Option::kFullyShardedLoras, Arity::kOff},
    {"--gpu-memory-utilization", Option::kGpuShare},
    {"--device-memory-utilization", Option::kGpuShare},
    {"--headless", Option::kHeadless, Arity::kOn},
    {"--host", Option::kHost},
    {"--kv-cache-dtype", Option::kCacheType},
    {"--kv-cache-memory-bytes", Option::kCacheBytes},
    {"--lora-dtype", Option::kLoraDtype},
    {"--lora-modules", Option::kLoraModules},
    {"--lora-target-modules", Option::kLoraTargetModules, Arity::kList},
    {"--master-addr", Option::kLeaderAddress},
    {"--master-port", Option::kLeaderPort},
    {"--max-cpu-loras", Option::kHostSlots},
    {"--max-expert-lora-rank", Option::kMaxExpertRank},
    {"--max-lora-rank", Option::kMaxLoraRank},
    {"--max-loras", Option::kBatchSlots},
    {"--max-model-len", Option::kContextLength},
    {"--max-num-seqs", Option::kBatchSize},
    {"--model", Option::kModel},
    {"--moe-backend", Option::kMoeBackend},
    {"--nnodes", Option::kNodeCount},
    {"-n", Option::kNodeCount},
    {"--node-rank", Option::kNodeRank},
    {"-r", Option::kNodeRank},
    {"--num-gpu-blocks-override", Option::kCacheLength},
    {"--pipeline-parallel-size", Option::kPipelineParallelSize},
    {"-pp", Option::kPipelineParallelSize},
    {"--port", Option::kPort},
    {"--prefill-context-parallel-size", Option::kPrefillContextSize},
    {"-pcp", Option::kPrefillContextSize},
    {"--revision", Option::kRevision},
    {"--served-model-name", Option::kServedName, Arity::kList},
    {"--ssl-certfile", Option::kCertificate},
    {"--tensor-parallel-size", Option::kTensorParallelSize},
    {"-tp", Option::kTensorParallelSize},
    {"--tokenizer", Option::kChatTemplate},  // The template comes with the tokenizer.
    {"--uds", Option::kUnixSocket}};

constexpr Spelling kSglangSpellings[] = {
    {"--admin-api-key", Option::kAdminKey},
    {"--api-key", Option::kApiKey},
    {"--attention-data-parallel-size", Option::kAttentionDataParallelSize},
    {"--attn-dp-size", Option::kAttentionDataParallelSize},
    {"--chat-template", Option::kChatTemplate},
    {"--config", Option::kConfig},
    {"--context-length", Option::kContextLength},
    {"--custom-jinja-template", Option::kChatTemplate},  // This flag belongs to dynamo.sglang.
    {"--data-parallel-size", Option::kDataParallelSize},
    {"--dp-size", Option::kDataParallelSize},
    {"--disagg-config", Option::kConfig},  // This flag belongs to dynamo.sglang.
    {"--dist-init-addr", Option::kLeaderAddress},
    {"--nccl-init-addr", Option::kLeaderAddress},
    {"--download-dir", Option::kDownloadDir},
    {"--dtype", Option::kDtype},
    {"--dwdp-size", Option::kAttentionDataParallelSize},  // SGLang sets that to this
    {"--enable-cache-report", Option::kCacheReport, Arity::kOn},
    {"--enable-dp-attention", Option::kDataParallelAttention, Arity::kOn},
    {"--enable-lora", Option::kEnableLora, Arity::kOn},
    // SGLang has no such flag, but whoever writes it does not want LoRA.
    {"--no-enable-lora", Option::kEnableLora, Arity::kOff},
    {"--enable-lora-overlap-loading", Option::kOverlapLoading, Arity::kOn},
    {"--ep-size", Option::kExpertParallelSize},
    {"--expert-parallel-size", Option::kExpertParallelSize},
    {"--experts-shared-outer-loras", Option::kSharedExpertLoras, Arity::kOn},
    {"--no-experts-shared-outer-loras", Option::kSharedExpertLoras, Arity::kOff},
    {"--grpc-port", Option::kGrpcPort},
    {"--host", Option::kHost},
    {"--kv-cache-dtype", Option::kCacheType},
    {"--lora-backend", Option::kLoraBackend},
    {"--lora-paths", Option::kLoraPaths},
    {"--lora-target-modules", Option::kLoraTargetModules, Arity::kList},
    {"--max-device-loras", Option::kBatchSlots},
    {"--max-host-loras", Option::kHostSlots},
    {"--max-loaded-loras", Option::kHostSlots},
    {"--max-lora-rank", Option::kMaxLoraRank},
    {"--max-loras-per-batch", Option::kBatchSlots},
    {"--max-running-requests", Option::kBatchSize},
    {"--max-total-tokens", Option::kCacheLength},
    {"--model-path", Option::kModel},
    {"--moe-runner-backend", Option::kMoeBackend},
    {"--nnodes", Option::kNodeCount},
    {"--node-rank", Option::kNodeRank},
    {"--pipeline-parallel-size", Option::kPipelineParallelSize},
    {"--pp-size", Option::kPipelineParallelSize},
    {"--port", Option::kPort},
    {"--revision", Option::kRevision},
    {"--served-model-name", Option::kServedName},
    {"--speculative-adaptive", Option::kSpeculativeAdaptive, Arity::kOn},
    {"--speculative-algorithm", Option::kSpeculativeAlgorithm},
    {"--ssl-certfile", Option::kCertificate},
    {"--tensor-parallel-size", Option::kTensorParallelSize},
    {"--tp-size", Option::kTensorParallelSize},
    {"--tokenizer-path", Option::kChatTemplate},
    {"--tokenizer-worker-num", Option::kTokenizerWorkers}};

// Since 0.33, vLLM pairs each --enable-X with --disable-X.
std::string usual_switch(std::string_view name) {
  for (const auto& [prefix, usual] :
       {std::pair<std::string_view, const char*>("--disable-", "--no-enable-"),
        {"--no-disable-", "--enable-"}}) {
    if (name.starts_with(prefix)) return usual + std::string(name.substr(prefix.size()));
  }
  return std::string(name);
}

std::span<const Spelling> spellings_of(EngineKind engine) {
  switch (engine) {
    case EngineKind::kVllm:
      return kVllmSpellings;
    case EngineKind::kSglang:
      return kSglangSpellings;
    case EngineKind::kDynamo:
    case EngineKind::kMock:
      return {};
  }
  std::unreachable();
}

// argparse accepts any unambiguous prefix. One that also matches a flag missing from our tables
// stops the engine, so the tables alone decide.
const Spelling* find_spelling(std::string_view name, EngineKind engine) {
  const std::span<const Spelling> spellings = spellings_of(engine);
  const std::string usual = engine == EngineKind::kVllm ? usual_switch(name) : std::string(name);
  const auto exact = std::ranges::find(spellings, usual, &Spelling::name);
  if (exact != spellings.end()) return &*exact;
  const Spelling* found = nullptr;
  for (const Spelling& spelling : spellings) {
    if (name == "-" || !spelling.name.starts_with(name)) continue;
    // Older versions lack the longer of two such flags, and so accept the abbreviation.
    if (found != nullptr && spelling.name.starts_with(found->name)) continue;
    if (found != nullptr && found->option != spelling.option) return nullptr;
    found = &spelling;
  }
  return found;
}

// The engines have hundreds of flags. These take no value, so a word after one is an option itself.
bool is_switch(std::string_view name) {
  for (const std::string_view prefix : {"--enable-", "--disable-", "--no-", "--skip-", "--trust-",
                                        "--enforce-", "--use-", "--async-scheduling"}) {
    if (name.starts_with(prefix)) return true;
  }
  return false;
}

bool looks_like_flag(const Word& word) {
  if (!word.text.starts_with('-') || word.is("-")) return false;
  const bool is_negative_number = word.text.size() > 1 && is_digit(word.text[1]);
  return !is_negative_number &&
         !std::string_view(word.text).substr(0, word.text.find('=')).contains(' ');
}

class OptionReader {
 public:
  OptionReader(std::span<const Word> words, EngineKind engine) : words_(words), engine_(engine) {}

  Options read(std::size_t first, FirstWord first_word) {
    at_ = first;
    if (first_word == FirstWord::kModel && has_value()) {
      set(Option::kModel, words_[at_]);
      ++at_;
    }
    for (; at_ < words_.size() && !words_[at_].is("--"); ++at_) {
      const Word& word = words_[at_];
      if (looks_like_flag(word)) {
        last_flag_ = at_;
        read_flag(word);
      } else if (!word.is_known && word.text.empty()) {
        mark_unreadable();
      }
    }
    if (!options_.has_unreadable_word) options_.insert_at = std::min(at_, words_.size());
    replace_older_attention_flags();
    return std::move(options_);
  }

 private:
  [[nodiscard]] bool has_value() const {
    return at_ < words_.size() && !looks_like_flag(words_[at_]);
  }

  void set(Option option, Word value) {
    options_.values[option] = {.word = std::move(value), .position = at_};
  }

  // In SGLang, `--dp-size N --enable-dp-attention` means `--attn-dp-size N`.
  void replace_older_attention_flags() {
    if (options_.values.erase(Option::kDataParallelAttention) == 0 ||
        options_.may_exceed(Option::kAttentionDataParallelSize, 1))
      return;
    if (const auto size = options_.values.extract(Option::kDataParallelSize))
      options_.values[Option::kAttentionDataParallelSize] = size.mapped();
  }

  void set_list(Option option, Word first, bool is_inline) {
    std::vector<Word> elements{first};
    for (std::size_t next = at_ + 1;
         !is_inline && next < words_.size() && !looks_like_flag(words_[next]); ++next)
      elements.push_back(words_[next]);
    options_.values[option] = {
        .word = std::move(first), .position = at_, .words = std::move(elements)};
  }

  void mark_unreadable() {
    // The word may also be one more value of the flag before it.
    if (!std::exchange(options_.has_unreadable_word, true))
      options_.insert_at = last_flag_.value_or(at_);
    for (auto& [option, value] : options_.values) value.is_final = false;
  }

  // Leaves `at_` on the last word that it consumed.
  void read_flag(const Word& word) {
    const std::size_t equals = word.text.find('=');
    const bool is_inline = equals != std::string::npos;
    if (!is_inline && !word.is_known) return mark_unreadable();
    std::string name = word.text.substr(0, equals);
    if (engine_ == EngineKind::kVllm) {
      // --a.b VALUE sets a field of a JSON option, and takes the next word whatever it is.
      if (name.contains('.')) {
        if (!is_inline) ++at_;
        return;
      }
      if (name.starts_with("--")) std::ranges::replace(name, '_', '-');
    }
    const Spelling* spelling = find_spelling(name, engine_);
    if (spelling != nullptr && (spelling->arity == Arity::kOn || spelling->arity == Arity::kOff))
      return set(spelling->option, {.text = spelling->arity == Arity::kOn ? "true" : "false"});
    Word value;
    if (is_inline) {
      value = word.from(equals + 1);
    } else if (!is_switch(name) && at_ + 1 < words_.size() && !looks_like_flag(words_[at_ + 1])) {
      value = words_[++at_];
    }
    if (spelling == nullptr) return;
    if (spelling->arity == Arity::kList)
      return set_list(spelling->option, std::move(value), is_inline);
    set(spelling->option, std::move(value));
  }

  std::span<const Word> words_;
  EngineKind engine_;
  std::size_t at_ = 0;
  std::optional<std::size_t> last_flag_;
  Options options_;
};

}  // namespace

const OptionValue* Options::find(Option option) const {
  const auto found = values.find(option);
  return found == values.end() ? nullptr : &found->second;
}

std::optional<std::int64_t> Options::number(Option option) const {
  const OptionValue* value = find(option);
  return value != nullptr && value->is_final ? value->word.number() : std::nullopt;
}

bool Options::is_on(Option option) const {
  const OptionValue* value = find(option);
  return value != nullptr && value->word.is("true");
}

bool Options::may_exceed(Option option, std::int64_t limit) const {
  const OptionValue* value = find(option);
  return value != nullptr && value->word.number().value_or(limit + 1) > limit;
}

Options read_options(std::span<const Word> words, std::size_t first, FirstWord first_word,
                     EngineKind engine) {
  return OptionReader(words, engine).read(first, first_word);
}

std::optional<Option> option_named(std::string_view name, EngineKind engine) {
  const Spelling* spelling = find_spelling(name, engine);
  return spelling == nullptr ? std::nullopt : std::optional(spelling->option);
}

}  // namespace dynamod::engines
