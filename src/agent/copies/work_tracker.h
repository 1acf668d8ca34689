// Tracks the prompts that await their first token, and which versions have files in the cache. It
// records both in a WorkMeter, and announces changes to the holdings stream, from which gateways
// estimate a request's cost on this worker.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "agent/copies/copy_index.h"
#include "agent/queue/waiting_requests.h"
#include "agent/storage.h"
#include "protocol/placement/work_meter.h"

namespace dynamod::agent {

class WorkTracker {
 public:
  // Counts a request as queued for the engine, until its first token or its destruction. The
  // tracker outlives it.
  class Prefill {
   public:
    Prefill(WorkTracker& tracker, const placement::Prompt& prompt,
            const placement::Version& version, placement::FirstToken first_token);
    Prefill(const Prefill&) = delete;
    Prefill& operator=(const Prefill&) = delete;

    ~Prefill() { end(placement::WorkMeter::End::kOther); }

    [[nodiscard]] std::uint64_t uncached_bytes() const { return entry_.uncached_bytes; }

    // The request has left the agent's queue.
    void enter_engine(placement::EngineUse found) { tracker_->meter_.enter_engine(entry_, found); }

    // Later calls do nothing.
    void end(placement::WorkMeter::End how);

   private:
    WorkTracker* tracker_;  // null after end()
    placement::WorkMeter::Prefill entry_;
  };

  // Counts a prompt as queued while its request waits for a lease. The tracker may be null.
  class Hold {
   public:
    Hold(WorkTracker* tracker, std::uint64_t prompt_bytes)
        : tracker_(tracker), prompt_bytes_(prompt_bytes) {
      if (tracker_ != nullptr) tracker_->meter_.begin_hold(prompt_bytes_);
    }

    Hold(const Hold&) = delete;
    Hold& operator=(const Hold&) = delete;

    ~Hold() {
      if (tracker_ != nullptr) tracker_->meter_.end_hold(prompt_bytes_);
    }

   private:
    WorkTracker* tracker_;
    std::uint64_t prompt_bytes_;
  };

  // All outlive the tracker.
  WorkTracker(const Clock& clock, Storage& storage, const CopyIndex& copies);

  [[nodiscard]] placement::WorkMeter& meter() { return meter_; }

  [[nodiscard]] WaitingRequests& waiting() { return waiting_; }

  // Records that the cache has the version's files under `digest`.
  void note_files(const placement::Version& version, const std::string& digest);
  // Stops reporting the files that have left the cache.
  Task<> check_files();

 private:
  const Clock& clock_;
  Storage& storage_;
  const CopyIndex& copies_;
  placement::WorkMeter meter_;
  WaitingRequests waiting_;
  std::map<std::uint64_t, std::string> digests_;  // The key is from placement::files_key().
};

}  // namespace dynamod::agent
