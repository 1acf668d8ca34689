// A model of one worker. The engine does one prefill or one load at a time, in the order of
// arrival, and skips requests whose adapter is absent or has no batch slot. A prefill slows its
// decoding, and a load stops it. Its agent's reports come from the agent's own WorkMeter.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <random>
#include <set>
#include <vector>

#include "bench/placement/ttft/request.h"
#include "protocol/placement/holdings.h"

namespace dynamod::bench {

struct EngineOptions {
  double prefill_tokens_per_second = 16'000;
  std::uint32_t cache_tokens = 1'000'000;
  std::uint32_t block_tokens = 512;
  placement::Slots slots = {.host = 32, .batch = 8};
  std::uint64_t seed = 0;
};

class EngineObserver {
 public:
  virtual ~EngineObserver() = default;

  virtual void on_update(std::size_t /*worker*/, const placement::HoldingsUpdate& /*update*/) {}

  virtual void on_loaded(std::size_t /*worker*/, Adapter /*adapter*/) {}

  virtual void on_first_token(const Request& /*request*/) {}

  virtual void on_end(const Request& /*request*/) {}
};

// The leading tokens of the request that `cache` has; at least one is left to prefill.
[[nodiscard]] std::uint32_t cached_tokens_of(const Request& request,
                                             const placement::RecentKeys& cache,
                                             const EngineOptions& options);
void add_to_cache(const Request& request, placement::RecentKeys& cache,
                  const EngineOptions& options);

class Engine {
 public:
  // `events` outlives it, and so does each request.
  Engine(std::size_t index, const EngineOptions& options, Events& events)
      : index_(index), options_(options), events_(events), chance_(options.seed + index) {}

  // Sends the snapshot. The observer outlives the engine's events.
  void start(EngineObserver& observer);
  void admit(Request& request);
  // Does nothing if the adapter is held or loading.
  void load(Adapter adapter);
  // For a request that is_waiting().
  void withdraw(Request& request);

  // Returns true until its prefill begins.
  [[nodiscard]] bool is_waiting(const Request& request) const;
  // Returns true if a real agent would still have it in its queue, for lack of a batch slot or of
  // room in the engine.
  [[nodiscard]] bool is_queued(const Request& request) const;

  [[nodiscard]] bool is_loaded(Adapter adapter) const {
    return adapter == 0 || last_use_.contains(adapter);
  }

  [[nodiscard]] bool is_loading(Adapter adapter) const { return loading_.contains(adapter); }

  [[nodiscard]] bool is_active(Adapter adapter) const { return active_.contains(adapter); }

  [[nodiscard]] bool has_batch_slot(Adapter adapter) const {
    return adapter == 0 || is_active(adapter) || active_.size() < options_.slots.batch;
  }

  [[nodiscard]] std::uint32_t requests() const { return requests_; }

  [[nodiscard]] std::size_t waiting() const { return waiting_.size(); }

  [[nodiscard]] double cache_usage() const { return running_tokens_ / options_.cache_tokens; }

  [[nodiscard]] std::size_t loads() const { return loads_; }

 private:
  enum class Job : std::uint8_t { kNone, kLoad, kPrefill };
  using Counts = std::map<Adapter, std::uint32_t>;

  [[nodiscard]] std::vector<const Request*> queued() const;
  void send_to_engine(Request& request);
  void on_files(Adapter adapter);
  void on_load_end(Adapter adapter, double seconds);
  void on_prefill_end(Request& request);
  void leave(const Request& request);
  void decode();
  void start_job();
  void step();
  void report_after(double delay);
  void report();

  std::size_t index_;
  EngineOptions options_;
  Events& events_;
  std::mt19937_64 chance_;
  EngineObserver* observer_ = nullptr;

  std::map<Adapter, double> last_use_;  // of the loaded adapters
  std::set<Adapter> loading_;
  std::set<Adapter> disk_;
  std::deque<Adapter> fetched_;  // and waiting for the engine
  Counts active_;
  Counts running_;
  std::uint32_t requests_ = 0;
  std::size_t loads_ = 0;
  std::list<Request*> waiting_;
  placement::RecentKeys cache_;
  Job job_ = Job::kNone;
  std::multimap<double, Request*> decoding_;  // by the step with which they end
  double running_tokens_ = 0;
  double steps_ = 0;
  double steps_at_ = 0;
  double steps_per_second_ = 0;
  std::uint64_t decode_timer_ = 0;  // only the event with this number is valid

  placement::WorkMeter meter_;
  std::set<Adapter> changed_;
  std::uint64_t sequence_ = 0;
  double reported_at_ = 0;
  double report_due_ = 0;
};

}  // namespace dynamod::bench
