// The table of routes, which tests/engine_rules/routes compares with the engines' code.
#include "protocol/engines/route_rules.h"

#include <algorithm>
#include <array>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "protocol/engines/engine_traits.h"
#include "protocol/engines/engine_version.h"
#include "protocol/engines/rule_scope.h"
#include "protocol/engines/salt_gaps.h"

namespace dynamod::engines {

namespace {

using Paths = decltype(RouteRule::paths);

constexpr Paths kOpenAiPaths{"/v1/chat/completions", "/v1/completions"};
constexpr Paths kScoringPaths{"/v1/score", "/score", "/v1/rerank", "/rerank", "/v2/rerank"};
constexpr Paths kPoolingPaths{"/v1/embeddings", "/pooling"};
constexpr Paths kOllamaPaths{"/api/chat", "/api/generate"};

constexpr UsageForms kTokenUsage{.tokens = true};
constexpr UsageForms kPoolingUsage{.tokens = true, .header = true};
constexpr UsageForms kSoundUsage{.tokens = true, .seconds = true};
constexpr UsageForms kBilledUsage{.billed_units = true};
constexpr UsageForms kNativeUsage{.meta_info = true};

constexpr Versions from_version(unsigned major, unsigned minor) {
  return {.since = {major, minor}};
}

constexpr Versions until_version(unsigned major, unsigned minor) {
  return {.before = EngineVersion{major, minor}};
}

constexpr Versions vllm_between(unsigned first, unsigned end) {
  return {{0, first}, EngineVersion{0, end}};
}

constexpr auto make_route_rules() {
  using enum EngineKind;
  using enum Salt;
  using enum Evidence;
  return std::to_array<RouteRule>({
      {kVllm, kOpenAiPaths},
      {kVllm, {"/v1/responses"}},
      {kVllm, {"/v1/messages"}, until_version(0, 27), kIgnored, kTokenUsage, true, kExecuted},
      {kVllm, {"/v1/messages"}, from_version(0, 27), kHonoured, kTokenUsage, true, kExecuted},
      {kVllm, {"/v1/chat/completions/batch"}, from_version(0, 19)},
      {kVllm, kPoolingPaths, until_version(0, 16), kIgnored, kPoolingUsage},
      {kVllm, kPoolingPaths, from_version(0, 16), kHonoured, kPoolingUsage},
      {kVllm, {"/classify"}, until_version(0, 16), kIgnored},
      {kVllm, {"/classify"}, from_version(0, 16)},
      // These requests have the member from 0.16, but cross-encoders do not get it.
      {kVllm, kScoringPaths, until_version(0, 25), kIgnored},
      {kVllm, kScoringPaths, from_version(0, 25)},
      {kVllm, {"/invocations"}, until_version(0, 25), kIgnored, kPoolingUsage},
      {kVllm, {"/invocations"}, from_version(0, 25), kHonoured, kPoolingUsage},
      {kVllm, {"/generative_scoring"}, vllm_between(20, 32), kIgnored},
      {kVllm, {"/generative_scoring", "/v1/systemone"}, from_version(0, 32)},
      {kVllm, {"/v1/decisions"}, from_version(0, 33)},
      {kVllm, {"/v2/embed"}, vllm_between(18, 36), kIgnored, kBilledUsage},
      {kVllm, {"/v2/embed"}, from_version(0, 36), kHonoured, kBilledUsage},
      {kVllm, {"/cohere/v2/chat"}, from_version(0, 27), kIgnored, kBilledUsage},
      {kVllm, {"/v1/audio/transcriptions", "/v1/audio/translations"}, {}, kNotNeeded, kSoundUsage},
      {kVllm, {"/inference/v1/generate"}, until_version(0, 20), kHonoured, {}},
      {kVllm, {"/inference/v1/generate"}, from_version(0, 20)},

      {kSglang, kOpenAiPaths},
      {kSglang, {"/v1/responses"}, {}, kHonoured, kTokenUsage, false},
      {kSglang, {"/v1/messages"}, until_version(1, 0), kIgnored, kTokenUsage, true, kExecuted},
      {kSglang, {"/v1/messages"}, from_version(1, 0), kHonoured, kTokenUsage, true, kExecuted},
      {kSglang, {"/generate"}, {}, kHonoured, kNativeUsage},
      {kSglang, {"/encode"}, {}, kIgnored, kNativeUsage},
      {kSglang, {"/v1/embeddings"}, {}, kIgnored},
      {kSglang, {"/invocations"}, until_version(1, 0)},
      {kSglang, {"/invocations"}, from_version(1, 0), kIgnored},  // it also embeds
      {kSglang, {"/classify"}, {}, kIgnored, kNativeUsage, false},
      {kSglang, {"/v1/classify", "/v1/score", "/v1/systemone"}, {}, kIgnored, kTokenUsage, false},
      // Its counts cover only the documents that it returns.
      {kSglang, {"/v1/rerank"}, {}, kIgnored, {}, false},
      {kSglang, {"/v1/decisions"}, {}, kRefused, kTokenUsage, false},
      {kSglang, {"/v2/embed"}, from_version(1, 0), kIgnored, kBilledUsage, false},
      {kSglang, {"/v1/audio/transcriptions"}, {}, kNotNeeded, kSoundUsage, false},
      {kSglang, kOllamaPaths, {}, kIgnored, {.eval_counts = true}, false},
      {kSglang, {"/vertex_generate"}, {}, kClientKeys, kNativeUsage, false},

      // The frontend is a compiled program. It drops the salt on its other generating routes, and
      // its workers decide what becomes of it on these. See also Behavior::kPassesSalt.
      {kDynamo, kOpenAiPaths, {}, kHonoured, kTokenUsage, true, kUnchecked},
      {kDynamo, {"/v1/responses"}, {}, kHonoured, kTokenUsage, true, kUnchecked},
      {kDynamo, kPoolingPaths, {}, kHonoured, kTokenUsage, true, kUnchecked},
      {kDynamo, kScoringPaths, {}, kHonoured, kTokenUsage, true, kUnchecked},
      {kDynamo, {"/classify", "/v1/classify"}, {}, kHonoured, kTokenUsage, true, kUnchecked},
  });
}

constexpr auto kRouteRules = make_route_rules();

// A worker whose engine is unknown keeps every other path.
constexpr Paths kUnsaltedOnAnyEngine{"/api/chat", "/api/generate", "/v2/embed", "/cohere/v2/chat"};

// SGLang keeps the attribution.
struct OmissionRule {
  EngineKind engine;
  Paths paths;
  Versions versions;
  Omissions omissions;
};

constexpr std::array kOmissionRules{
    OmissionRule{EngineKind::kVllm, {"/v1/messages"}, vllm_between(18, 32), {.block = true}},
    OmissionRule{EngineKind::kVllm, {"/v1/messages"}, from_version(0, 32), {true, true}},
    OmissionRule{EngineKind::kVllm,
                 {"/v1/chat/completions", "/v1/chat/completions/batch", "/v1/responses",
                  "/invocations", "/cohere/v2/chat"},
                 from_version(0, 32),
                 {.line = true}}};

bool lists_path(const Paths& paths, std::string_view path) {
  return std::ranges::find(paths, path) != paths.end();
}

// The mock engine has no cache.
bool has_no_rules(const ServingEngine& engine) {
  return !engine.kind || engine.kind == EngineKind::kMock;
}

}  // namespace

std::string ServingEngine::text() const {
  if (!kind) return "the engine";
  if (kind == EngineKind::kDynamo) return "Dynamo's frontend";
  const std::string_view name = traits_of(*kind).name;
  return version && !is_assumed ? fmt::format("{} {}", name, version->text()) : std::string(name);
}

std::span<const RouteRule> route_rules() {
  return kRouteRules;
}

std::optional<Salt> salt_on(const ServingEngine& engine, std::string_view path) {
  if (has_no_rules(engine))
    return lists_path(kUnsaltedOnAnyEngine, path) ? Salt::kIgnored : Salt::kHonoured;
  std::optional<Salt> salt;
  for (const RouteRule& rule : kRouteRules) {
    if (rule.engine != engine.kind || !lists_path(rule.paths, path)) continue;
    if (!engine.version || rule.versions.contains(*engine.version))
      salt = std::max(salt.value_or(rule.salt), rule.salt);
  }
  return salt;
}

bool enables_chunked_embeddings(std::string_view command) {
  constexpr std::string_view kSetting = "enable_chunked_processing";
  std::string text = lower(command);
  std::ranges::replace(text, '-', '_');
  for (std::size_t at = text.find(kSetting); at != std::string::npos;
       at = text.find(kSetting, at + 1)) {
    const std::size_t value = text.find_first_not_of("\"'\\:= \n", at + kSetting.size());
    if (value == std::string::npos || !std::string_view(text).substr(value).starts_with("false"))
      return true;
  }
  return false;
}

bool has_salt_gap(const ServingEngine& engine, std::string_view path, SaltGap gap) {
  const auto is_vllm_before = [&engine](EngineVersion fixed) {
    return engine.kind == EngineKind::kVllm && (!engine.version || *engine.version < fixed);
  };
  switch (gap) {
    case SaltGap::kNone:
      return false;
    case SaltGap::kBeamSearch:
      return is_vllm_before(kFirstVllmThatSaltsBeams) && lists_path(kOpenAiPaths, path);
    case SaltGap::kChunkedEmbeddings:
      return is_vllm_before(kFirstVllmThatSaltsChunks) &&
             (lists_path(kPoolingPaths, path) || path == "/invocations");
  }
  std::unreachable();
}

bool applies_adapters(EngineKind kind, std::string_view path) {
  const EngineKind like = kind == EngineKind::kMock ? EngineKind::kVllm : kind;
  return std::ranges::any_of(kRouteRules, [&](const RouteRule& rule) {
    return rule.engine == like && rule.applies_adapters && lists_path(rule.paths, path);
  });
}

// SGLang takes what follows the first colon, and does not check what precedes it.
std::string_view adapter_prefix(EngineKind kind) {
  switch (kind) {
    case EngineKind::kVllm:
    case EngineKind::kDynamo:
    case EngineKind::kMock:
      return "";
    case EngineKind::kSglang:
      return "base:";
  }
  std::unreachable();
}

PathRules rules_of_path(std::string_view path) {
  PathRules all;
  for (const RouteRule& rule : kRouteRules) {
    if (!lists_path(rule.paths, path)) continue;
    for (const auto form :
         {&UsageForms::tokens, &UsageForms::seconds, &UsageForms::billed_units,
          &UsageForms::meta_info, &UsageForms::eval_counts, &UsageForms::header}) {
      if (rule.usage.*form) all.usage.*form = true;
    }
    if (rule.salt == Salt::kRefused) all.refuses_salt = true;
    if (rule.salt == Salt::kClientKeys) all.takes_cache_keys = true;
  }
  return all;
}

// If in doubt it drops the text: a prefix that is missed costs more than one that is assumed.
Omissions omissions_on(const ServingEngine& engine, std::string_view path) {
  const bool is_known = !has_no_rules(engine);
  const EngineKind kind = is_known ? engine.kind.value_or(EngineKind::kVllm) : EngineKind::kVllm;
  for (const OmissionRule& rule : kOmissionRules) {
    if (rule.engine != kind || !lists_path(rule.paths, path)) continue;
    if (is_known && engine.version ? rule.versions.contains(*engine.version)
                                   : !rule.versions.before) {
      return rule.omissions;
    }
  }
  return {};
}

}  // namespace dynamod::engines
