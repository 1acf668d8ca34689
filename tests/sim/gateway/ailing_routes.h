// An engine's inference routes with an ailment that its health check does not show. The limits on
// the harm of one request are checked here.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <string_view>
#include <utility>

#include "agent/engine/mock_engine.h"
#include "sim/gateway/environment.h"

namespace dynamod::sim {

// A request whose x-request-id starts with one of these fails on every engine, or ends it.
inline constexpr const char* kBadRequestMark = "bad";
inline constexpr const char* kPoisonMark = "poison";

enum class Ailment : std::uint8_t {
  kNone,
  kErrors,
  kQueueFull,
  kSlow,
  kHung,  // new requests wait until it ends, and the token counter stands still
  kNoLoads,
  kFatalLoads,  // a load ends the engine
};

class AilingRoutes final : public http::Handler {
 public:
  // The references outlive it.
  AilingRoutes(Environment& environment, const engine::MockEngine& engine, http::Handler& healthy,
               std::function<void()> crash)
      : environment_(environment), engine_(engine), healthy_(healthy), crash_(std::move(crash)) {}

  void set(Ailment ailment) {
    ailment_ = ailment;
    changed_.notify_all();
  }

  [[nodiscard]] Ailment ailment() const { return ailment_; }

  // From now on it runs this many requests at a time, in the order of their arrival, and has
  // vLLM's gauges of them.
  void limit_sequences(std::size_t count) { sequences_max_ = count; }

  // Of the requests that run or wait after limit_sequences(), those with `text` in their ID.
  [[nodiscard]] std::size_t sequences_with(std::string_view text) const;

  // The clients' requests since the last call.
  std::size_t take_arrivals() { return std::exchange(arrivals_, 0); }

  [[nodiscard]] Async<http::Response> handle(http::Request request) override;

 private:
  class Sequence;

  Async<http::Response> run_in_turn(http::Request request);

  Environment& environment_;
  const engine::MockEngine& engine_;
  http::Handler& healthy_;
  std::function<void()> crash_;
  Ailment ailment_ = Ailment::kNone;
  Broadcast changed_;
  std::size_t arrivals_ = 0;
  std::size_t prompts_ = 0;
  std::size_t sequences_max_ = 0;         // 0 is no limit
  std::list<const Sequence*> sequences_;  // the running ones, then the waiting ones
};

}  // namespace dynamod::sim
