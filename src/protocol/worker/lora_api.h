// A worker's HTTP API as it stands on the wire: paths, bodies and what an answer holds. What an
// answer means is in meaning.h. Source: Dynamo's system status server, 0.8 to 1.6.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "protocol/lora/listing.h"
#include "protocol/lora/source_terms.h"
#include "protocol/placement/holdings.h"
#include "protocol/placement/slots.h"
#include "protocol/worker/adapter_report.h"
#include "protocol/worker/version_failure.h"

namespace dynamod::worker {

inline constexpr std::string_view kLorasPath = "/v1/loras";
inline constexpr std::string_view kHealthPath = "/health";

// An answer is read whole on the core thread. A list of 10,000 adapters fits, with names of 80
// bytes and all that our agent tells of each.
inline constexpr std::size_t kAnswerSizeMax = std::size_t{8} << 20;

// On an agent, a load of the same name with another URI, revision or terms, an unload of the name,
// or a revocation of `uid` ends this load unless its files have arrived. It is then answered with
// the reason LoadFailed, and leaves no failure in the list.
struct LoadRequest {
  std::string name;
  std::string uri;
  bool probe = false;  // of our agent: refuse the adapter when it changes no answer
  std::string uid = {};       // for our agent: the DynamoModel's UID
  std::string revision = {};  // for our agent: the revision to load; "" for the current one
  bool moves = false;  // for our agent: the operator releases this copy when the pod terminates
  lora::SourceTerms terms = {};  // for our agent: "terms", beside "source"
  // Hints for our agent; stock workers ignore them. The base URLs of agents
  // that hold the content, such as "http://10.0.1.5:9090". Only placement::kPeersMax are sent.
  std::vector<std::string> peers = {};
  // "sha256:<hex>": what those peers, or this agent's cache, hold for `uid` and `uri`. It is no pin:
  // without a revision or terms.digest, a source that answers decides, and this content is loaded
  // only if the source still has it or is unreachable. terms.digest takes its place.
  std::string known_digest = {};

  friend bool operator==(const LoadRequest&, const LoadRequest&) = default;
};

// As in LoadRequest. With them, a resolve of a pinned digest needs no source if a cache has read
// that content for `uid` and the URI. Without a pin, it answers with the recorded revision of
// `known_digest` only while the source is unreachable.
struct ResolveHints {
  std::string uid = {};
  std::vector<std::string> peers = {};
  std::string known_digest = {};
  // For a caller that has other agents to ask: how long the source may take to list its files. With
  // zero, only a cache answers.
  std::optional<Duration> listing_limit = {};
  bool only_lists = false;    // The agent checks no file, and answers a lora::Listing.
  bool wants_digest = false;  // The agent reads all files into its cache, and answers their digest.
};

// {"lora_name":"...","source":{"uri":"..."}}, and the other fields when they are set.
[[nodiscard]] std::string encode_load_request(const LoadRequest& request);
// {"source":{"uri":"..."}}, and "terms" and the hints if there are any.
[[nodiscard]] std::string encode_resolve_request(const std::string& uri,
                                                 const lora::SourceTerms& terms,
                                                 const ResolveHints& hints = {});

// "/v1/loras/" and the name, every byte but unreserved ones escaped ("/" too, and "." where it
// could be a path segment of its own), so that no proxy on the way cleans it. Workers strip one
// leading "/" of what they decode: a name that starts with one gets a second.
[[nodiscard]] std::string unload_target(std::string_view name);
// The name a worker reads from such a target; nothing when it is another path or does not decode.
[[nodiscard]] std::optional<std::string> name_of_unload_target(std::string_view target);

// A copy in an agent's engine that the operator does not keep.
struct ResidentCopy {
  std::string uid = {};  // of its model
  std::string revision = {};
  std::string digest = {};
  std::string source = {};  // This is the hash of the URI.
};

// The JSON object that every /v1/loras answer is. Fields that are absent or of another type are
// empty.
struct LoraAnswer {
  std::string status;  // "success" or "error"
  std::string message;
  std::string lora_name;
  std::optional<std::uint64_t> lora_id;
  std::string reason;  // of an error of our agent: a word of protocol/lora/endpoint_reason.h
  std::string cause = {};  // This is a word of lora::Cause, or empty.
  // A list's names are sorted and unique. Stock workers send an object of name to id; arrays of
  // names, or of objects with "name" or "lora_name", are taken too. Nothing when there is no list
  // of one of these forms.
  std::optional<std::vector<std::string>> names;
  std::vector<AdapterReport> adapters;  // of a list by our agent
  std::string engine = {};              // likewise
  std::vector<std::string> capabilities = {};  // likewise; see protocol/placement/capabilities.h
  placement::Slots slots = {};                 // likewise: "hostSlots" and "batchSlots"
  bool has_gateway = false;   // likewise: a gateway has followed its holdings in the last minutes
  std::string revision = {};  // of POST /v1/resolve
  std::string digest = {};    // likewise, if the terms have a digest or trust
  std::vector<ResidentCopy> resident = {};  // of an agent's list
  placement::EngineProgress progress = placement::EngineProgress::kNormal;  // likewise
  std::vector<VersionFailure> failures = {};  // likewise; sorted by version
  lora::AdapterSummary summary = {};          // of POST /v1/resolve
  lora::Listing listing = {};                 // likewise
  // An agent's list has the versions that requests have lately loaded without naming a digest.
  std::vector<ResidentCopy> first_loads = {};
};

// Error kBadRequest when it is no JSON object.
[[nodiscard]] Result<LoraAnswer> parse_lora_answer(std::string_view body);

// {"status":"ready","uptime":{"secs":106,"nanos":529274544},"endpoints":{"generate":"ready","load_lora":"ready"}}
struct Health {
  bool ready = false;  // `status`; a worker answers 503 with the same body while it is not
  std::optional<Duration> uptime;  // a smaller one than before shows a restart
  std::set<std::string> endpoints_ready;
  // An agent sets these while its engine denies it. The reason is one of lora/endpoint_reason.h.
  std::string reason = {};
  std::string message = {};

  [[nodiscard]] bool can_load() const { return endpoints_ready.contains("load_lora"); }
};

// Error kBadRequest when it is no JSON object with a status.
[[nodiscard]] Result<Health> parse_health(std::string_view body);

}  // namespace dynamod::worker
