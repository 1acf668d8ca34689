// vLLM's scheduling rules, cheap enough for answers of half an hour: steps in which nothing changes
// share one timer. A step gives each running sequence a token, and then starts waiting ones in
// their order while sequences and prefill tokens are left. One whose adapter finds no batch slot is
// passed over without limit. No step runs while an adapter is read into a host slot.
// The KV cache has no limit and no prefix is reused; bench/gateway/gpu_scheduler.h models those.
#pragma once

#include <cstddef>
#include <deque>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/broadcast.h"
#include "protocol/placement/slots.h"
#include "sim/gateway/request_history.h"

namespace dynamod::sim {

inline constexpr unsigned kTokensPerSecond = 40;  // of each request, in every engine
inline constexpr Duration kStepTime = Duration(std::chrono::seconds(1)) / kTokensPerSecond;
inline constexpr Duration kPrefillTimePerToken = std::chrono::microseconds(30);
inline constexpr Duration kEngineLoadTime = std::chrono::milliseconds(100);
inline constexpr std::size_t kBytesPerToken = 4;

class BatchScheduler {
  struct Adapter;

 public:
  struct Request {
    std::string adapter = {};  // "" for the base model
    std::size_t prompt_tokens = 1;
    std::size_t tokens = 1;
    bool is_streamed = false;
  };

  // A request in the engine. Destroying it frees its place, as a client that leaves does.
  class Sequence {
   public:
    // `run` outlives it, and gets its times.
    Sequence(BatchScheduler& scheduler, Request request, EngineRun& run);
    Sequence(const Sequence&) = delete;
    Sequence& operator=(const Sequence&) = delete;

    ~Sequence() { scheduler_.remove(*this); }

    // Waits for output, and returns the number of tokens since the last call, or 0 after the end. A
    // stream has output at its first token and every three seconds.
    Task<std::size_t> next();

    [[nodiscard]] bool has_ended() const { return run_.ended != SteadyTime::max(); }

    [[nodiscard]] bool is_complete() const { return run_.is_complete; }

   private:
    friend class BatchScheduler;

    BatchScheduler& scheduler_;
    Request request_;
    EngineRun& run_;
    std::shared_ptr<Adapter> adapter_;  // null for the base model
    std::list<Sequence*>::iterator place_;
    std::size_t prefill_left_;
    std::size_t made_ = 0;
    std::size_t published_ = 0;
    std::size_t taken_ = 0;
    Broadcast changed_;
  };

  // `clock` outlives it, and it outlives its sequences.
  BatchScheduler(Clock& clock, placement::Slots slots, std::size_t sequences_max)
      : clock_(clock), slots_(slots), sequences_max_(sequences_max) {}

  BatchScheduler(const BatchScheduler&) = delete;
  BatchScheduler& operator=(const BatchScheduler&) = delete;
  ~BatchScheduler();

  // As --lora-modules does before the engine is ready.
  void declare(const std::string& adapter) { make_resident(renew(adapter)); }

  // As /v1/load_lora_adapter does. An unloaded adapter keeps its host slot until it is the least
  // recently used, and is never used again, so there is no call for that.
  Task<> load(std::string adapter);

  void abort_waiting();
  // SIGTERM.
  void abort_all();

  [[nodiscard]] bool is_idle() const { return running_.empty() && waiting_.empty(); }

  // The page /metrics.
  [[nodiscard]] std::string metrics() const;

 private:
  struct Adapter {
    std::size_t running = 0;
    SteadyTime used_at = {};
    bool is_resident = false;
  };

  const std::shared_ptr<Adapter>& renew(const std::string& adapter);
  void make_resident(const std::shared_ptr<Adapter>& adapter);
  void remove(Sequence& sequence);
  [[nodiscard]] bool lacks_batch_slot(const Sequence& sequence) const;
  [[nodiscard]] std::size_t elapsed_steps() const;
  void wake();
  void arm(SteadyTime end);
  void begin_steps();
  // Takes their prompts from `budget`, and returns the time of the loads that they need.
  Duration start_waiting(std::size_t& budget);
  void end_steps();

  Clock& clock_;
  placement::Slots slots_;
  std::size_t sequences_max_;
  std::map<std::string, std::shared_ptr<Adapter>> adapters_;
  std::vector<std::shared_ptr<Adapter>> resident_;
  std::deque<std::shared_ptr<Adapter>> loads_;
  Broadcast loaded_;
  std::list<Sequence*> waiting_;
  std::list<Sequence*> running_;
  std::size_t batch_slots_used_ = 0;
  bool may_start_ = false;  // something has changed since the last pass over waiting_
  std::optional<Clock::TimerId> timer_;
  SteadyTime begun_ = {};
  std::size_t planned_steps_ = 0;  // until the timer; 0 during a load
  std::size_t steps_ = 0;
  std::size_t prompt_tokens_ = 0;
  std::size_t output_tokens_ = 0;
};

}  // namespace dynamod::sim
