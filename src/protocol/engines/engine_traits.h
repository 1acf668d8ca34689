// What differs between inference engines, as data. The agent, injection and the command line all
// read this table, so a new engine starts with a row here.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "protocol/engines/engine_version.h"

namespace dynamod::engines {

// Where workers and the agent serve /v1/loras.
inline constexpr std::uint16_t kSystemPort = 9090;

enum class EngineKind : std::uint8_t { kVllm, kSglang, kDynamo, kMock };

struct Flag {
  std::string_view name = {};
  std::string_view value = {};  // "" for a switch
};

struct AdapterRoutes {
  const char* load = "";
  const char* unload = "";
  const char* absent_text = "";  // part of its refusal to unload an adapter that it does not hold
};

// What an engine does from some version on.
enum class Behavior : std::uint8_t {
  kCachesByPath,        // the adapter's path is part of the key of its prefix cache
  kReadsPeftOptions,    // it honours rank and alpha patterns, and refuses variants it once ignored
  kTakesTextOnlyNames,  // a multimodal model takes adapters that were trained on its text model
  kAssumesClassifier,   // a classifier's head need not be listed in modules_to_save
  kSkipsEmbeddings,     // embed_tokens and lm_head are applied only with a flag
  kTakesShortEmbedding,
  kIgnoresPreClassifier,
  kSkipsUnknownWeights,
  // The following traits describe Dynamo.
  kDelaysAbort,      // after SIGTERM, a worker leaves discovery and waits before it aborts requests
  kRoutesToHolders,  // with DYN_LORA_ENABLED, a frontend skips the workers that lack an adapter
  kPassesSalt,       // a frontend hands nvext.cache_salt to the worker; older ones drop it
  kSglangTakesSalt,  // dynamo.sglang hands it to its engine
  kChecksHealth,     // a worker's health check is reliable, and Dynamo's operator turns it on
  kLimitsPrefix,     // a frontend knows DYN_NAMESPACE_PREFIX_STRICT
  kHostsMetadata,    // A frontend gets the tokenizer from a worker by default, not from the hub.
  // A worker fails a request for an adapter that it lacks. An older one uses the base model.
  kRefusesUnknownNames,
  // A frontend answers 400 for a pin outside the generation that it has drawn. Before, it is 500.
  kRefusesUnknownPins,
  // A frontend ignores a worker whose context length or block size differs from its namespace's.
  kRejectsOtherCards,
  // While a frontend builds the `kv` router of a namespace, a change of any other workers makes it
  // discard that namespace's table of holders as unused. The router keeps the discarded table, and
  // sends an adapter's requests to all workers until the frontend restarts. Pins still work.
  kMayForgetHolders,
};

struct Change {
  EngineVersion since;
  Behavior behavior;
};

struct VersionHistory {
  const char* route = "";       // answers with a member "version"
  std::string_view image = {};  // the repository whose tags are versions
  EngineVersion assumed = {};   // if the version is not known
  EngineVersion newest = {};    // The rules were compared with versions up to this one.
  std::span<const Change> changes = {};
};

struct EngineTraits {
  EngineKind kind = EngineKind::kMock;
  std::string_view name = {};  // the value of --engine, and the name of its Python package
  std::uint16_t port = 0;      // where the agent reaches it by default
  // It serves OpenAI's API itself, and injection can add the agent beside it.
  bool is_standalone = false;
  // What it needs to take adapters at run time; the first is the switch itself.
  std::span<const Flag> lora_flags = {};
  // How many of those it needs as a Dynamo worker, where no agent has to know the rank.
  std::size_t dynamo_flag_count = 0;
  std::string_view cache_report_flag = {};  // makes its usage count cached tokens
  std::string_view lora_variable = {};      // must be "True" in its environment; "" for none
  bool listens_on_loopback = false;         // unless it is given --host
  bool health_fails_when_busy = false;      // its /health waits for output, and then answers 503
  bool finishes_on_sigterm = false;         // otherwise it aborts its running requests
  AdapterRoutes routes = {};
  // The field of a completion request that selects an adapter.
  std::string_view adapter_field = {};
  // How long running requests may read an adapter's files after it was unloaded.
  Duration reads_after_unload = {};
  VersionHistory versions = {};
};

[[nodiscard]] std::span<const EngineTraits> all_engines();
[[nodiscard]] const EngineTraits& traits_of(EngineKind kind);
// Null for an unknown name.
[[nodiscard]] const EngineTraits* find_engine(std::string_view name);

// Without a version, the engine's assumed one counts.
[[nodiscard]] bool has_behavior(EngineKind kind, std::optional<EngineVersion> version,
                                Behavior behavior);
[[nodiscard]] EngineVersion first_version_with(Behavior behavior);
[[nodiscard]] bool is_newer_than_known(EngineKind kind, std::optional<EngineVersion> version);

[[nodiscard]] std::vector<std::string> engine_names();
[[nodiscard]] std::vector<std::string> standalone_engine_names();

}  // namespace dynamod::engines
