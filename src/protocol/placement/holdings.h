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

// One version of an adapter on the worker. Its version is the key.
struct Copy {
  Version version = {};
  std::string name = {};  // the clients' name
  CopyState state = CopyState::kLoaded;
  bool is_kept = false;        // by the operator; it is not evicted
  std::uint32_t requests = 0;  // in flight, or waiting for the load
  bool is_canary = false;      // or overwritten at its source; see accepts_canary_copy()
  std::string content = {};    // "sha256:<hex>" of a loaded copy's files, pinned or not

  friend bool operator==(const Copy&, const Copy&) = default;
};

// Whether a request for `wanted` may use a copy that was loaded as a canary. A URI alone does not
// identify content, and a canary may have the stable version's URI. An agent reports a copy in
// the same way once it has loaded newer files of that URI, which older gateways understand too.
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

// "normal", "suspect", "stalled" or "paused".
[[nodiscard]] std::string_view to_string(EngineProgress progress);
// kNormal for an unknown word.
[[nodiscard]] EngineProgress parse_progress(std::string_view word);

// Further names in a list of EngineModels are ignored.
inline constexpr std::size_t kEngineNamesMax = 64;

// What the engine's own GET /v1/models lists, apart from the agent's adapters.
struct EngineModels {
  std::vector<std::string> served_names = {};        // of the base model
  std::uint32_t max_model_len = 0;                   // 0 if unknown
  std::vector<std::string> unmanaged_adapters = {};  // such as those of --lora-modules

  friend bool operator==(const EngineModels&, const EngineModels&) = default;
};

// A worker as Dynamo's frontend knows it. 0 is unknown.
struct DynamoInstance {
  std::uint64_t id = 0;
  std::uint32_t sequences = 0;  // that its engine runs at a time

  friend bool operator==(const DynamoInstance&, const DynamoInstance&) = default;
};

struct HoldingsUpdate {
  std::string epoch = {};      // differs for each start of the agent
  std::uint64_t sequence = 0;  // increases by one with each line of a stream
  bool is_snapshot = false;    // `copies` is complete, and replaces what the reader knows

  // Every update has these in full.
  bool is_ready = false;     // the engine answers
  bool is_draining = false;  // the pod is terminating: it serves, and loads nothing new
  Slots slots = {};
  std::uint32_t requests = 0;       // including those for the base model
  std::uint32_t kept_adapters = 0;  // including those without a UID, which `copies` leaves out

  std::vector<std::string> capabilities = {};  // in a snapshot; see capabilities.h
  std::vector<Copy> copies = {};
  std::string base_model = {};  // in a snapshot: the agent's --base-model, if it has one

  EngineProgress progress = EngineProgress::kNormal;  // in every update
  // Once known: in a snapshot, and in the first update after a change.
  std::optional<EngineModels> models = std::nullopt;
  std::optional<WorkReport> work = std::nullopt;  // in every update, except from older agents
  // Likewise: the value of --engine, and "0.36" or "" if the version is unknown.
  std::string engine = {};
  std::string engine_version = {};
  DynamoInstance instance = {};  // in every update

  friend bool operator==(const HoldingsUpdate&, const HoldingsUpdate&) = default;
};

// Ends with a newline.
[[nodiscard]] std::string encode_update(const HoldingsUpdate& update);
// Errors: kBadRequest and kTooLarge. Unknown members are ignored, and a copy in an unknown state
// reads as kGone, so that a newer agent works with an older gateway.
[[nodiscard]] Result<HoldingsUpdate> parse_update(std::string_view line);

}  // namespace dynamod::placement
