// A GPU's answers slow down as its batch grows, so a large batch can make even fresh requests time
// out. This file decides whether that is why a client has left. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/system/clock.h"
#include "protocol/placement/queue/pause_watch.h"

namespace dynamod::placement {

// A GPU runs this many requests nearly as quickly as one.
inline constexpr std::size_t kSmallBatchMax = 32;

// Whether the owner of a queue knows how many requests the engine runs at a time. If it does not,
// the others wait inside the engine, which looks like a slow batch.
enum class EngineSize : std::uint8_t { kKnown, kUnknown };

// Returns whether two clients left after the same time, within about 3%. That suggests a fixed
// timeout, because users and code editors cancel at varying times.
[[nodiscard]] bool is_same_timeout(Duration stay, Duration other);

// Counts the tokens that the engine has read and generated for one request.
struct Tokens {
  double prompt = 0;
  double output = 0;  // 0 if there are none, or if they are unknown
};

// What a client that has left during its run says about the batch.
enum class BatchVerdict : std::uint8_t {
  kUnrelated,     // nothing shows that the batch was the cause
  kTooSlow,       // a smaller batch would probably have answered it
  kNoAnswers,     // no request finishes at all, so a small batch is worth trying
  kSmallIsNoUse,  // no request finishes, and a small batch does not change that
};

// Measures how quickly one engine, or the fleet behind one frontend, has answered lately. It leaves
// out the runs that a pause has held up, so that a pause is not mistaken for too large a batch.
class EnginePace {
 public:
  void note_answer(const Run& run, Tokens tokens);

  // Feeds the detection of pauses. Call it for every client that leaves, before note_departure().
  // For a client that was still queued, pass the run of the latest running request, if there is
  // one.
  void note_loss(const Run& run) { pause_.note_departure(run, recent_answers()); }

  // Returns whether the batch explains why a client has left. Call it only if the client spent most
  // of its stay in the engine, so that Run::has_queued() is false.
  [[nodiscard]] BatchVerdict note_departure(const Run& run, Tokens tokens);

  // Records whether the engine's counters have changed since the last call.
  void note_progress(bool has_moved, SteadyTime now) { pause_.note_progress(has_moved, now); }

  void set_engine_size(EngineSize size);

  // Returns the batch size below which no tenant's BatchCap is enforced.
  [[nodiscard]] std::size_t uncapped_batch() const {
    return is_small_batch_slow_ ? quick_batch() : kSmallBatchMax;
  }

  // Whether tokens take clearly longer than in a small batch.
  [[nodiscard]] bool is_slowed() const;

  // Returns whether a pause accounts for a wait from `since` to `now`; see PauseWatch::explains().
  [[nodiscard]] bool was_paused(SteadyTime since, SteadyTime now) const {
    return pause_.explains(since, now);
  }

  [[nodiscard]] bool has_answered_since(SteadyTime time) const { return answered_at_ >= time; }

  // Returns about the longest run of the last hundred answers.
  [[nodiscard]] Duration long_answer() const { return long_answer_; }

  [[nodiscard]] double mean_answer_seconds() const { return answer_seconds_.mean(); }

 private:
  // A weighted mean of about the last 16 values.
  struct Average {
    void add(double value, double its_weight = 1);

    [[nodiscard]] double mean() const { return weight > 0 ? sum / weight : 0; }

    double sum = 0;
    double weight = 0;
  };

  [[nodiscard]] PauseWatch::Answers recent_answers() const;
  void measure(const Run& run, Tokens tokens);
  [[nodiscard]] std::size_t quick_batch() const;
  [[nodiscard]] std::optional<double> small_batch_token_seconds() const;
  [[nodiscard]] bool has_fixed_timeout() const;
  [[nodiscard]] bool do_most_time_out() const;
  [[nodiscard]] BatchVerdict judge_silence(const Run& run);
  [[nodiscard]] bool has_waited_long_enough(const Run& run) const;

  EngineSize size_ = EngineSize::kKnown;
  bool is_small_batch_slow_ = false;  // clients have timed out in one, so the engine is smaller
  Average token_seconds_;
  Average small_batch_token_seconds_;
  double token_seconds_min_ = 0;    // A small batch cannot be quicker than this.
  std::size_t measured_batch_ = 0;  // The batch size of the latest run in token_seconds_.
  Average answer_seconds_;
  Average answers_per_second_;
  Duration long_answer_ = {};
  Average answered_;     // the share of the runs that end with an answer
  Average equal_stays_;  // the share of the departures whose stay equals the one before
  Duration last_stay_ = {};
  std::uint64_t departures_ = 0;

  SteadyTime answered_at_ = SteadyTime::min();
  SteadyTime silent_since_ = SteadyTime::max();  // requests have run since then without an answer
  bool tries_small_batch_ = false;               // That silence has caused this attempt.
  SteadyTime next_try_at_ = SteadyTime::min();

  PauseWatch pause_;
};

}  // namespace dynamod::placement
