// What the operator tells an agent about the versions that its cache must keep, and the agent's
// answer. The message travels in POST /v1/revocations, beside the `uids` of deleted models.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/document/json.h"
#include "base/result.h"
#include "base/system/clock.h"
#include "protocol/lora/source_terms.h"

namespace dynamod::placement {

// How an agent finds out whether a remote source still has a model's accepted version.
struct SourceProbe {
  std::string uri = {};  // It is "" if the source may not be read, or is no longer in the spec.
  lora::SourceTerms terms = {};
  std::string revision = {};  // The source had the accepted files under this revision.

  friend bool operator==(const SourceProbe&, const SourceProbe&) = default;
};

// The versions of one model. Each digest has the form "sha256:HEX".
struct NamedDigests {
  std::string uid = {};
  std::vector<std::string> serving = {};   // the accepted version, and then the canary
  std::vector<std::string> previous = {};  // These go last, but may go when room is short.
  std::vector<std::string> history = {};
  std::string source = {};    // The SHA-256 of the model's present URI, which may hold a secret.
  bool is_only_copy = false;  // The source lacks the serving versions, or may lose them soon.
  // The model is kept loaded or has had several versions, so its source is likely to be
  // overwritten.
  bool is_evicted_last = false;
  SourceProbe probe = {};  // A cache does not store it.

  [[nodiscard]] std::vector<std::string> all() const;

  friend bool operator==(const NamedDigests&, const NamedDigests&) = default;
};

struct RetentionUpdate {
  std::vector<NamedDigests> named = {};
  std::vector<std::string> deleted = {};  // the UIDs of models
  WallTime at = {};                       // It was sent then, by the operator's clock.
  bool is_first = false;                  // It starts at the beginning of the operator's log.
  bool is_current = false;                // It reaches the end of that log, and has `pods`.
  std::string fleet = {};                 // It names the cluster, namespace and base model.
  std::string pod = {};                   // the UID of the recipient's pod, if it has one
  std::vector<std::string> pods = {};     // the UIDs of all pods of the fleet
  // If the recipient's pod is terminating, it stays for this long, so that other workers can copy
  // its files. The next message replaces this time.
  Duration stop_delay = Duration::zero();
  bool wants_unnamed = false;  // See RetentionAnswer::unnamed.

  friend bool operator==(const RetentionUpdate&, const RetentionUpdate&) = default;
};

// A previous version that has left a cache for lack of room, although no source has it.
struct EvictedVersion {
  std::string uid;
  std::string digest;

  friend bool operator==(const EvictedVersion&, const EvictedVersion&) = default;
};

inline constexpr std::size_t kUnnamedModelsMax = 10'000;

struct RetentionAnswer {
  bool needs_all = false;  // The agent has restarted, and lacks the beginning of the log.
  std::vector<EvictedVersion> evicted = {};  // since its last answer
  // The cache has files for the fleet's models with these UIDs, and the log has not named them.
  std::vector<std::string> unnamed = {};

  friend bool operator==(const RetentionAnswer&, const RetentionAnswer&) = default;
};

// Both leave out the probe.
[[nodiscard]] json::object encode_named(const NamedDigests& named);
// Returns nothing without a UID, or with anything but a few digests in a list.
[[nodiscard]] std::optional<NamedDigests> decode_named(const json::object& object);

[[nodiscard]] std::string encode_retention(const RetentionUpdate& update);
// Returns nothing for a body that only revokes models. The error is kBadRequest.
[[nodiscard]] Result<std::optional<RetentionUpdate>> read_retention(const json::object& body);

[[nodiscard]] std::string encode_retention_answer(const RetentionAnswer& answer);
// Ignores what it cannot read.
[[nodiscard]] RetentionAnswer parse_retention_answer(std::string_view text);

}  // namespace dynamod::placement
