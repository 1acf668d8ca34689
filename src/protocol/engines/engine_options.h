// Reads the options that dynamod depends on from an engine's arguments, as the engine's parser
// does: Python's argparse for SGLang, and vLLM's FlexibleArgumentParser on top of it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "protocol/engines/engine_traits.h"
#include "protocol/engines/words.h"

namespace dynamod::engines {

enum class Option : std::uint8_t {
  kAdminKey,
  kAllToAllBackend,
  kApiKey,
  kApiServerCount,
  kAttentionDataParallelSize,
  kBatchSize,   // how many sequences run at a time
  kBatchSlots,  // how many adapters one batch may use
  kCacheBytes,
  kCacheLength,  // in blocks or in tokens
  kCacheReport,  // answers count their cached tokens
  kCacheType,
  kCertificate,
  kChatTemplate,
  kConfig,
  kContextLength,
  kDataParallelAddress,
  kDataParallelAttention,  // read_options() replaces it by kAttentionDataParallelSize
  kDataParallelBackend,
  kDataParallelPort,
  kDataParallelRank,
  kDataParallelSize,
  kDataParallelSizeLocal,
  kDataParallelStartRank,
  kDownloadDir,
  kDtype,
  kElasticExperts,
  kEnableLora,
  kExecutor,
  kExpertBalancing,
  kExpertParallel,
  kExpertParallelSize,
  kExpertPlacement,
  kExternalBalancer,
  kFullyShardedLoras,
  kGpuShare,  // The engine may use this share of a GPU's memory.
  kGrpcPort,
  kHeadless,
  kHost,
  kHostSlots,  // how many adapters the engine keeps in memory
  kHybridBalancer,
  kLeaderAddress,  // The leader is the node with rank 0.
  kLeaderPort,
  kLoraBackend,
  kLoraDtype,
  kLoraEmbeddings,
  kLoraModules,
  kLoraPaths,
  kLoraTargetModules,
  kMaxExpertRank,
  kMaxLoraRank,
  kMixedExpertFormat,
  kModel,
  kMoeBackend,
  kNodeCount,
  kNodeRank,
  kOverlapLoading,
  kPipelineParallelSize,
  kPort,
  kPortPerRank,
  kPrefillContextSize,
  kRevision,
  kServedName,
  kSharedExpertLoras,
  kSpeculativeAdaptive,
  kSpeculativeAlgorithm,
  kTensorParallelSize,
  kTokenizerWorkers,
  kUnixSocket,
};

struct OptionValue {
  Word word = {};  // A list has its first element here, and a switch has "true" or "false".
  std::size_t position = 0;      // the index of the word that holds the value
  bool is_final = true;          // false if a later word that cannot be read may replace it
  std::vector<Word> words = {};  // all elements of a list
};

struct Options {
  std::map<Option, OptionValue> values = {};  // the last occurrence of each
  // A word may be any option, such as a variable from a ConfigMap.
  bool has_unreadable_word = false;
  // Where further flags can go without replacing or splitting the user's: at the end, or before
  // `--` or an unreadable word, since the last occurrence of an option wins.
  std::size_t insert_at = 0;

  // Null if the option is not given.
  [[nodiscard]] const OptionValue* find(Option option) const;

  [[nodiscard]] bool has(Option option) const { return values.contains(option); }

  // Empty unless the option is given, final and a number.
  [[nodiscard]] std::optional<std::int64_t> number(Option option) const;

  // Whether a switch is given and not negated.
  [[nodiscard]] bool is_on(Option option) const;

  // Whether the option is given, with a larger number or a value that cannot be read.
  [[nodiscard]] bool may_exceed(Option option, std::int64_t limit) const;

  // Whether an option that is not given has its default: no configuration file or unreadable word
  // can set it.
  [[nodiscard]] bool is_complete() const { return !has_unreadable_word && !has(Option::kConfig); }
};

// Whether the program takes the model as its first argument.
enum class FirstWord : std::uint8_t { kModel, kOption };

// Reads `words` from index `first` on. `engine` is kVllm or kSglang. The result is unspecified for
// arguments that the engine rejects.
[[nodiscard]] Options read_options(std::span<const Word> words, std::size_t first,
                                   FirstWord first_word, EngineKind engine);

// The option that the flag `name` sets; empty for a flag that dynamod does not depend on.
[[nodiscard]] std::optional<Option> option_named(std::string_view name, EngineKind engine);

}  // namespace dynamod::engines
