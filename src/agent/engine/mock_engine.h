// No engine at all: adapters are fetched and verified for real, and then only remembered. For
// trying out models and manifests where no GPU is.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "agent/engine/engine.h"
#include "base/broadcast.h"
#include "base/system/clock.h"
#include "protocol/placement/slots.h"

namespace dynamod::engine {

struct MockOptions {
  placement::Slots slots = {};
  Duration load_time = {};
  double token_rate = 0;  // tokens per second for each request; 0 answers at once
};

// Like vLLM, the mock accepts a load beyond its host slots and an unload under running requests.
// It counts them, so that tests can check that they do not happen.
struct MockCounts {
  std::uint64_t loads = 0;
  std::uint64_t unloads = 0;
  std::uint64_t loads_beyond_host_slots = 0;
  std::uint64_t changes_in_flight = 0;  // unloads and replacements of an adapter that had requests
  std::uint64_t requests = 0;
  std::uint64_t full_batches = 0;  // requests that had to wait for a batch slot
};

class MockEngine final : public Engine {
 public:
  // A request in flight, from its arrival until this object is destroyed.
  class Generation {
   public:
    Generation(MockEngine& engine, std::string adapter);
    Generation(const Generation&) = delete;
    Generation& operator=(const Generation&) = delete;
    ~Generation();

    // Waits while the batch is full of other adapters. Call it once, before generate().
    Task<> join_batch();
    // Returns when `tokens` tokens in all have been produced.
    Task<> generate(std::size_t tokens);

   private:
    MockEngine& engine_;
    std::string adapter_;                   // "" for the base model, which needs no slot
    std::optional<SteadyTime> joined_at_;  // empty while it waits
  };

  // Without limits or delays.
  MockEngine() = default;

  // `clock` outlives the engine, and the engine its generations.
  MockEngine(Clock& clock, MockOptions options) : clock_(&clock), options_(options) {}

  [[nodiscard]] std::string_view kind() const override { return "mock"; }

  Async<> load(std::string name, std::string folder) override;
  Async<> unload(std::string name) override;

  Async<std::vector<HeldAdapter>> list() override {
    std::vector<HeldAdapter> adapters;
    for (const auto& [name, folder] : held_) adapters.push_back({name, folder});
    co_return adapters;
  }

  Async<NextToken> next_token(std::string /*adapter*/) override {
    co_return fail(Error::Kind::kInvalid, "the mock engine runs no model");
  }

  Task<EngineHealth> health() override {
    co_return EngineHealth{EngineState::kReady, "mock: no model runs"};
  }

  // Adapter name to folder.
  [[nodiscard]] const std::map<std::string, std::string>& held() const { return held_; }

  // Requests for each adapter that has any; "" is the base model.
  [[nodiscard]] const std::map<std::string, std::size_t>& in_flight() const { return in_flight_; }

  [[nodiscard]] const MockCounts& counts() const { return counts_; }

 private:
  [[nodiscard]] bool has_batch_slot(const std::string& adapter) const;

  Clock* clock_ = nullptr;
  MockOptions options_;
  MockCounts counts_;
  std::map<std::string, std::string> held_;
  std::map<std::string, std::size_t> in_flight_;
  std::map<std::string, std::size_t> batch_;  // running requests for each adapter
  Broadcast slot_freed_;
};

}  // namespace dynamod::engine
