// The stream in which an agent tells gateways what it holds and how busy it is. Each line of the
// response is one update, as JSON. The first is a snapshot; the others hold what has changed.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "protocol/placement/slots.h"
#include "protocol/placement/version.h"
#include "protocol/placement/work_report.h"

namespace dynamod::placement {

inline constexpr std::string_view kHoldingsPath = "/v1/holdings";
// An agent sends an update at least this often, so that silence means that it is unreachable.
inline constexpr Duration kHeartbeatInterval = std::chrono::seconds(2);
// Changes of request counts alone are reported together, after this delay.
inline constexpr Duration kCountsInterval = std::chrono::milliseconds(100);
// An agent unloads a spare copy of an old or unknown version that has been idle for this long.
inline constexpr Duration kOldVersionIdleMax = std::chrono::minutes(1);
// A snapshot of 10,000 copies fits.
inline constexpr std::size_t kUpdateSizeMax = std::size_t{8} << 20;

enum class CopyState : std::uint8_t { kLoading, kLoaded, kGone };

// Describes one version of an adapter on the worker. It replaces any earlier entry with the same
// `version`, and the state kGone removes that entry.
struct Copy {
  Version version = {};
  std::string name = {};  // The model name that clients use.
  CopyState state = CopyState::kLoaded;
  bool is_kept = false;        // The operator keeps it here, so it is not evicted.
  std::uint32_t requests = 0;  // They are in flight, or wait for the load.
  // It was loaded as a canary, or its source has been overwritten; see accepts_canary_copy().
  bool is_canary = false;
  std::string content = {};  // "sha256:<hex>" of a loaded copy's files, pinned or not

  friend bool operator==(const Copy&, const Copy&) = default;
};

// Returns whether a request for `wanted` may use a copy that has Copy::is_canary. The request must
// name a revision or a digest, because such a copy may have the stable version's URI but other
// files. Agents also set the flag once they have loaded newer files from a copy's URI, so that
// older gateways avoid that copy too.
[[nodiscard]] inline bool accepts_canary_copy(const Version& wanted) {
  return !wanted.revision.empty() || !wanted.digest.empty();
}

// The agent's judgement of its engine's progress.
enum class EngineProgress : std::uint8_t {
  kNormal,
  kSuspect,  // it has work and shows no progress; it is still reported as ready
  kStalled,  // that has lasted for the stall limit
  kPaused,   // it is asleep or paused on purpose
};

// Returns "normal", "suspect", "stalled" or "paused".
[[nodiscard]] std::string_view to_string(EngineProgress progress);
// Returns kNormal for an unknown word.
[[nodiscard]] EngineProgress parse_progress(std::string_view word);

// parse_update() keeps at most this many names of each list in EngineModels.
inline constexpr std::size_t kEngineNamesMax = 64;

// What the engine's own GET /v1/models lists, apart from the agent's adapters.
struct EngineModels {
  // The engine serves the base model under these names.
  std::vector<std::string> served_names = {};
  std::uint32_t max_model_len = 0;                   // 0 if unknown
  std::vector<std::string> unmanaged_adapters = {};  // such as those of --lora-modules

  friend bool operator==(const EngineModels&, const EngineModels&) = default;
};

// Describes a worker as Dynamo's frontend knows it. A field is 0 if it is unknown.
struct DynamoInstance {
  std::uint64_t id = 0;
  std::uint32_t sequences = 0;  // How many requests its engine runs at a time.

  friend bool operator==(const DynamoInstance&, const DynamoInstance&) = default;
};

// One line of the stream. A change applies only on top of the line before it, so a reader that
// finds another epoch or a gap in the sequence needs a new snapshot.
struct HoldingsUpdate {
  std::string epoch = {};      // differs for each start of the agent
  std::uint64_t sequence = 0;  // increases by one with each line of a stream
  bool is_snapshot = false;    // `copies` is complete, and replaces what the reader knows

  // Every update has the current values of the next five fields.
  bool is_ready = false;     // the engine answers
  bool is_draining = false;  // the pod is terminating: it serves, and loads nothing new
  Slots slots = {};
  std::uint32_t requests = 0;       // It includes those for the base model.
  std::uint32_t kept_adapters = 0;  // It includes those without a UID, which `copies` leaves out.

  std::vector<std::string> capabilities = {};  // Only a snapshot has these; see capabilities.h.
  // A snapshot has all copies, and any other update only those that have changed.
  std::vector<Copy> copies = {};
  std::string base_model = {};  // A snapshot has the agent's --base-model here, if that is set.

  EngineProgress progress = EngineProgress::kNormal;  // Every update has it.
  // Once the agent knows these, it sends them in each snapshot and after each change.
  std::optional<EngineModels> models = std::nullopt;
  WorkReport work = {};  // Every update has it.
  // Every update has the value of --engine and the engine's version, such as "0.36". The version is
  // "" if it is unknown.
  std::string engine = {};
  std::string engine_version = {};
  DynamoInstance instance = {};  // Every update has it.
  // The pod is terminating, and the agent refuses new requests while it finishes those that it has.
  bool is_closed = false;

  friend bool operator==(const HoldingsUpdate&, const HoldingsUpdate&) = default;
};

// Returns one line of JSON, including its newline.
[[nodiscard]] std::string encode_update(const HoldingsUpdate& update);
// Errors: kBadRequest and kTooLarge. Unknown members are ignored, and a copy in an unknown state
// reads as kGone, so that a newer agent works with an older gateway.
[[nodiscard]] Result<HoldingsUpdate> parse_update(std::string_view line);

}  // namespace dynamod::placement
