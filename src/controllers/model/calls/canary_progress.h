// What this process has learned from agents about one canary source, and how each answer changes
// it. Pure. A restart loses it; status.canary.accepted is all that the next process needs.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "controllers/model/state/operation.h"
#include "protocol/worker/worker_client.h"

namespace dynamod::controllers::model {

// Each round retries what has failed, and ensures the loaded copies again. That is cheap while the
// agent has the copy, keeps it recently used, and brings it back after an eviction.
inline constexpr Duration kCanaryRoundPeriod = std::chrono::seconds(30);

// The canary on one incarnation of a worker.
struct CanaryCopy {
  enum class State : std::uint8_t {
    kUnknown,  // no answer yet
    kLoading,
    kLoaded,   // it may have been evicted since, which must not change the status
    kRefused,  // by this worker; another may load it
    kFailed,
  };

  State state = State::kUnknown;
  Failure failure = {};     // of kRefused and kFailed
  std::string digest = {};  // of kLoaded
  bool is_due = true;       // for an ensure
  bool is_running = false;  // or queued
};

struct CanaryProgress {
  std::string revision = {};            // what the copies are of; "" until the source is resolved
  std::string digest = {};              // of that revision, if it is pinned or signed
  std::optional<Failure> failure = {};  // of the last resolve
  unsigned failed_resolves = 0;         // in a row
  bool is_resolve_due = true;
  bool is_resolving = false;                      // or queued
  std::map<std::string, CanaryCopy> copies = {};  // by CanaryWorker::id
  SteadyTime next_round_at = {};
  SteadyTime gateway_seen_at = {};  // or when no worker could have reported one
};

// Makes every copy due. The source is resolved again unless the canary is accepted or loading, so
// files that were corrected in place are found.
void begin_round(CanaryProgress& progress, bool is_accepted, SteadyTime now);

// Another revision discards the copies.
void record_resolve(CanaryProgress& progress, const worker::ResolveOutcome& outcome);

void record_ensure(CanaryCopy& copy, const worker::EnsureOutcome& outcome);

}  // namespace dynamod::controllers::model
