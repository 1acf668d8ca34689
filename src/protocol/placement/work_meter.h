// Makes a worker's WorkReport from what its agent observes. It does no I/O and reads no clock, so
// the benchmark's simulated workers use it too.
//
// Its model of the engine's prefix cache sees neither preemptions nor generated tokens, and counts
// the prompts of refused and moved requests as cached.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <vector>

#include "base/system/clock.h"
#include "protocol/placement/prompt.h"
#include "protocol/placement/recent_keys.h"
#include "protocol/placement/work_report.h"

namespace dynamod::placement {

// A worker that is avoided for being slow gets no new samples, and is tried again after this time.
inline constexpr Duration kSampleLifetime = std::chrono::seconds(55);
// This size is assumed until the engine states that of its cache.
inline constexpr std::size_t kCachedBlocksDefault = 4096;

// Whether the first bytes of the answer mark the end of the prefill.
enum class FirstToken : std::uint8_t { kVisible, kHidden };

// Whether the engine may have been running other requests when it got this one.
enum class EngineUse : std::uint8_t { kIdle, kShared };

class WorkMeter {
 public:
  struct Prefill {
    std::uint64_t id = 0;
    std::uint64_t uncached_bytes = 0;
    Duration hidden_work = {};  // It is set only with FirstToken::kHidden.
    SteadyTime hidden_end = {};
    bool is_at_engine = false;
    EngineUse found = EngineUse::kShared;
  };

  enum class End : std::uint8_t { kFirstToken, kOther };

  // The request joins the queue for the engine. end_prefill() must follow once.
  [[nodiscard]] Prefill begin_prefill(const Prompt& prompt, const Version& version,
                                      FirstToken first_token, SteadyTime now);
  void enter_engine(Prefill& prefill, EngineUse found);
  void end_prefill(const Prefill& prefill, End end, SteadyTime now);

  // How long the largest prompt that may still be in its prefill should take.
  [[nodiscard]] Duration longest_prefill() const;
  // The engine has shown no progress for `took`, and then gone on. Without streams, only this shows
  // that its prefills are slow.
  void note_silence(Duration took, SteadyTime now);

  // A request that waits for a load counts as queued between these calls.
  void begin_hold(std::uint64_t prompt_bytes) { held_bytes_ += prompt_bytes; }

  void end_hold(std::uint64_t prompt_bytes) { held_bytes_ -= prompt_bytes; }

  // A load counts as queued work between these calls.
  void begin_load() { ++queued_loads_; }

  void end_load() { --queued_loads_; }

  // Both are for successes, and `took` leaves out the wait for other loads.
  void note_engine_load(Duration took, SteadyTime now);
  void note_download(Duration took, SteadyTime now);

  // Returns the versions on the disk, each as its files_key().
  [[nodiscard]] ReportedKeys& files() { return files_; }

  void set_cache_tokens(std::uint64_t tokens);

  void forget_prompts() { blocks_.clear(); }

  void forget_prompts_of(const Version& version) { blocks_.erase_tagged(files_key(version)); }

  // Returns the present queue and speeds, and the keys that have changed since the last call.
  [[nodiscard]] WorkReport take_report(SteadyTime now);
  // Returns all keys. Call take_report() first, or the next report repeats earlier changes.
  [[nodiscard]] WorkReport snapshot(SteadyTime now) const;

 private:
  // The last few measurements of one quantity, of which lower ones are faster.
  class Samples {
   public:
    void add(double value, SteadyTime now);
    // 0 if fewer than `count_min` are recent.
    [[nodiscard]] double median(std::size_t count_min, SteadyTime now) const;

   private:
    struct Sample {
      double value = 0;
      SteadyTime at = {};
    };

    std::deque<Sample> samples_;
  };

  struct Waiting {
    std::uint64_t bytes = 0;
    SteadyTime sent_at = {};
    SteadyTime due_at = {};
    bool is_first = false;  // no other prefill was queued
  };

  // Returns the bytes that were not cached.
  std::uint64_t cache(const Prompt& prompt, const Version& version);
  void add_prefill_sample(Duration took, std::uint64_t bytes, SteadyTime now);
  [[nodiscard]] Speeds speeds(SteadyTime now) const;
  [[nodiscard]] WorkReport summary(SteadyTime now) const;

  ReportedKeys blocks_{kCachedBlocksDefault};
  ReportedKeys files_{kCachedFilesMax};
  std::vector<std::uint64_t> sessions_;
  // These wait for a visible first token. The key is the ID.
  std::map<std::uint64_t, Waiting> waiting_;
  std::multiset<std::uint64_t> long_prompts_;  // their uncached bytes
  std::uint64_t waiting_bytes_ = 0;
  std::uint64_t held_bytes_ = 0;
  std::uint64_t last_id_ = 0;
  std::uint64_t last_started_id_ = 0;  // the highest that has had its first token
  SteadyTime first_token_at_ = SteadyTime::min();
  Duration turn_time_ = {};  // The average time between the first tokens of overdue requests.
  SteadyTime queued_at_ = SteadyTime::min();  // when a request had last waited for its turn
  SteadyTime loaded_at_ = SteadyTime::min();
  SteadyTime hidden_end_ = {};  // when the other prefills should be over
  std::uint32_t queued_loads_ = 0;
  Speeds assumed_ = kDefaultSpeeds;  // It has the last measured prefill rate.
  Samples seconds_per_byte_;
  Samples load_seconds_;
  Samples download_seconds_;
};

}  // namespace dynamod::placement
