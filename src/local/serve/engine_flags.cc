// Reads the words as vLLM's parser does.
#include "local/serve/engine_flags.h"

#include <algorithm>
#include <array>
#include <utility>

#include <boost/algorithm/string/replace.hpp>
#include <fmt/format.h>

#include "protocol/engines/engine_options.h"
#include "protocol/engines/kv_cache.h"
#include "protocol/engines/startup_rules.h"

namespace dynamod::serve {

namespace {

using engines::Option;

constexpr std::int64_t kCountMax = 100'000;

struct OwnFlag {
  Option option;
  std::string_view name;
  std::string_view advice;
};

constexpr OwnFlag kOwnFlags[] = {
    {Option::kPort, "--port", "write it before the --"},
    {Option::kHost, "--host", "write it before the --"},
    {Option::kUnixSocket, "--uds", "use --host and --port before the --"},
    {Option::kApiKey, "--api-key", "use --api-keys-file before the --"},
    {Option::kCertificate, "--ssl-certfile", "put a proxy with TLS in front of the address"},
    {Option::kModel, "--model", "the base model is the first argument"},
    {Option::kLoraModules, "--lora-modules", "write each adapter as NAME=PATH before the --"},
    {Option::kHeadless, "--headless", "each worker must serve requests"}};

std::int64_t count_of(const engines::Options& options, Option option, std::int64_t fallback) {
  return std::min(options.number(option).value_or(fallback), kCountMax);
}

void read_sizes(EngineFlags& flags, const engines::Options& options) {
  flags.rank_limit = static_cast<unsigned>(count_of(options, Option::kMaxLoraRank, 0));
  flags.host_slots = static_cast<unsigned>(count_of(options, Option::kHostSlots, 0));
  flags.batch_size = static_cast<unsigned>(count_of(options, Option::kBatchSize, 0));
  flags.gpus = std::min(engines::rank_counts(options).total().value_or(1), kCountMax);
  flags.slots = engines::read_slot_settings(options, engines::EngineKind::kVllm);
  flags.cache = engines::read_cache_settings(options);
  flags.options = options;
}

}  // namespace

Result<EngineFlags> read_engine_flags(std::vector<std::string> words) {
  std::vector<engines::Word> known;
  for (const std::string& word : words) known.push_back({.text = word});
  const engines::Options options =
      engines::read_options(known, 0, engines::FirstWord::kOption, engines::EngineKind::kVllm);
  for (const OwnFlag& flag : kOwnFlags) {
    if (!options.has(flag.option)) continue;
    return fail(Error::Kind::kInvalid,
                fmt::format("{} cannot be passed to the engine: {}", flag.name, flag.advice));
  }
  if (const auto* lora = options.find(Option::kEnableLora);
      lora != nullptr && lora->word.is("false"))
    return fail(Error::Kind::kInvalid,
                "--no-enable-lora: the engine must load adapters; remove it");
  if (std::string conflict = engines::startup_conflict({.options = options}); !conflict.empty())
    return fail(Error::Kind::kInvalid, std::move(conflict));
  const bool names_format = std::ranges::any_of(words, [](const std::string& word) {
    return word.starts_with("--load-format") || word.starts_with("--load_format");
  });
  const bool names_access_log = std::ranges::any_of(words, [](const std::string& word) {
    return word.starts_with("--") && (word.contains("-access-log") || word.contains("_access_log"));
  });
  EngineFlags flags{
      .words = std::move(words),
      .names_the_model = options.has(Option::kServedName),
      .chooses_the_download = options.has(Option::kDownloadDir) || options.has(Option::kRevision) ||
                              options.has(Option::kConfig) || names_format,
      .may_set_access_log = names_access_log || options.has(Option::kConfig),
      .config_file = options.has(Option::kConfig) ? ConfigFile::kUnread : ConfigFile::kNone};
  read_sizes(flags, options);
  return flags;
}

void add_config_file(EngineFlags& flags, const engines::Options& options) {
  read_sizes(flags, options);
  flags.config_file = ConfigFile::kRead;
}

unsigned rank_limit_for(unsigned rank) {
  constexpr unsigned kEngineDefault = 16;
  return engines::smallest_rank_limit(std::clamp(rank, kEngineDefault, kRankMax));
}

std::string literal_argument(std::string word) {
  boost::replace_all(word, "$", "$$");
  return word;
}

}  // namespace dynamod::serve
