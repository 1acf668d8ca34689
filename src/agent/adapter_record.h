// What the agent knows about one adapter, as a state machine. Pure. Each phase but kIdle stands for
// one effect: effects.h performs it, and its result is the next event.
//
//   load:     Fetching -> WritingIntent -> [UnloadingOld] -> Loading -> [Probing] -> WritingResult
//   failed:   Loading, or Probing -> Discarding, then [RollingBack] -> WritingResult
//   unload:   Unloading -> WritingResult
//   restore:  Restoring -> WritingResult
//
// A new version is fetched, verified and journaled before the engine is touched. The reply reports
// success only when the result is durable. If that write fails, the reply is an error, but the
// adapter stays loaded and listed, and the write is retried.
//
// A load of content that is already served is fetched, but not loaded again. A load of the served
// version also succeeds if its source cannot be read.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "agent/answers.h"
#include "agent/journal.h"
#include "base/system/clock.h"

namespace dynamod::agent {

// A load that the engine never answered is assumed to have ended after this time. Its files are
// retained that long, even if a successful rollback has cleared AdapterRecord::next.
inline constexpr Duration kLateLoadLimit = std::chrono::hours(1);

enum class Phase : std::uint8_t {
  kIdle,
  kFetching,
  kWritingIntent,
  kUnloadingOld,
  kLoading,
  kProbing,
  kDiscarding,   // unloads a new version that has no effect
  kRollingBack,  // loads the old version again
  kRestoring,    // loads what the engine has lost
  kUnloading,
  kWritingResult,
};

// Whether the engine has the held version.
enum class Presence : std::uint8_t {
  kServed,
  kLost,         // The engine lacks it, and it is to be loaded again.
  kUnconfirmed,  // the unload of a replacement got no answer; it is restored if it is gone
  kLeaving,      // a requested unload got no answer; it is forgotten if it is gone
};

// How a change ended. It determines the reply to the caller.
enum class Outcome : std::uint8_t {
  kNone,  // only the record changed
  kLoaded,
  kReplaced,
  kAlreadyLoaded,
  kRestored,
  kUnloaded,
  kWasAbsent,
  kFetchFailed,
  kLoadFailed,
  kUnloadFailed,
};

[[nodiscard]] constexpr bool is_failure(Outcome outcome) {
  return outcome == Outcome::kFetchFailed || outcome == Outcome::kLoadFailed ||
         outcome == Outcome::kUnloadFailed;
}

// Whether a failed engine call may have had its effect.
[[nodiscard]] inline bool is_unanswered(const Error& error) {
  return error.is_timeout() || error.kind == Error::Kind::kMayHaveArrived;
}

// Converts the error of an engine call into the reason and message that the caller gets.
[[nodiscard]] Refusal engine_refusal(const std::string& name, const Error& error);

// How a new version replaces the held one. If its load fails, the agent rolls back to the held
// version. A rollback that fails temporarily is retried later. If the engine rejects the held
// version too, the agent stops keeping it.
enum class Replacement : std::uint8_t {
  kInPlace,     // the old version is unloaded first
  kSideBySide,  // With versioned names, the old version serves until the new one is loaded.
};

// What an operator adds to a load; see worker::LoadRequest.
struct Placement {
  std::string uid = {};
  std::string revision = {};
  bool moves = false;
};

// The load or unload in progress. In kIdle it describes the last one and its outcome.
struct Change {
  std::string uri = {};  // redacted
  std::string source = {};
  bool probe = false;
  bool is_recheck = false;                   // a probe of the version that is already held
  std::optional<Version> earlier_next = {};  // an unanswered load that may still arrive
  Outcome outcome = Outcome::kNone;
  Refusal refusal = {};  // set if the outcome is a failure
  Placement placement = {};
  Replacement replacement = Replacement::kInPlace;
  std::string terms = {};  // See Version::terms.
  std::string integrity = {};
  std::string pinned_digest = {};  // SourceTerms::digest
};

// The state of one kept adapter name. `held` is the version that the agent has committed to, and
// `next` is one that is being loaded or whose load has an unknown result. Both are journaled, so
// that a restarted agent can identify whichever the engine has.
struct AdapterRecord {
  // A failed load. It is reported until another load or an unload begins, or the adapter is
  // restored.
  struct Failure {
    std::string uri;
    std::string message;
  };

  // Content that the engine refused. For a while it does not displace a version that works.
  struct Rejection {
    std::string digest;
    Refusal refusal;
    SteadyTime until{};
  };

  Phase phase = Phase::kIdle;
  std::optional<Version> held = {};
  Presence presence = Presence::kServed;
  std::optional<Version> next = {};  // the engine may hold this instead
  SteadyTime next_until{};           // when an unanswered load of `next` can no longer arrive
  Change change = {};
  std::optional<Failure> failure = {};
  std::optional<Rejection> rejection = {};
};

namespace event {

struct LoadRequested {
  std::string uri;  // The URI is exactly as the caller sent it.
  bool probe = false;
  Placement placement = {};
  Replacement replacement = Replacement::kInPlace;
  lora::SourceTerms terms = {};
};

struct UnloadRequested {};

struct Content {
  std::string digest = {};
  std::string revision = {};
  std::optional<Refusal> problem = {};  // why the engine could not serve it
  std::vector<std::string> notes = {};
  bool breaks_terms = false;  // `problem` holds even if the engine already has this content
  lora::AdapterSummary summary = {};
};

struct Fetched {
  Result<Content> content;
  std::optional<Refusal> name_conflict = {};  // another adapter took the name meanwhile
};

// The result of every effect but a fetch and a probe.
struct Finished {
  Result<> result = {};
};

struct Probed {
  Result<bool> has_effect;
};

// What the engine lists under the name.
struct EngineCopy {
  std::string folder = {};  // "" if the engine does not say
  std::string digest = {};  // It is "" if the directory is outside the cache.
};

// The engine's list has arrived. `copy` is empty if it lacks the name. A running agent restores a
// missing adapter from its cache. At startup it does so only if the journal shows an unfinished
// change or restore. Otherwise it forgets the adapter, and the operator must load it again.
struct Observed {
  std::optional<EngineCopy> copy = {};
  bool at_startup = false;  // the first list that this process sees
};

}  // namespace event

using RecordEvent = std::variant<event::LoadRequested, event::UnloadRequested, event::Fetched,
                                 event::Finished, event::Probed, event::Observed>;

// Files that the engine may still read, although the record no longer names them.
struct Retention {
  std::string digest;
  // The files stay at least this long, even if the engine needs less after an unload.
  Duration at_least{};
};

struct Transition {
  AdapterRecord record;
  std::vector<Retention> retained = {};
};

// Returns the record after `event`; its phase says which effect the caller must perform next. It
// asserts that the event is possible in the record's phase, and the invariants of the result.
[[nodiscard]] Transition transition(const std::string& name, AdapterRecord record,
                                    const RecordEvent& event, SteadyTime now);

}  // namespace dynamod::agent
