// What each engine does on each route that runs the model: whether `cache_salt` keeps its caches
// apart, how its answers report usage, and what it leaves out of a prompt.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "protocol/engines/engine_version.h"
#include "protocol/engines/rule_scope.h"

namespace dynamod::engines {

enum class EngineKind : std::uint8_t;

// What is known of the engine that answers a request. Here kDynamo is Dynamo's frontend.
struct ServingEngine {
  std::optional<EngineKind> kind = {};
  std::optional<EngineVersion> version = {};
  bool is_assumed = false;  // the version

  // "sglang 0.5"
  [[nodiscard]] std::string text() const;

  friend bool operator==(const ServingEngine&, const ServingEngine&) = default;
};

// The values are ordered from the safest to the least safe.
enum class Salt : std::uint8_t {
  kHonoured,
  // There is none, but the cache's key covers a whole recording, so only the same one can hit it.
  kNotNeeded,
  kIgnored,     // At least one kind of request on the route ignores it.
  kRefused,     // The engine answers 400.
  kClientKeys,  // the body can name the keys of a cache, and so reach the entries of others
};

// Where answers have their counts. An answer without any gets an estimate.
struct UsageForms {
  bool tokens = false;   // `usage`, as in OpenAI's and Anthropic's APIs
  bool seconds = false;  // The length of the sound is in `usage.seconds` or `duration`.
  // They are in `usage` or `meta`. Embedded images have tokens of their own.
  bool billed_units = false;
  bool meta_info = false;    // one for each prompt
  bool eval_counts = false;  // Ollama's
  bool header = false;       // `usage` in the header `metadata`, beside a binary body

  friend bool operator==(const UsageForms&, const UsageForms&) = default;
};

struct RouteRule {
  EngineKind engine;
  std::array<std::string_view, 5> paths;  // the unused ones are ""
  Versions versions = {};
  Salt salt = Salt::kHonoured;
  UsageForms usage = {.tokens = true};
  bool applies_adapters = true;  // otherwise the base model answers; tests/e2e/engines checks it
  Evidence evidence = Evidence::kSyntaxTree;
};

[[nodiscard]] std::span<const RouteRule> route_rules();

// Empty if the engine is not known to serve the path. Without a version, the least safe one counts.
[[nodiscard]] std::optional<Salt> salt_on(const ServingEngine& engine, std::string_view path);

// Returns true if any version of the engine applies adapters on this path.
[[nodiscard]] bool applies_adapters(EngineKind kind, std::string_view path);
// What precedes an adapter's name in `model`; "" for nothing.
[[nodiscard]] std::string_view adapter_prefix(EngineKind kind);

// What some version of some engine does on a path.
struct PathRules {
  UsageForms usage = {};
  bool refuses_salt = false;
  bool takes_cache_keys = false;
};

[[nodiscard]] PathRules rules_of_path(std::string_view path);

// Claude Code begins its system prompt with this, and a hash that differs in each request.
inline constexpr std::string_view kAttribution = "x-anthropic-billing-header";

// What an engine drops from a system text that begins with kAttribution.
struct Omissions {
  bool block = false;  // all of it, if it is a block of text
  bool line = false;   // otherwise its first line

  friend bool operator==(const Omissions&, const Omissions&) = default;
};

[[nodiscard]] Omissions omissions_on(const ServingEngine& engine, std::string_view path);

}  // namespace dynamod::engines
