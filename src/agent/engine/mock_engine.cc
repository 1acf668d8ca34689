// The mock engine's delays and its batch.
#include "agent/engine/mock_engine.h"

#include <chrono>
#include <utility>

namespace dynamod::engine {

namespace {

// Returns true if that was the last request for `adapter`.
bool remove_request(std::map<std::string, std::size_t>& requests, const std::string& adapter) {
  const auto entry = requests.find(adapter);
  DYN_ASSERT(entry != requests.end());
  if (--entry->second > 0) return false;
  requests.erase(entry);
  return true;
}

}  // namespace

Async<> MockEngine::load(std::string name, std::string folder) {
  if (options_.load_time > Duration::zero()) co_await clock_->sleep_for(options_.load_time);
  ++counts_.loads;
  const auto [entry, is_new] = held_.try_emplace(std::move(name), folder);
  if (entry->second != folder && in_flight_.contains(entry->first)) ++counts_.changes_in_flight;
  entry->second = std::move(folder);
  const std::uint32_t slots = options_.slots.host;
  if (is_new && slots > 0 && held_.size() > slots) ++counts_.loads_beyond_host_slots;
  co_return Result<>();
}

Async<> MockEngine::unload(std::string name) {
  if (held_.erase(name) == 0) co_return Result<>();
  ++counts_.unloads;
  if (in_flight_.contains(name)) ++counts_.changes_in_flight;
  co_return Result<>();
}

bool MockEngine::has_batch_slot(const std::string& adapter) const {
  const std::uint32_t slots = options_.slots.batch;
  return adapter.empty() || slots == 0 || batch_.size() < slots || batch_.contains(adapter);
}

MockEngine::Generation::Generation(MockEngine& engine, std::string adapter)
    : engine_(engine), adapter_(std::move(adapter)) {
  ++engine_.in_flight_[adapter_];
  ++engine_.counts_.requests;
}

MockEngine::Generation::~Generation() {
  remove_request(engine_.in_flight_, adapter_);
  if (!joined_at_ || adapter_.empty()) return;
  if (remove_request(engine_.batch_, adapter_)) engine_.slot_freed_.notify_all();
}

Task<> MockEngine::Generation::join_batch() {
  if (!engine_.has_batch_slot(adapter_)) ++engine_.counts_.full_batches;
  while (!engine_.has_batch_slot(adapter_)) co_await engine_.slot_freed_.wait();
  if (!adapter_.empty()) ++engine_.batch_[adapter_];
  joined_at_ = engine_.clock_ == nullptr ? SteadyTime() : engine_.clock_->now();
}

Task<> MockEngine::Generation::generate(std::size_t tokens) {
  const double rate = engine_.options_.token_rate;
  if (rate <= 0) co_return;
  const std::chrono::duration<double> seconds(static_cast<double>(tokens) / rate);
  const SteadyTime due = *joined_at_ + std::chrono::round<Duration>(seconds);
  if (due > engine_.clock_->now()) co_await engine_.clock_->sleep_until(due);
}

}  // namespace dynamod::engine
